// Each route of the router's table, with each kind of credentials. A route without a row here fails.
#include <doctest/doctest.h>
#include <map>
#include <memory>
#include <optional>
#include <regex>
#include <set>

#include "api/admin/lookups.h"
#include "api/routes.h"
#include "core/api/world.h"
#include "sse/rights.h"

using namespace sse;
using namespace sse::test;

namespace {

/// A token is the name of one right and its pattern, as "publish:room/*".
const std::set<std::string> kTokens = {"publish:room/*", "subscribe:room/*", "end:room/*", "admin:room/*",
                                       "publish:other",  "subscribe:other",  "end:other",  "admin:other",
                                       "publish:*",      "subscribe:*",      "end:*",      "admin:*"};

struct RouteRow {
  std::string route;              ///< as the router has it
  std::set<std::string> lets_in;  ///< tokens; "nobody": a request without one, too
  std::string query = {};
  std::string body = {};
  std::string type = "text/plain";
};

std::set<std::string> tokensOf(const std::string& right) { return {right + ":room/*", right + ":*"}; }

std::vector<RouteRow> routeRows() {
  auto everybody = kTokens;
  everybody.insert({"nobody", "forged"});
  auto enders = tokensOf("end");
  enders.merge(tokensOf("publish"));
  return {
      {"GET /subscribe/{channel}*", tokensOf("subscribe")},
      {"GET /channel/{channel}", tokensOf("subscribe")},
      {"GET /subscribe", tokensOf("subscribe"), "?channel=room/1"},
      {"GET /subscribe", tokensOf("subscribe"), "?match=room/*"},
      {"GET /channel/{channel}/client/{client}", tokensOf("subscribe")},
      {"POST /subscribe/{channel}*", tokensOf("subscribe"), "", "x"},
      {"POST /subscribe", tokensOf("subscribe"), "?channel=room/1"},
      {"GET /events", tokensOf("subscribe"), "?channel=room/1"},
      {"GET /subscribe", tokensOf("subscribe"), "?match=room/*&latest=true"},
      {"GET /values", tokensOf("subscribe"), "?match=room/*"},
      {"DELETE /publish/{channel}*", tokensOf("publish")},
      {"POST /publish/{channel}*", tokensOf("publish"), "", "x"},
      {"POST /publish/{channel}*", tokensOf("publish"), "?end=true", "x"},
      {"POST /publish/{channel}*", enders, "?end=stopped", "", "application/json"},
      // Readers are shown the text of a `lost`, so the right `end` is not enough.
      {"POST /publish/{channel}*", tokensOf("publish"), "?end=lost", "", "application/json"},
      {"POST /publish/{channel}*", tokensOf("publish"), "?end=lost&detail=why&run=r1", "", "application/json"},
      {"PUT /publish/{channel}*", tokensOf("publish"), "", "x"},
      {"HEAD /publish/{channel}*", tokensOf("publish")},
      {"POST /channel/{channel}", tokensOf("publish"), "", "x"},
      {"POST /channel/{channel}/client/{client}", tokensOf("publish"), "", "x"},
      {"POST /channel", {"publish:*"}, "", "x"},
      {"POST /publish", tokensOf("publish"), "", R"({"channel":"room/1","data":1})", "application/x-ndjson"},
      // It needs the rights of its stream. That this one is gone, only those hear who are known.
      {"POST /auth/renew", kTokens, "", R"({"stream":"here0000.0.1.1"})", "application/json"},
      {"GET /events.js", everybody},
      {"GET /openapi.json", everybody},
      {"DELETE /channel/{channel}/client/{client}", tokensOf("admin")},
      {"DELETE /channel/{channel}", tokensOf("admin")},
      {"DELETE /channel", tokensOf("admin"), "?channel=room/1"},
      {"GET /export", {}},  // it needs two permissions, and each token here has one
      {"GET /export/channels", tokensOf("admin"), "?match=room/*"},
      {"GET /export/channels", {"admin:*"}, "?match=*/1"},
      {"GET /status", {"admin:*"}},
      {"GET /channels", {"admin:*"}},
      {"GET /channels/{channel}/clients", tokensOf("subscribe")},
      {"GET /channels/{channel}*", tokensOf("admin")},
      {"GET /users/{user}", {"admin:*"}},
      {"GET /auth/try", {"admin:*"}, "?channel=room/1"},
      {"GET /livez", everybody},
      {"GET /readyz", everybody},
      {"GET /startupz", everybody},
      {"GET /metrics", {"admin:*"}},
      {"GET /console", everybody},
  };
}

Decision decideByToken(const AuthRequest& request) {
  const std::string token(request.token);
  if (!kTokens.contains(token)) return decisionOf(Decision::Verdict::Unauthorized);
  const auto colon = token.find(':');
  const auto rights = Rights::read({{token.substr(0, colon), {token.substr(colon + 1)}}});
  const bool allowed = rights->allows(request.action, request.channels, "ann");
  return decisionOf(allowed ? Decision::Verdict::Allow : Decision::Verdict::Deny);
}

int statusOf(const ApiWorld& world, const RouteRow& row, const std::string& token) {
  auto line = std::regex_replace(row.route, std::regex(R"(\{channel\}\*?)"), "room%2F1");
  line = std::regex_replace(line, std::regex(R"(\{(client|user)\})"), "ann") + row.query;
  Client client(world.port);
  client.send(line + " HTTP/1.1\r\nHost: h\r\nContent-Type: " + row.type +
              (token == "nobody" ? "" : "\r\nAuthorization: Bearer " + token) +
              "\r\nContent-Length: " + std::to_string(row.body.size()) + "\r\n\r\n" + row.body);
  REQUIRE(client.readUntil("\r\n\r\n"));
  const int status = std::stoi(client.text.substr(9, 3));
  // No group has `latest` here, which only those hear who have the right.
  if (status == 400 && client.readUntil("latest: expected channels within")) return 200;
  return status == 207 && client.readUntil(R"("status":403)") ? 403 : status;
}

}  // namespace

TEST_CASE("each route has a row in the table of permissions") {
  using enum http::Method;
  const std::map<http::Method, std::string> names = {
      {Get, "GET"}, {Head, "HEAD"}, {Post, "POST"}, {Put, "PUT"}, {Delete, "DELETE"}};
  std::set<std::string> routed;
  for (const auto& route : api::routes()) routed.insert(names.at(route.method) + " " + route.pattern);
  std::set<std::string> listed;
  for (const auto& row : routeRows()) listed.insert(row.route);
  CHECK(routed == listed);
}

TEST_CASE("each route admits only callers that have its permission") {
  auto tokens = kTokens;
  tokens.insert({"nobody", "forged"});
  for (const auto& row : routeRows()) {
    ApiWorld world;
    std::optional<api::Lookups> lookups;
    std::optional<api::Scans> scans;
    world.on([&] {
      world.node.scans = &scans.emplace(api::Scans::Parts{world.node, world.bus, world.loop, world.cells, {}});
      const auto alone = [] { return std::make_shared<const cluster::ClusterView>(); };
      world.node.peers.lookups = &lookups.emplace(api::Lookups::Parts{world.node, world.bus, world.loop, alone});
      world.auth.decider = decideByToken;
      world.node.offload = [](const auto& work) { work(); };
      world.node.render.metrics = [] { return std::string(); };
      world.node.render.status_parts = [] { return std::string("{}"); };
    });
    for (const auto& token : tokens) {
      const int status = statusOf(world, row, token);
      INFO(row.route, row.query, " with ", token, ": ", status);
      if (row.lets_in.contains(token)) {
        CHECK((status < 300 || status == 404 || status == 409));
      } else {
        CHECK(status == (kTokens.contains(token) ? 403 : 401));
      }
    }
    world.on([&] {
      lookups.reset();
      scans.reset();
    });
  }
}
