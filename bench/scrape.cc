#include "bench/scrape.h"

#include <stdexcept>
#include <sys/socket.h>
#include <unistd.h>

#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr int64_t kPatienceNs = 70'000'000'000;
constexpr useconds_t kLookUs = 20'000;

std::string get(uint16_t port, const std::string& path) {
  const int fd = connectTo(port);
  sendAll(fd, "GET " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n");
  std::string answer;
  char buffer[16384];
  for (ssize_t got = 0; (got = recv(fd, buffer, sizeof buffer, 0)) > 0;)
    answer.append(buffer, static_cast<size_t>(got));
  closeHard(fd);
  return answer;
}

}  // namespace

double metricOf(uint16_t port, const std::string& name) {
  const std::string page = get(port, "/metrics");
  const auto at = page.find("\n" + name + " ");
  return at == std::string::npos ? 0 : std::stod(page.substr(at + name.size() + 2));
}

void awaitMetric(uint16_t port, const std::string& name, double least) {
  const int64_t limit = nowNs() + kPatienceNs;
  while (metricOf(port, name) < least) {
    if (nowNs() > limit)
      throw std::runtime_error("timed out waiting for " + name + " to reach " + std::to_string(least));
    usleep(kLookUs);
  }
}

}  // namespace sse::bench
