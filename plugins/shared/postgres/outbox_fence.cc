#include "shared/postgres/outbox_fence.h"

#include <string>

namespace sse::postgres {
namespace {

constexpr const char* kOtherServerState = "SSEOF";

}  // namespace

OutboxFence::OutboxFence(Bus& bus)
    : subscription_(bus.subscribe<OutboxServerChanged>(
          [this](const OutboxServerChanged& message) { server_ = message.server; })) {}

std::optional<Statement> OutboxFence::check() const {
  if (server_ == 0) return std::nullopt;
  const auto differs = std::string(kServerIdentity) + " <> " + std::to_string(server_);
  const std::string raise = "RAISE 'the database server has changed since the outbox was read'";
  return Statement{"DO $$BEGIN IF " + differs + " THEN " + raise + " USING ERRCODE = '" + kOtherServerState +
                   "'; END IF; END$$"};
}

bool OutboxFence::isViolation(const SqlError& error) { return error.state == kOtherServerState; }

}  // namespace sse::postgres
