#include "command/postgres_setup.h"

#include <algorithm>
#include <cstddef>

namespace sse::command {
namespace {

/// PostgreSQL would truncate a longer name, and could then select another role or schema.
constexpr std::size_t kMaxSqlNameBytes = 63;

bool isSqlName(std::string_view name) {
  return !name.empty() && name.size() <= kMaxSqlNameBytes &&
         std::ranges::none_of(name, [](unsigned char byte) { return byte < ' '; });
}

/// Also escapes dollar signs, which could otherwise end the enclosing DO block.
std::string sqlLiteral(std::string_view text) {
  std::string literal = "E'";
  for (const char each : text) {
    if (each == '\'' || each == '\\') literal += each;
    literal += each == '$' ? std::string("\\x24") : std::string(1, each);
  }
  return literal + "'";
}

std::string_view checksOf(std::string_view file) {
  constexpr std::string_view kLastLine = "END checks;";
  const auto start = file.find("<<checks>>");
  return file.substr(start, file.find(kLastLine) + kLastLine.size() - start);
}

/// Returns the body of a file as a nested block. Its checks are left out, because they must run after the grants.
std::string nestedBlockOf(std::string_view file) {
  constexpr std::string_view kDollarQuote = "$install$";
  const auto start = file.find(kDollarQuote) + kDollarQuote.size();
  std::string block(file.substr(start, file.rfind(kDollarQuote) - start));
  const auto checks = checksOf(file);
  return block.erase(block.find(checks), checks.size()) + ";\n";
}

/// Substituted values are not scanned for placeholders.
std::string fillSqlTemplate(std::string_view text, const std::map<std::string, std::string>& values) {
  std::string filled;
  for (auto open = text.find("{{"); open != std::string_view::npos; open = text.find("{{")) {
    const auto close = text.find("}}", open);
    filled += text.substr(0, open);
    filled += values.at(std::string(text.substr(open + 2, close - open - 2)));
    text.remove_prefix(close + 2);
  }
  return filled.append(text);
}

}  // namespace

Result<std::string> postgresSetup(const PostgresFiles& files, const std::map<std::string, std::string>& flags) {
  if (flags.empty()) return std::string(files.outbox);
  const bool only_log = flags.contains("log");
  if (only_log && flags.size() == 1) return std::string(files.log);
  if (only_log && flags.contains("all")) {
    return Error{Code::InvalidArgument, "sql: expected either --all or --log, got both; --all includes the event log"};
  }
  if (only_log && flags.contains("app-role")) {
    return Error{Code::InvalidArgument, "sql: --app-role needs the outbox, which --log leaves out; use --all instead"};
  }

  const bool has_log = only_log || flags.contains("all");
  std::map<std::string, std::string> values{
      {"has-log", has_log ? "true" : "false"},
      {"has-outbox", only_log ? "false" : "true"},
      {"allow-publication", flags.contains("allow-publication") ? "true" : "false"},
      {"parts", (has_log ? nestedBlockOf(files.log) : "") + (only_log ? "" : nestedBlockOf(files.outbox))},
      {"checks", std::string(checksOf(files.log))}};
  for (const char* name : {"schema", "node-role", "app-role"}) {
    const auto flag = flags.find(name);
    if (flag != flags.end() && !isSqlName(flag->second)) {
      return Error{Code::InvalidArgument,
                   "sql: --" + flag->first + ": expected a name of 1 to 63 bytes without control characters"};
    }
    values[name] = flag == flags.end() ? "NULL" : sqlLiteral(flag->second);
  }
  return fillSqlTemplate(files.setup, values);
}

}  // namespace sse::command
