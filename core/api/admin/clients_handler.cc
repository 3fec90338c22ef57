#include "api/admin/clients_handler.h"

#include <array>

#include <nlohmann/json.hpp>

#include "api/admin/page_maker.h"
#include "api/json_text.h"
#include "api/subscribe/present_clients.h"
#include "channel/position.h"
#include "http/uri.h"

namespace sse::api {
namespace {

constexpr std::size_t kMaxListedClients = 1000;

}  // namespace

void ClientsHandler::list(const Request& request) {
  const std::array names{request.channel};
  parts_.authorizer.decide(request, {Action::Subscribe, names}, [this](const Request& asked, const Decision& decision) {
    if (decision.verdict != Decision::Verdict::Allow) return parts_.authorizer.refuse(asked, decision);
    answer(asked);
  });
}

void ClientsHandler::answer(const Request& request) const {
  const auto after = http::param(request.head.query, "after");
  if (!after) return request.connection.problem(http::kInvalidParameter, "query: invalid percent-encoding");
  if (!parts_.presence.hasPresence(request.channel)) return request.connection.problem(404, kNoPresence);
  // Read the position before the list, so that a stream that resumes from it misses no join or leave.
  const auto position = channel::identityText(parts_.journal.names().nameOf(parts_.journal.head()));
  const auto page = parts_.presence.roster().page(request.channel, after->value_or(""), kMaxListedClients);
  auto clients = nlohmann::json::array();
  for (const auto& client : page.clients) clients.push_back({{"client", client.client}, {"since", client.since}});
  const auto next = page.more ? nlohmann::json(page.clients.back().client) : nlohmann::json(nullptr);
  const nlohmann::json answer{{"clients", clients}, {"total", page.total}, {"next", next}, {"last_event_id", position}};
  request.connection.respond(200, "application/json", jsonText(answer), kPrivateLines);
}

}  // namespace sse::api
