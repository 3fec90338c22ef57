#include "transport/nats/value_capacity.h"

#include <algorithm>
#include <utility>

#include "sse/value_budget.h"

namespace sse::nats {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr std::uint64_t kSpareBytes = 16 * kMiB;
constexpr Duration kResizeInterval{3'000};
constexpr const char* kTooSmall = "nats-values-too-small";

std::string inMiB(std::uint64_t bytes) { return std::to_string((bytes + kMiB - 1) / kMiB) + " MiB"; }

}  // namespace

ValueCapacity::ValueCapacity(Host& host, std::string stream)
    : host_(host),
      stream_(std::move(stream)),
      on_budget_(
          host.bus().subscribe<ValueBudgetChanged>([this](const ValueBudgetChanged& now) { budget_ = now.bytes; })) {}

std::uint64_t ValueCapacity::wanted() const {
  const bool is_nearly_full = max_bytes_ > 0 && bytes_ + bytes_ / 3 + kSpareBytes / 2 > max_bytes_;
  return std::max(2 * budget_, is_nearly_full ? bytes_ + bytes_ / 2 : 0) + kSpareBytes;
}

std::optional<std::uint64_t> ValueCapacity::update(const StreamState& stream) {
  bytes_ = stream.bytes;
  max_bytes_ = stream.max_bytes;
  if (max_bytes_ == 0 || max_bytes_ >= wanted()) {
    has_warned_ = false;
    warnings_.withdraw(kTooSmall, stream_);
    return std::nullopt;
  }
  const auto now = host_.loop().now();
  if (now < retry_at_) return std::nullopt;
  retry_at_ = now + kResizeInterval;
  return wanted();
}

void ValueCapacity::warnNotRaised(const Error& error) {
  const auto text = "the stream " + stream_ + " cannot grow from " + inMiB(max_bytes_) + " to " + inMiB(wanted()) +
                    ": " + error.text + "; raise the storage quota of the NATS account, or lower latest.budget";
  if (!std::exchange(has_warned_, true)) host_.log().write(Level::Warning, kTooSmall, text);
  warnings_.tell(host_, {kTooSmall, text, stream_});
}

Result<void> ValueCapacity::checkRoom(std::uint64_t bytes) const {
  if (max_bytes_ == 0 || bytes_ + bytes + std::min(kMiB, max_bytes_ / 8) <= max_bytes_) return {};
  return saveError("it has reached its limit of " + inMiB(max_bytes_));
}

Error ValueCapacity::creationError(const Error& error, std::uint64_t max_bytes) const {
  // A cluster reports a lack of storage as a failure to place the stream, which has no error code of its own.
  const bool lacks_room = error.code == Code::LimitReached || error.text.find("storage") != std::string::npos;
  const auto size = max_bytes > 0 ? " with " + inMiB(max_bytes) + ", twice latest.budget plus 16 MiB" : "";
  const auto text = "the stream " + stream_ + " cannot be created" + size + ": " + error.text;
  if (!lacks_room) return {error.code == Code::Unavailable ? Code::Unavailable : Code::System, text};
  return {Code::LimitReached, text +
                                  "; raise the storage quota of the NATS account, or lower latest.budget or the size "
                                  "of the event stream (nats.max_bytes)"};
}

Error ValueCapacity::saveError(const std::string& reason) const {
  return {Code::LimitReached, "the stream " + stream_ + " has no room: " + reason +
                                  "; raise the storage quota of the NATS account, or free space on its servers"};
}

}  // namespace sse::nats
