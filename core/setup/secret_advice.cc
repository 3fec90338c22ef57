#include "setup/secret_advice.h"

#include <algorithm>
#include <cctype>
#include <string_view>
#include <utility>

#include "config/environment.h"
#include "sse/header.h"

namespace sse::setup {
namespace {

/// Parts of the example secrets in the manual and the chart, in lower case. tests/repository/placeholders.test.mjs
/// keeps this list and those examples in step.
constexpr std::array<std::string_view, 7> kPlaceholders = {
    "replace-this",
    "replace-by-your",
    "for-local-development-only",
    "at-least-thirty-two-bytes-of-your-own",
    "changethismercurehubjwtsecretkey",
    ":change-me@",
    ":password@",
};

constexpr std::string_view kWhiteSpace = " \t\r\n";
constexpr std::string_view kUpperCaseName = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_";
constexpr std::size_t kMinClusterSecret = 8;

bool contains(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

bool isNameCharacter(unsigned char c) { return std::isalnum(c) != 0 || c == '_'; }

/// Detects `${NAME}`, `${NAME:-default}` and Kubernetes' `$(NAME)` anywhere in the text, and `$NAME` as the whole text.
bool hasVariable(std::string_view text) {
  if (text.size() > 2 && text[0] == '$' && text.find_first_not_of(kUpperCaseName, 1) == text.npos) return true;
  for (auto at = text.find('$'); at != text.npos && at + 2 < text.size(); at = text.find('$', at + 1)) {
    const auto inside = text.substr(at + 2);
    const auto rest = inside.substr(std::ranges::find_if_not(inside, isNameCharacter) - inside.begin());
    if (rest.size() == inside.size()) continue;
    const bool has_default = (rest.starts_with(':') || rest.starts_with('-')) && contains(rest, "}");
    if (text[at + 1] == '{' && (rest.starts_with('}') || has_default)) return true;
    if (text[at + 1] == '(' && rest.starts_with(')')) return true;
  }
  return false;
}

bool isPlaceholder(std::string_view secret) {
  const auto lower = lowered(secret);
  return std::ranges::any_of(kPlaceholders, [&](std::string_view part) { return contains(lower, part); });
}

/// Detects a key of random bytes, in which a line break or a trailing space is not a mistake.
bool isBinary(std::string_view secret) {
  return std::ranges::any_of(secret, [](char c) {
    return std::iscntrl(static_cast<unsigned char>(c)) != 0 && kWhiteSpace.find(c) == std::string_view::npos;
  });
}

/// PEM, a NATS .creds file and JSON may have several lines and end with a line break. The parsers of the two URLs
/// and of Kafka's properties handle white space and several lines themselves.
bool isDocument(const config::Row& row, std::string_view secret) {
  if (row.key == "postgres.url" || row.key == "redis.url" || row.key == "kafka.secret_properties") return true;
  return contains(secret, "-----BEGIN ") || (secret.starts_with('{') && contains(secret, "\n"));
}

bool hasSeveralLines(std::string_view secret) { return secret.find('\n') < secret.find_last_not_of(kWhiteSpace) + 1; }

/// Returns true if the secret ends with white space. In a list with one secret per line, checks each line and ignores
/// the line breaks.
bool endsWithWhiteSpace(std::string_view secret, bool is_list_of_lines) {
  if (!is_list_of_lines) return kWhiteSpace.find(secret.back()) != std::string_view::npos;
  const auto text = std::string(secret) + "\n";
  return std::ranges::any_of(std::array{" \n", "\t\n", " \r\n", "\t\r\n"},
                             [&](const char* ending) { return contains(text, ending); });
}

/// What to do instead of listing a second secret on another line.
std::string alternativeToLines(const config::Values& values, const std::string& key) {
  if (key == "gossip.secret_key") return "separate several keys with commas";
  const auto name = key.rfind('.') + 1;
  const auto previous = key.substr(0, name) + "previous_" + key.substr(name);
  if (values.registry().find(previous) != nullptr) return "to accept a second secret, set " + previous;
  return "remove the other lines unless the other systems that use the secret also include them";
}

void adviseOnValue(const config::Values& values, const config::Row& row, const std::string& secret,
                   std::vector<SecretAdvice>& advice) {
  const auto add = [&](const char* id, const std::string& problem, const std::string& remedy) {
    const auto source = " (" + std::string(values.source(row.key)) + "); ";
    advice.push_back({id, row.key, row.key + ": " + problem + source + remedy});
  };
  const auto places = "in the environment variable " + config::variablesOf(row).front() + ", or in a file named by " +
                      row.key + "_file";
  if (hasVariable(secret)) {
    add("secret-variable", "refers to a variable, but the node does not expand variables and uses the text as it is",
        "put the secret itself " + places);
  } else if (isPlaceholder(secret)) {
    add("secret-placeholder", "contains an example from the documentation, which anyone can read",
        "put your own secret " + places);
  }
  if (isBinary(secret) || isDocument(row, secret)) return;
  const bool several_lines = hasSeveralLines(secret);
  if (several_lines && !contains(row.help, "per line")) {
    add("secret-lines", "has several lines, which together are treated as one secret",
        alternativeToLines(values, row.key));
  } else if (endsWithWhiteSpace(secret, several_lines)) {
    add("secret-white-space", "ends with white space, which is treated as part of the secret",
        "remove it unless the other systems that use the secret also include it");
  }
}

void adviseOnLength(const config::Values& values, std::vector<SecretAdvice>& advice) {
  const auto secret = values.string("cluster.secret");
  if (secret.empty() || secret.size() >= kMinClusterSecret) return;
  advice.push_back({"secret-short", "cluster.secret",
                    "cluster.secret: expected at least 8 bytes, got " + std::to_string(secret.size()) +
                        "; anyone who guesses it can join the cluster; generate a secret with: openssl rand -hex 32"});
}

}  // namespace

std::vector<SecretAdvice> adviceOnSecrets(const config::Values& values) {
  std::vector<SecretAdvice> advice;
  adviseOnLength(values, advice);
  for (const auto& row : values.registry().rows()) {
    if (!row.secret || !values.has(row.key)) continue;
    const auto secrets = row.type == OptionType::List ? values.list(row.key) : std::vector{values.string(row.key)};
    for (const auto& secret : secrets) adviseOnValue(values, row, secret, advice);
  }
  return advice;
}

std::vector<SecretAdvice> adviceOnReloadedSecrets(const config::Values& started, const config::Values& next) {
  auto advice = adviceOnSecrets(next);
  for (auto& old : adviceOnSecrets(started)) {
    const auto same = [&](const SecretAdvice& each) {
      return each.key == old.key && std::string_view(each.id) == old.id;
    };
    if (!started.registry().find(old.key)->reload && std::ranges::none_of(advice, same)) {
      advice.push_back(std::move(old));
    }
  }
  return advice;
}

}  // namespace sse::setup
