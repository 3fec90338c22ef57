#include "presence/event_text.h"

#include <nlohmann/json.hpp>

#include "base/json_text.h"

namespace sse::presence {
namespace {

// `parseMove` can search for these strings: quotes inside JSON strings are escaped, so no name can contain them.
constexpr std::string_view kClientField = ",\"client\":";
constexpr std::string_view kSinceField = ",\"since\":";

}  // namespace

std::string listEvent(std::string_view channel, const Roster::Page& list) {
  auto clients = nlohmann::json::array();
  for (const auto& client : list.clients) clients.push_back({{"client", client.client}, {"since", client.since}});
  const nlohmann::json data{{"channel", channel}, {"clients", clients}, {"total", list.total}};
  return "event: clients\ndata: " + data.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) + "\n\n";
}

std::string_view moveName(const Move& move) { return move.here ? "client-joined" : "client-left"; }

std::string moveData(const Move& move) {
  std::string text = "{\"channel\":";
  base::appendJsonString(text, move.client.channel);
  text += kClientField;
  base::appendJsonString(text, move.client.client);
  return text.append(kSinceField) + std::to_string(move.client.since) + "}";
}

std::optional<ParsedMove> parseMove(std::string_view lines) {
  const bool joined = lines.starts_with("event: client-joined\n");
  if (!joined && !lines.starts_with("event: client-left\n")) return std::nullopt;
  const auto field = lines.find(kClientField);
  if (field == std::string_view::npos) return std::nullopt;
  lines.remove_prefix(field + kClientField.size());
  const auto literal = lines.substr(0, lines.find(kSinceField));
  if (literal.size() < 2 || literal.front() != '"' || literal.back() != '"') return std::nullopt;
  // This runs once per event and subscriber, so the JSON parser is used only for ids with escapes.
  if (literal.find('\\') == std::string_view::npos) {
    return ParsedMove{std::string(literal.substr(1, literal.size() - 2)), joined};
  }
  const auto client = nlohmann::json::parse(literal, nullptr, false);
  if (!client.is_string()) return std::nullopt;
  return ParsedMove{client.get<std::string>(), joined};
}

}  // namespace sse::presence
