#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "bench/poller.h"
#include "bench/production/exchange.h"
#include "bench/tls.h"

namespace sse::bench {

/// One connection with one event stream: HTTP/2 over TLS, or plain HTTP/1.1. The poller throws std::runtime_error if
/// the server rejects the request, or ends the stream or the connection. Do not destroy it during a turn of the poller.
class Browser final : public Watcher {
 public:
  struct Callbacks {
    std::function<void()> on_open;
    std::function<void(std::string_view)> on_line;
    /// If set, it is called instead of throwing when the connection fails before the stream has opened.
    std::function<void()> on_failure = {};
    /// Whether the stream counts as open only after its first event, instead of after the response headers.
    bool opens_with_event = false;
  };

  /// Takes ownership of the connected socket `fd`. `tls` may be null.
  Browser(Poller& poller, int fd, const Tls* tls, const StreamRequest& request, Callbacks callbacks);
  ~Browser();
  Browser(const Browser&) = delete;
  Browser& operator=(const Browser&) = delete;

  /// Closes the sending side, which is what the server sees when a tab is closed. The poller must not run afterward.
  void hangUp() const;

  void ready(uint32_t events) override;

 private:
  void advance();
  void receive();
  void flush();
  void readResponse();

  int fd_;
  ssl_st* tls_;
  bool is_handshaking_;
  bool is_open_ = false;
  std::unique_ptr<Exchange> exchange_;
  Callbacks callbacks_;
};

}  // namespace sse::bench
