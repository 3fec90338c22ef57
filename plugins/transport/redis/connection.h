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

#include "shared/lifetime.h"
#include "sse/dialer.h"
#include "transport/redis/config.h"
#include "transport/redis/reply.h"

namespace sse::redis {

/// One connection to one address of a server. It sends commands and passes each reply to its callback, using hiredis
/// to parse the replies.
///
///     connection.open();
///     connection.send({"INFO"}, [](const Result<Reply>& reply) { ... });  // sent once it is connected
///
/// - Replies arrive in the order of the commands.
/// - A broken connection never reconnects. Its owner creates a new one.
/// - Replies have no timeout here. The owner enforces one by calling `fail`.
///
/// Owned by a Session, a ServerQuery or the Sentinels. [control]
class Connection {
 public:
  /// Receives the reply or an error. See errorOf for the codes of the server's errors. If the connection broke, the
  /// code is Code::Unavailable if the command was never sent, and Code::Timeout if the server may have run it.
  using Done = std::function<void(const Result<Reply>& reply)>;
  using Broken = std::function<void(const Error& error)>;

  /// `address` is an IP address of `endpoint`, whose host name the certificate must contain. A null `tls` disables TLS.
  /// `broken` is called once, after all `Done` callbacks, and may destroy this object.
  Connection(Host& host, const Endpoint& endpoint, std::string address, std::shared_ptr<const TlsClient> tls,
             Broken broken);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  /// Begins to connect. [control]
  void open();
  /// When a command is written to the socket.
  enum class Leave : std::uint8_t {
    Now,
    WithNext,  ///< together with the next command, which the caller must send immediately
  };
  /// Sends a command, or queues it until the connection is established. [control]
  void send(std::span<const std::string_view> words, Done done, Leave leave = Leave::Now);
  void send(std::initializer_list<std::string_view> words, Done done, Leave leave = Leave::Now) {
    send(std::span<const std::string_view>(words.begin(), words.size()), std::move(done), leave);
  }
  /// Closes the connection as if it had broken with `error`. [control]
  void fail(const Error& error);
  /// Returns false once the connection has broken. [control]
  [[nodiscard]] bool isOpen() const { return broken_ != nullptr; }
  /// Whether a command has not received its reply yet. [control]
  [[nodiscard]] bool isBusy() const { return !commands_.empty(); }
  /// Whether any bytes have arrived since the last call. [control]
  [[nodiscard]] bool takeActivity();
  /// Whether a slow link may still be carrying the oldest outstanding command. This is estimated from its size, because
  /// socket buffers and proxies hide the progress. [control]
  [[nodiscard]] bool mayBeUploading() const;

 private:
  struct Command {
    Done done;
    std::uint64_t begin = 0;  ///< offset of the command's first byte in the connection's total output
    std::int64_t size = 0;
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
  bool has_read_ = false;  ///< data has arrived since the last `takeActivity`
  std::string output_;
  std::size_t taken_ = 0;      ///< bytes of `output_` that have been written to the socket
  std::uint64_t written_ = 0;  ///< total bytes written to the socket
  std::deque<Command> commands_;
  Clock::time_point oldest_since_;  ///< when the first of `commands_` reached the front of the queue
  std::unique_ptr<redisReader, void (*)(redisReader*)> reader_;
  Lifetime alive_;
};

/// Translates an error reply. Redis does not roll back a script that fails halfway, so the command may have had a
/// partial effect with Code::PermissionDenied and Code::System. The other errors occur before the first write. [any]
///
/// - Code::LimitReached: the server is out of memory.
/// - Code::Unauthenticated: the user name or password is missing or wrong.
/// - Code::PermissionDenied: the user lacks a permission.
/// - Code::Conflict and Code::Unsupported: the scripts' errors OTHERLOG and NEWER, respectively.
/// - Code::Unavailable: this server does not accept the command now, but another one may.
/// - Code::System: any other error.
Error errorOf(std::string_view text);

}  // namespace sse::redis
