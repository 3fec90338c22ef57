#pragma once

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <functional>
#include <map>
#include <memory>
#include <netinet/in.h>
#include <string>
#include <sys/socket.h>
#include <unistd.h>
#include <utility>
#include <vector>

#include "reply_text.h"
#include "sse/conformance/poll_loop.h"

namespace sse::test {

/// What stands in for a Redis server on a free port of the loopback, by the test's own loop: it follows the plugin's
/// scripts with canned answers, and does with publishes what the test says.
class RedisStub {
 public:
  using Words = std::vector<std::string>;

  explicit RedisStub(conformance::PollLoop& loop)
      : loop_(loop), fd_(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    REQUIRE(::bind(fd_, reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0);
    REQUIRE(::listen(fd_, 16) == 0);
    socklen_t size = sizeof(address);
    ::getsockname(fd_, reinterpret_cast<sockaddr*>(&address), &size);
    port_ = ntohs(address.sin_port);
    watch_ = loop_.watch(fd_, kReadable, [this](std::uint32_t) { accept(); });
  }
  ~RedisStub() {
    drop();
    ::close(fd_);
  }
  RedisStub(const RedisStub&) = delete;
  RedisStub& operator=(const RedisStub&) = delete;

  [[nodiscard]] std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  /// Ends every connection.
  void drop() {
    for (auto& [fd, connection] : std::exchange(connections_, {})) {
      connection.watch.cancel();
      ::close(fd);
    }
  }

  std::string info = "redis_version:7.0.15\r\nredis_mode:standalone\r\nrole:master\r\nrun_id:r\r\nloading:0\r\n";
  /// The answer to a publish; empty: none.
  std::function<std::string(const Words& words)> append = [](const Words&) { return std::string(); };
  std::vector<Words> appended;  ///< every publish that came
  std::string entries;          ///< what the feed gets next, as the entries of a stream; empty: nothing
  std::uint64_t last = 0;       ///< the newest number
  std::uint64_t reads = 0;      ///< how often the feed has asked
  std::uint64_t polls = 0;      ///< how often it was polled
  std::uint64_t lost = 0;       ///< events up to this one have been dropped
  std::string problem;          ///< why it does not write, as a poll reports
  Words master;                 ///< whom it names as a sentinel: host and port
  bool silent = false;          ///< it takes connections, and says nothing

 private:
  struct Connection {
    std::unique_ptr<redisReader, void (*)(redisReader*)> reader{redisReaderCreate(), redisReaderFree};
    Registration watch;
  };

  void accept() {
    const int fd = ::accept4(fd_, nullptr, nullptr, SOCK_NONBLOCK);
    if (fd < 0) return;
    connections_[fd].watch = loop_.watch(fd, kReadable, [this, fd](std::uint32_t) { read(fd); });
  }

  void read(int fd) {
    char buffer[65536];
    const auto got = ::recv(fd, buffer, sizeof(buffer), 0);
    if (got <= 0) {
      connections_.erase(fd);
      ::close(fd);
      return;
    }
    const auto& reader = connections_.at(fd).reader;
    redisReaderFeed(reader.get(), buffer, static_cast<std::size_t>(got));
    void* command = nullptr;
    while (connections_.contains(fd) && redisReaderGetReply(reader.get(), &command) == REDIS_OK && command != nullptr) {
      Words words;
      for (const auto* const word : redis::itemsOf(*static_cast<redisReply*>(command))) {
        words.emplace_back(redis::textOf(*word));
      }
      freeReplyObject(command);
      const auto answer = silent ? "" : answerTo(words);
      if (!answer.empty()) (void)::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL);
    }
  }

  std::string answerTo(const Words& words) {
    if (words[0] == "INFO") return bulk(info);
    if (words[0] == "SENTINEL") return array({master.begin(), master.end()});
    if (words[0] == "SCRIPT") return bulk(nameOf(words[2]));
    if (words[0] == "HMGET") return array({"loglogl1", std::to_string(lost)});
    if (words[0] == "XREAD") {
      ++reads;
      if (entries.empty()) return "*-1\r\n";
      return "*1\r\n*2\r\n" + bulk(words[words.size() - 2]) + std::exchange(entries, {});
    }
    if (words[1] == "append") return appended.push_back(words), append(words);
    ++polls;
    const auto newest = ":" + std::to_string(last) + "\r\n";
    return "*9\r\n" + bulk("loglogl1") + newest + ":0\r\n:0\r\n:0\r\n:0\r\n:0\r\n" + bulk(problem) + "*0\r\n";
  }

  /// Scripts are known by what only one of them has.
  static std::string nameOf(const std::string& script) {
    return script.find("'PX'") != std::string::npos        ? "append"
           : script.find("skipped, ") != std::string::npos ? "look"
                                                           : "page";
  }

  conformance::PollLoop& loop_;
  const int fd_;
  std::uint16_t port_ = 0;
  Registration watch_;
  std::map<int, Connection> connections_;
};

}  // namespace sse::test
