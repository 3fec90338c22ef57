#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sse/dialer.h"
#include "transport/redis/reply.h"
#include "transport/redis/terms.h"

namespace sse::redis {

/// One connection to one address of a server. It sends commands and hands each its reply; hiredis does the encoding.
///
///     connection.open();
///     connection.send({"INFO"}, [](const Result<Reply>& reply) { ... });  // leaves once it is connected
///
/// - Replies come in the order of the commands.
/// - A broken connection stays broken. Its owner makes a new one.
/// - Replies have no time limit here. The owner sets one and calls `fail`.
///
/// Owned by a Session, a ServerQuery or the Sentinels. [control]
class Connection {
 public:
  /// The answer, or why there is none. Codes of errors that the server answered with: see errorOf. Where the connection
  /// broke: Code::Unavailable if the command was never sent, Code::Timeout if the server may have run it.
  using Done = std::function<void(const Result<Reply>& reply)>;
  using Broken = std::function<void(const Error& error)>;

  /// `address`: a numeric one of `endpoint`, whose name the certificate has. `tls`: null to go without. `broken` is
  /// called once, after every `Done`, and may destroy this object.
  Connection(Host& host, const Endpoint& endpoint, std::string address, std::shared_ptr<const TlsClient> tls,
             Broken broken);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Begins to connect. [control]
  void open();
  /// When a command leaves.
  enum class Leave : std::uint8_t {
    Now,
    WithNext,  ///< together with the next command, which follows at once
  };
  /// Sends a command, also before the connection is made. [control]
  void send(std::span<const std::string_view> words, Done done, Leave leave = Leave::Now);
  void send(std::initializer_list<std::string_view> words, Done done, Leave leave = Leave::Now) {
    send(std::span<const std::string_view>(words.begin(), words.size()), std::move(done), leave);
  }
  /// Ends it as if it had broken. [control]
  void fail(const Error& error);
  /// False once it has broken. [control]
  [[nodiscard]] bool isOpen() const { return broken_ != nullptr; }
  /// Whether a command has not received its reply yet. [control]
  [[nodiscard]] bool isBusy() const { return !commands_.empty(); }
  /// Whether any bytes have arrived since the last call. [control]
  [[nodiscard]] bool takeActivity();

 private:
  struct Command {
    Done done;
    std::uint64_t begin = 0;  ///< place of its first byte among all that were sent
  };

  void watch(std::uint32_t interest);
  void onReady(std::uint32_t ready);
  void write();
  void read();
  bool answer();

  Host& host_;
  const DialTarget target_;
  Broken broken_;
  Dialer dialer_;
  std::unique_ptr<Stream> stream_;  ///< null until it is connected
  Registration watch_;
  std::uint32_t interest_ = 0;
  bool has_read_ = false;  ///< since the last `takeActivity`
  std::string output_;
  std::size_t taken_ = 0;      ///< bytes of `output_` that left this process
  std::uint64_t written_ = 0;  ///< bytes that ever did
  std::deque<Command> commands_;
  std::unique_ptr<redisReader, void (*)(redisReader*)> reader_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

/// What an error that a server answered with means. Code::LimitReached: it has no memory left. Code::Unauthenticated:
/// it wants another name or password. Code::PermissionDenied: this user may not do that. Code::Conflict: OTHERLOG.
/// Code::Unsupported: NEWER. Code::Unavailable: it does not take commands now, another one may. Code::System: others.
/// In all cases it did nothing. [any]
Error errorOf(std::string_view text);

}  // namespace sse::redis
