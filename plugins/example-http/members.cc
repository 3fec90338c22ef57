#include "members.h"

#include <cstdint>
#include <string>

#include <nlohmann/json.hpp>

namespace consul {

sse::Result<std::vector<sse::Member>> membersOf(const sse::HttpAnswer& answer) {
  if (answer.status != 200) {
    return sse::Error{sse::Code::Unavailable, "expected status 200, got " + std::to_string(answer.status)};
  }
  std::vector<sse::Member> members;
  try {
    for (const auto& row : nlohmann::json::parse(answer.body)) {
      const auto& service = row.at("Service");
      sse::Member member;
      member.address = service.at("Address").get<std::string>();
      // A service that has no address of its own uses its host's address.
      if (member.address.empty()) member.address = row.at("Node").at("Address").get<std::string>();
      member.http_port = service.at("Port").get<std::uint16_t>();
      members.push_back(std::move(member));
    }
  } catch (const nlohmann::json::exception& problem) {
    return sse::invalid(std::string("expected a list of services with addresses and ports: ") + problem.what());
  }
  return members;
}

}  // namespace consul
