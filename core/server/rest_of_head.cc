#include "server/rest_of_head.h"

namespace sse::server {
namespace {

constexpr std::string_view kEnd = "\r\n";

/// Returns the text before `end` and removes both from `text`. Returns an empty view if `end` is not found.
std::string_view takeUpTo(std::string_view& text, std::string_view end) {
  const auto at = text.find(end);
  if (at == std::string_view::npos) return {};
  const auto taken = text.substr(0, at);
  text.remove_prefix(at + end.size());
  return taken;
}

}  // namespace

http::Head restOfHead(std::string_view request) {
  http::Head head;
  if (request.starts_with(kEnd)) request.remove_prefix(kEnd.size());
  auto first = takeUpTo(request, kEnd);
  head.method_text = takeUpTo(first, " ");
  head.target = takeUpTo(first, " ");
  const auto mark = head.target.find('?');
  if (head.target.starts_with('/')) head.path = head.target.substr(0, mark);
  if (mark != std::string_view::npos) head.query = head.target.substr(mark + 1);
  // An empty line ends the head.
  for (auto line = takeUpTo(request, kEnd); !line.empty(); line = takeUpTo(request, kEnd)) {
    const auto name = takeUpTo(line, ":");
    while (line.starts_with(' ')) line.remove_prefix(1);
    while (line.ends_with(' ')) line.remove_suffix(1);
    if (!head.add(name, line)) break;
  }
  return head;
}

}  // namespace sse::server
