#include "shared/postgres/hosts.h"

#include <algorithm>
#include <memory>

#include "shared/postgres/connection_settings.h"

namespace sse::postgres {
namespace {

/// Keeps empty items, which select libpq's default.
std::vector<std::string> itemsOfList(const std::string& list) {
  std::vector<std::string> items(list.empty() ? 0 : 1);
  for (const char each : list) {
    if (each == ',') {
      items.emplace_back();
    } else {
      items.back() += each;
    }
  }
  return items;
}

/// libpq applies a URL's service file only when it creates a connection. The invalid `sslmode` stops it before it uses
/// the network.
ConnectionSettings settingsWithDefaults(const std::string& url) {
  const char* const names[] = {"dbname", "sslmode", nullptr};
  const char* const values[] = {url.c_str(), "invalid", nullptr};
  const std::unique_ptr<PGconn, void (*)(PGconn*)> unopened(PQconnectStartParams(names, values, 1), PQfinish);
  return settingsInUse(unopened.get());
}

}  // namespace

std::vector<std::string> splitByHost(const std::string& url) {
  auto effective = settingsWithDefaults(url);
  const auto names = itemsOfList(effective["host"]);
  const auto addresses = itemsOfList(effective["hostaddr"]);
  const auto ports = itemsOfList(effective["port"]);
  const auto count = std::max(names.size(), addresses.size());
  const auto matches = [count](const std::vector<std::string>& list) { return list.empty() || list.size() == count; };
  const bool is_consistent = matches(names) && matches(addresses) && (matches(ports) || ports.size() == 1);
  auto settings = parseSettings(url);
  // libpq explains what is wrong with an invalid list.
  if (count < 2 || !is_consistent || !settings) return {url};

  std::vector<std::string> urls;
  for (std::size_t i = 0; i < count; ++i) {
    if (!names.empty()) (*settings)["host"] = names[i];
    if (!addresses.empty()) (*settings)["hostaddr"] = addresses[i];
    if (ports.size() > 1) (*settings)["port"] = ports[i];
    urls.push_back(formatSettings(*settings));
  }
  return urls;
}

std::string withAddressOf(const PGconn* connection, const std::string& url) {
  const std::string address = PQhostaddr(connection);
  auto settings = parseSettings(url);
  // A Unix socket has no address, and libpq omits the zone of a link-local one.
  if (!settings || address.empty() || address.starts_with("fe80:")) return url;
  (*settings)["hostaddr"] = address;
  return formatSettings(*settings);
}

}  // namespace sse::postgres
