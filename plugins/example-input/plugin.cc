#include <array>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "line_file.h"
#include "sse/config.h"
#include "sse/sdk.h"

namespace tail {
namespace {

constexpr sse::Duration kPollInterval = std::chrono::milliseconds(200);

constexpr std::array kOptions = {
    sse::Option{.key = "tail.path",
                .type = sse::OptionType::String,
                .default_text = nullptr,
                .help = "file whose lines are published"},
    sse::Option{.key = "tail.channel",
                .type = sse::OptionType::String,
                .default_text = "lines",
                .help = "channel in which the lines are published"},
};

/// Publishes the lines of a growing file one at a time, which keeps their order. Runs on the control thread.
class LineInput final : public sse::Input {
 public:
  sse::Result<void> configure(sse::Host& host, std::string_view settings_json) override {
    const sse::Settings settings(settings_json);
    host_ = &host;
    path_ = settings.string("tail.path");
    channel_ = settings.string("tail.channel");
    if (path_.empty()) return sse::Error{sse::Code::InvalidArgument, "tail.path: expected a file name, got none"};
    return {};
  }

  sse::Result<void> start() override {
    alive_ = std::make_shared<bool>(true);
    reach_ = host_->bus().subscribe<sse::ReachChanged>([this](const auto& reach) { cut_off_ = reach.cut_off; });
    read();
    return {};
  }

  void stop() override {
    alive_.reset();
    reach_.cancel();
    timer_.cancel();
  }

 private:
  void read() {
    auto result = std::make_shared<sse::Result<Lines>>(sse::Error{sse::Code::Unavailable, "the worker queue is full"});
    host_->offload([path = path_, confirmed = confirmed_, result] { *result = readLines(path, confirmed); },
                   [this, alive = std::weak_ptr(alive_), result] {
                     if (!alive.expired()) onRead(*result);
                   });
  }

  void onRead(const sse::Result<Lines>& lines) {
    const auto problem = lines ? std::string() : lines.error().text;
    if (std::exchange(problem_, problem) != problem && !lines) {
      host_->log().write(sse::Level::Warning, "tail-failed", problem);
    }
    if (lines) pending_ = *lines;
    if (pending_.texts.empty()) {
      timer_ = host_->loop().after(kPollInterval, [this] { read(); });
    } else {
      publishLine();
    }
  }

  void publishLine() {
    // The key is the same for each retry, also after a restart or on another node, so duplicates are recognized.
    const auto key = path_ + ":" + std::to_string(pending_.offset);
    host_->publish({.channels = {channel_}, .data = pending_.texts.front()}, key,
                   [this, alive = std::weak_ptr(alive_)](const sse::Result<std::string>& id) {
                     if (!alive.expired()) onPublished(id);
                   });
  }

  void onPublished(const sse::Result<std::string>& id) {
    // While this node is cut off from its peers, only it has the event, so the offset must not advance.
    if (id ? cut_off_ : id.error().code == sse::Code::Unavailable) {
      timer_ = host_->loop().after(kPollInterval, [this] { publishLine(); });
      return;
    }
    if (!id) {
      host_->log().write(sse::Level::Warning, "tail-rejected", "skipping a line that the node rejected",
                         {{"offset", std::to_string(pending_.offset)}, {"reason", id.error().text}});
    }
    pending_.offset += pending_.texts.front().size() + 1;
    pending_.texts.pop_front();
    confirmed_ = pending_.offset;
    if (pending_.texts.empty()) {
      read();
    } else {
      publishLine();
    }
  }

  sse::Host* host_ = nullptr;
  std::string path_;
  std::string channel_;
  Lines pending_;                           ///< read, but not yet confirmed by the node
  std::optional<std::uint64_t> confirmed_;  ///< the offset after the last confirmed line
  bool cut_off_ = false;
  std::string problem_;          ///< why the last read failed; empty if it succeeded
  std::shared_ptr<bool> alive_;  ///< set while the plugin runs
  sse::Registration reach_;
  sse::Registration timer_;
};

}  // namespace
}  // namespace tail

SSE_DEFINE_PLUGIN(tail::LineInput, sse::Kind::Input, "tail", "1.0.0", "publishes the lines of a growing file",
                  tail::kOptions);
