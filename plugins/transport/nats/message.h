#pragma once

#include <cstddef>
#include <memory>
#include <nats/nats.h>
#include <string>
#include <string_view>

namespace sse::nats {

/// An incoming or outgoing NATS message. The views that it returns are valid for its lifetime. It is not thread-safe,
/// even for reading, because the library parses the headers on first access.
class Message {
 public:
  /// Takes ownership of `message`.
  explicit Message(natsMsg* message) : message_(message) {}
  /// `reply` is the subject for the response, or empty if none is wanted.
  Message(const std::string& subject, const std::string& reply, std::string_view data);

  /// Sets a header, which must not contain line breaks.
  void set(const char* name, const std::string& value);

  [[nodiscard]] std::string_view subject() const;
  [[nodiscard]] std::string_view reply() const;
  [[nodiscard]] std::string_view data() const;
  /// Returns an empty string if the header is missing.
  [[nodiscard]] std::string_view header(const char* name) const;
  /// The status code of a server's control message: "100" for a heartbeat, "503" for "no responders". Otherwise empty.
  [[nodiscard]] std::string_view status() const { return data().empty() ? header("Status") : std::string_view(); }
  /// The bytes that count toward the server's max_payload. Known only for outgoing messages.
  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] natsMsg* get() const { return message_.get(); }

 private:
  struct Free {
    void operator()(natsMsg* message) const;
  };

  std::unique_ptr<natsMsg, Free> message_;
  std::size_t size_ = 0;
};

}  // namespace sse::nats
