#include "transport/redis/connection.h"

#include <array>
#include <utility>

namespace sse::redis {
namespace {

constexpr std::size_t kReadAtOnce = 1 << 16;
constexpr std::size_t kMaxTaken = 1 << 20;  ///< written bytes after which the output buffer is compacted
constexpr std::int64_t kSlowestBytesPerMs = 10;

/// Maps the first word of an error reply to its code.
constexpr std::pair<std::string_view, Code> kCodes[] = {
    {"OOM", Code::LimitReached},        {"NOAUTH", Code::Unauthenticated},  {"WRONGPASS", Code::Unauthenticated},
    {"NOPERM", Code::PermissionDenied}, {"OTHERLOG", Code::Conflict},       {"NEWER", Code::Unsupported},
    {"READONLY", Code::Unavailable},    {"LOADING", Code::Unavailable},     {"MASTERDOWN", Code::Unavailable},
    {"NOSCRIPT", Code::Unavailable},    {"BUSY", Code::Unavailable},        {"UNBLOCKED", Code::Unavailable},
    {"NOREPLICAS", Code::Unavailable},  {"MOVED", Code::Unavailable},       {"ASK", Code::Unavailable},
    {"TRYAGAIN", Code::Unavailable},    {"CLUSTERDOWN", Code::Unavailable},
};

/// Encodes a command as a RESP array. The encoder of hiredis is slower, because it calls sprintf for each word.
void appendCommand(std::span<const std::string_view> words, std::string& output) {
  output.append("*").append(std::to_string(words.size())).append("\r\n");
  for (const auto word : words) {
    output.append("$").append(std::to_string(word.size())).append("\r\n").append(word).append("\r\n");
  }
}

}  // namespace

Error errorOf(std::string_view text) {
  text = text.substr(0, text.find(" script: "));  // the location in the plugin's script means nothing to users
  const auto word = text.substr(0, text.find(' '));
  for (const auto& [known, code] : kCodes) {
    if (word != known) continue;
    const char* hint = code == Code::Unauthenticated ? " See redis.user and redis.password, or redis.url" : "";
    return {code, std::string(text) + hint};
  }
  return {Code::System, std::string(text)};
}

Connection::Connection(Host& host, const Endpoint& endpoint, std::string address, std::shared_ptr<const TlsClient> tls,
                       Broken broken)
    : host_(host),
      target_{.host = std::move(address), .port = endpoint.port, .tls = std::move(tls), .tls_name = endpoint.host},
      broken_(std::move(broken)),
      dialer_(host),
      reader_(redisReaderCreate(), redisReaderFree) {}

void Connection::open() {
  dialer_.dial(target_, {target_.host}, [this](Result<std::unique_ptr<Stream>> stream) {
    if (!stream) return fail(stream.error());
    stream_ = std::move(*stream);
    write();
  });
}

void Connection::watch(std::uint32_t interest) {
  if (std::exchange(interest_, interest) == interest) return;
  watch_ = host_.loop().watch(stream_->fd(), interest, [this](std::uint32_t ready) { onReady(ready); });
}

void Connection::onReady(std::uint32_t ready) {
  const Lifetime::Watch alive = alive_.watch();
  if ((ready & kReadable) != 0) read();
  if (!alive.expired() && stream_ && (ready & kWritable) != 0) write();
}

void Connection::send(std::span<const std::string_view> words, Done done, Leave leave) {
  if (!broken_) return done(Error{Code::Unavailable, "the connection has ended"});
  if (commands_.empty()) oldest_since_ = host_.loop().now();
  const auto start = output_.size();
  appendCommand(words, output_);
  commands_.push_back({std::move(done), written_ + start - taken_, static_cast<std::int64_t>(output_.size() - start)});
  // If the socket is full, `onReady` continues writing when it becomes writable.
  if (leave == Leave::Now && stream_ && (interest_ & kWritable) == 0) write();
}

void Connection::write() {
  while (!output_.empty()) {
    const iovec part{output_.data() + taken_, output_.size() - taken_};
    const auto put = stream_->write(std::span<const iovec>(&part, 1));
    // Defer the failure, because the code that it notifies may be in the middle of calling `send`.
    if (!put) {
      return host_.loop().post([this, error = put.error(), alive = alive_.watch()] {
        if (!alive.expired()) fail(error);
      });
    }
    if (*put == 0) break;
    written_ += *put;
    taken_ += *put;
    if (taken_ < output_.size() && taken_ < kMaxTaken) continue;
    output_.erase(0, std::exchange(taken_, 0));
  }
  watch(output_.empty() ? kReadable : kReadable | kWritable);
}

bool Connection::takeActivity() { return std::exchange(has_read_, false); }

bool Connection::mayBeUploading() const {
  return isBusy() && host_.loop().now() - oldest_since_ < Duration(commands_.front().size / kSlowestBytesPerMs);
}

void Connection::read() {
  has_read_ = true;
  std::array<char, kReadAtOnce> buffer;
  std::size_t size = buffer.size();
  // TLS may have buffered bytes even though the descriptor is no longer readable.
  while (size == buffer.size()) {
    const auto got = stream_->read(buffer);
    if (!got) return fail(got.error());
    size = *got;
    if (size > 0 && redisReaderFeed(reader_.get(), buffer.data(), size) != REDIS_OK) break;
    const Lifetime::Watch alive = alive_.watch();
    while (answer()) {
      if (alive.expired() || !stream_) return;
    }
    if (reader_->err != 0) break;
  }
  if (reader_->err != 0) fail({Code::System, "expected a Redis server: " + std::string(reader_->errstr)});
}

/// Passes the next complete reply to its callback. Returns false if there is none.
bool Connection::answer() {
  void* got = nullptr;
  if (redisReaderGetReply(reader_.get(), &got) != REDIS_OK || got == nullptr) return false;
  const Reply reply(static_cast<const redisReply*>(got),
                    [](const redisReply* each) { freeReplyObject(const_cast<redisReply*>(each)); });
  if (commands_.empty()) return true;
  const auto done = std::move(commands_.front().done);
  commands_.pop_front();
  oldest_since_ = host_.loop().now();
  if (reply->type == REDIS_REPLY_ERROR) {
    done(errorOf(textOf(*reply)));
  } else {
    done(reply);
  }
  return true;
}

void Connection::fail(const Error& error) {
  if (!broken_) return;
  const auto broken = std::exchange(broken_, nullptr);
  const Lifetime::Watch alive = alive_.watch();
  watch_.cancel();
  stream_.reset();
  dialer_.cancel();
  for (const auto& command : std::exchange(commands_, {})) {
    const bool sent = command.begin < written_;
    command.done(Error{sent ? Code::Timeout : Code::Unavailable, error.text});
    if (alive.expired()) return;
  }
  broken(error);
}

}  // namespace sse::redis
