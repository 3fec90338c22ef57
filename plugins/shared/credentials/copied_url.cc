#include "shared/credentials/copied_url.h"

#include <algorithm>

namespace sse::credentials {
namespace {

constexpr std::string_view kWhiteSpace = " \t\r\n";

std::string_view withoutWhiteSpace(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kWhiteSpace), text.size()));
  return text.substr(0, text.find_last_not_of(kWhiteSpace) + 1);
}

std::string_view withoutCommand(std::string_view text, std::string_view command) {
  const bool matches = text.starts_with(command) && text.substr(command.size()).starts_with(' ');
  return matches ? withoutWhiteSpace(text.substr(command.size())) : text;
}

/// Only names in upper case are variables, because `host=db` is a connection string.
std::string_view withoutVariable(std::string_view text) {
  const auto assignment = withoutCommand(text, "export");
  const auto end = assignment.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_ ");
  if (end == 0 || end == std::string_view::npos || assignment[end] != '=') return text;
  return withoutWhiteSpace(assignment.substr(end + 1));
}

bool isOneQuotedString(std::string_view text) {
  return text.find_first_of("'\"`") == 0 && text.find(text.front(), 1) == text.size() - 1;
}

}  // namespace

std::string_view unwrapUrl(std::string_view text, std::initializer_list<std::string_view> commands) {
  constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";
  if (text.starts_with(kByteOrderMark)) text.remove_prefix(kByteOrderMark.size());
  text = withoutWhiteSpace(text);
  auto argument = withoutVariable(text);
  for (const auto command : commands) argument = withoutCommand(argument, command);
  if (isOneQuotedString(argument)) return withoutWhiteSpace(argument.substr(1, argument.size() - 2));
  return argument.find_first_of(kWhiteSpace) == std::string_view::npos ? argument : text;
}

}  // namespace sse::credentials
