#include "transport/nats/request_window.h"

#include <algorithm>
#include <utility>

namespace sse::nats {

Asking RequestWindow::asking() {
  auto limited = direct_;
  limited.ask = [this](const std::string& subject, const std::string& body, Connection::Answer answer) {
    if (subject != subject_) return direct_.ask(subject, body, std::move(answer));
    waiting_.push_back({body, std::move(answer)});
    sendWaiting();
  };
  return limited;
}

void RequestWindow::clear() {
  waiting_.clear();
  forgetInFlight();
}

void RequestWindow::sendWaiting() {
  while (!waiting_.empty() && in_flight_ < size_) {
    auto request = std::move(waiting_.front());
    waiting_.pop_front();
    ++in_flight_;
    direct_.ask(subject_, request.body,
                [this, generation = generation_, answer = std::move(request.answer)](const Message& response) {
                  if (generation == generation_) onResponse(response.data().size());
                  answer(response);
                  sendWaiting();
                });
  }
  if (in_flight_ == 0) size_ = std::min(size_, kInitial);
  if (waiting_.empty() || timeout_.active()) return;
  // Servers do not respond while they elect a leader. Without a timeout, those lost requests would block the window.
  timeout_ = direct_.loop.after(kTimeout, [this] {
    forgetInFlight();
    sendWaiting();
  });
}

void RequestWindow::onResponse(std::size_t bytes) {
  constexpr std::size_t kBytesInFlight = 1 << 20;
  --in_flight_;
  timeout_.cancel();
  size_ = std::clamp(kBytesInFlight / (bytes + 1), kMin, std::min(size_ + 1, kMax));
}

void RequestWindow::forgetInFlight() {
  ++generation_;
  in_flight_ = 0;
  timeout_.cancel();
}

}  // namespace sse::nats
