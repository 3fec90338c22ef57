#include <array>
#include <cstddef>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "event_log.h"
#include "sse/config.h"
#include "sse/sdk.h"

namespace memory {
namespace {

constexpr std::array kOptions = {
    sse::Option{.key = "memory.max_bytes",
                .type = sse::OptionType::Size,
                .default_text = "64MiB",
                .help = "size beyond which the oldest events are evicted"},
};

/// Connects an EventLog to the node's bus. Runs on the control thread.
class LogTransport final : public sse::Transport {
 public:
  [[nodiscard]] sse::Guarantees guarantees() const override {
    return {.ordered = true, .log = true, .one_node = true, .marks = true, .max_bytes = max_bytes_};
  }

  sse::Result<void> configure(sse::Host& host, std::string_view settings_json) override {
    host_ = &host;
    max_bytes_ = sse::Settings(settings_json).size("memory.max_bytes");
    log_ = std::make_unique<EventLog>(max_bytes_);
    return {};
  }

  sse::Result<void> start() override {
    auto& bus = host_->bus();
    subscriptions_.push_back(bus.subscribe<sse::EventsOffered>([this](const auto& offered) { append(offered); }));
    subscriptions_.push_back(bus.subscribe<sse::OlderEventsWanted>(
        [this](const auto& request) { host_->bus().publish(log_->read(request)); }));
    // A log that survives restarts delivers its newest events between these two messages.
    bus.publish(sse::LogChanged{sse::LogChanged::State::Entered, log_->epoch()});
    bus.publish(sse::LogChanged{sse::LogChanged::State::Current, log_->epoch()});
    return {};
  }

  void stop() override { subscriptions_.clear(); }

 private:
  void append(const sse::EventsOffered& offered) {
    sse::PeerEvents stored;
    auto taken = log_->append(offered, stored.batch);
    // The node must have the events before it learns that they were stored.
    if (!stored.batch.events.empty()) host_->bus().publish(std::move(stored));
    host_->bus().publish(std::move(taken));
  }

  sse::Host* host_ = nullptr;
  std::size_t max_bytes_ = 0;
  std::unique_ptr<EventLog> log_;
  std::vector<sse::Registration> subscriptions_;
};

}  // namespace
}  // namespace memory

SSE_DEFINE_PLUGIN(memory::LogTransport, sse::Kind::Transport, "memory", "1.0.0", "keeps an event log in memory",
                  memory::kOptions);
