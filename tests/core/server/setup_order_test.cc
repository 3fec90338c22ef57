#include "server/setup_order.h"

#include <doctest/doctest.h>
#include <vector>

using namespace sse;
using server::SetupOrder;

namespace {

void addToOrder(SetupOrder& order, SetupOrder::Group group, const std::vector<int>& fds) {
  for (const int fd : fds) order.add(group, {{fd, 0, 0}, {}});
}

std::vector<int> takeWholeOrder(SetupOrder& order, Clock::time_point now = {}) {
  std::vector<int> fds;
  while (!order.empty()) fds.push_back(order.take(now).id.fd);
  return fds;
}

}  // namespace

TEST_CASE("setup order: without a crowd, connections are served as they arrived") {
  SetupOrder order;
  addToOrder(order, SetupOrder::Group::Other, {1, 2});
  addToOrder(order, SetupOrder::Group::Backend, {3, 4});
  addToOrder(order, SetupOrder::Group::Other, {5});
  CHECK(takeWholeOrder(order) == std::vector{1, 2, 3, 4, 5});
}

TEST_CASE("setup order: in a crowd, backends get every other turn, and the newest alternate with the oldest") {
  SetupOrder order;
  for (int fd = 1; fd <= 100; ++fd) addToOrder(order, SetupOrder::Group::Other, {fd});
  addToOrder(order, SetupOrder::Group::Backend, {201, 202, 203});
  auto fds = takeWholeOrder(order);
  CHECK(fds.size() == 103);
  fds.resize(8);
  CHECK(fds == std::vector{201, 100, 202, 1, 203, 99, 2, 98});
}

TEST_CASE("setup order: a few connections are a crowd if one of them has waited too long") {
  const auto later = Clock::time_point() + SetupOrder::kCrowdWait;
  SetupOrder order;
  addToOrder(order, SetupOrder::Group::Other, {1, 2, 3});
  order.add(SetupOrder::Group::Backend, {{4, 0, 0}, later});
  order.add(SetupOrder::Group::Other, {{5, 0, 0}, later});
  CHECK(takeWholeOrder(order, later) == std::vector{4, 5, 1, 3, 2});
}

TEST_CASE("setup order: connections that have begun come first, but do not keep new ones out") {
  SetupOrder order;
  addToOrder(order, SetupOrder::Group::Other, {100});
  addToOrder(order, SetupOrder::Group::Begun, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10});
  CHECK(takeWholeOrder(order) == std::vector{1, 2, 3, 4, 5, 6, 7, 8, 100, 9, 10});
}
