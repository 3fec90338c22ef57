#include "server/setup_order.h"

#include <doctest/doctest.h>
#include <vector>

using namespace sse;
using server::SetupOrder;

namespace {

void addToOrder(SetupOrder& order, SetupOrder::Group group, const std::vector<int>& fds) {
  for (const int fd : fds) order.add(group, {{fd, 0, 0}, {}});
}

std::vector<int> takeWholeOrder(SetupOrder& order) {
  std::vector<int> fds;
  while (!order.empty()) fds.push_back(order.take().id.fd);
  return fds;
}

}  // namespace

TEST_CASE("setup order: new connections alternate between the oldest and the newest") {
  SetupOrder order;
  addToOrder(order, SetupOrder::Group::Other, {1, 2, 3, 4, 5});
  CHECK(takeWholeOrder(order) == std::vector{1, 5, 2, 4, 3});
}

TEST_CASE("setup order: backends get every other turn") {
  SetupOrder order;
  addToOrder(order, SetupOrder::Group::Other, {1, 2});
  addToOrder(order, SetupOrder::Group::Backend, {10, 11, 12, 13});
  CHECK(takeWholeOrder(order) == std::vector{10, 1, 13, 2, 11, 12});
}

TEST_CASE("setup order: connections that have begun come first, but do not keep new ones out") {
  SetupOrder order;
  addToOrder(order, SetupOrder::Group::Other, {100});
  addToOrder(order, SetupOrder::Group::Begun, {1, 2, 3, 4, 5, 6, 7, 8, 9, 10});
  CHECK(takeWholeOrder(order) == std::vector{1, 2, 3, 4, 5, 6, 7, 8, 100, 9, 10});
}
