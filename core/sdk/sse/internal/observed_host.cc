#include "sse/internal/observed_host.h"

#include <sys/ioctl.h>
#include <sys/socket.h>

namespace sse::conformance {
namespace {

/// The protocol on a plugin's own socket is unknown, so only silence shows that an exchange has ended.
constexpr Duration kSilenceAfterRequest{2'000};
constexpr Duration kSilenceAfterResponse{250};

/// Returns -1 if `fd` is not a socket.
int socketOption(int fd, int option) {
  int value = 0;
  socklen_t size = sizeof(value);
  return ::getsockopt(fd, SOL_SOCKET, option, &value, &size) == 0 ? value : -1;
}

/// Excludes listeners and unconnected UDP sockets, which may never receive anything.
bool isClientSocket(int fd) {
  if (socketOption(fd, SO_TYPE) == SOCK_STREAM) return socketOption(fd, SO_ACCEPTCONN) == 0;
  sockaddr_storage peer{};
  socklen_t size = sizeof(peer);
  return ::getpeername(fd, reinterpret_cast<sockaddr*>(&peer), &size) == 0;
}

}  // namespace

class ObservedHost::Client final : public HttpClient {
 public:
  Client(ObservedHost& host, std::unique_ptr<HttpClient> inner) : host_(host), inner_(std::move(inner)) {}

  void send(const HttpRequest& request, Done done) override {
    ++host_.traffic_.attempts;
    inner_->send(request, [&traffic = host_.traffic_, token = host_.request_token_,
                           done = std::move(done)](Result<HttpAnswer> response) {
      ++(response && response->status < 500 ? traffic.responses : traffic.failures);
      done(std::move(response));
    });
  }

 private:
  ObservedHost& host_;
  std::unique_ptr<HttpClient> inner_;
};

bool ObservedHost::expectsResponse() const {
  return request_token_.use_count() > 1 || (socket_token_.use_count() > 1 && Clock::now() < sockets_idle_at_);
}

void ObservedHost::notePossibleRequest() { sockets_idle_at_ = Clock::now() + kSilenceAfterRequest; }

Result<std::unique_ptr<HttpClient>> ObservedHost::httpClient(const HttpClientSettings& settings) {
  auto client = inner_->httpClient(settings);
  if (!client) return client.error();
  return std::unique_ptr<HttpClient>(std::make_unique<Client>(*this, std::move(*client)));
}

Registration ObservedHost::after(Duration delay, std::function<void()> call) {
  return inner_->loop().after(delay, [this, call = std::move(call)] {
    notePossibleRequest();
    call();
  });
}

Registration ObservedHost::watch(int fd, std::uint32_t interest, std::function<void(std::uint32_t)> call) {
  if (!isClientSocket(fd)) return inner_->loop().watch(fd, interest, std::move(call));
  ++traffic_.attempts;
  notePossibleRequest();
  auto observed = [this, fd, token = socket_token_, call = std::move(call)](std::uint32_t ready) {
    if ((ready & kReadable) != 0) noteReadable(fd);
    call(ready);
  };
  return inner_->loop().watch(fd, interest, std::move(observed));
}

void ObservedHost::noteReadable(int fd) {
  // Unlike MSG_PEEK, this leaves a pending error for the plugin to read.
  int bytes = 0;
  const bool has_data = ::ioctl(fd, FIONREAD, &bytes) == 0 && bytes > 0;
  ++(has_data ? traffic_.responses : traffic_.failures);
  sockets_idle_at_ = Clock::now() + kSilenceAfterResponse;
}

}  // namespace sse::conformance
