#include "shared/postgres/connection_settings.h"

#include <memory>

namespace sse::postgres {
namespace {

/// Takes ownership of `options`, which may be null.
std::optional<ConnectionSettings> adoptSettings(PQconninfoOption* options) {
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> owned(options, PQconninfoFree);
  if (!owned) return std::nullopt;
  ConnectionSettings settings;
  for (const auto* each = options; each->keyword != nullptr; ++each) {
    if (each->val != nullptr) settings[each->keyword] = each->val;
  }
  return settings;
}

}  // namespace

std::optional<ConnectionSettings> parseSettings(const std::string& text) {
  return adoptSettings(PQconninfoParse(text.c_str(), nullptr));
}

ConnectionSettings settingsInUse(PGconn* connection) {
  return adoptSettings(PQconninfo(connection)).value_or(ConnectionSettings());
}

std::string formatSettings(const ConnectionSettings& settings) {
  std::string text;
  for (const auto& [name, value] : settings) {
    text.append(text.empty() ? "" : " ").append(name).append("='");
    for (const char each : value) {
      if (each == '\'' || each == '\\') text += '\\';
      text += each;
    }
    text += '\'';
  }
  return text;
}

}  // namespace sse::postgres
