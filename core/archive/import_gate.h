#pragma once

#include <functional>
#include <string_view>
#include <utility>
#include <vector>

#include "channel/entry.h"
#include "publish/appender.h"
#include "sse/bus.h"
#include "sse/loop.h"
#include "sse/messages.h"

namespace sse::archive {

/// The channel that exists while an import is incomplete. No client can name it, because of the control character.
inline constexpr std::string_view kImportChannel = "\x03import";

/// Creates a *marker*: an event in kImportChannel that signals an incomplete import. An import writes one with each
/// batch of events, so the newest events of an interrupted import always include one. It is addressed to one client,
/// which keeps it away from pattern subscriptions. [any]
[[nodiscard]] channel::EntryRef importMarker();
/// The last entry of an import, which deletes all its markers. [any]
[[nodiscard]] channel::EntryRef importCompletion();

/// Keeps a node from serving an incomplete import. It watches the events that arrive from the event log or from peers
/// for an import's markers. Owned by the node. [control]
class ImportGate {
 public:
  /// How often the marker of an incomplete import is written again. The interval is shorter than any useful retention
  /// time, and longer than any pause of a running import.
  static constexpr Duration kRenewalInterval{300'000};

  /// Calls `changed(true)` when it finds an incomplete import, and `changed(false)` when the import has completed or
  /// the storage has been replaced.
  ImportGate(publish::Appender& appender, std::function<void(bool is_closed)> changed)
      : appender_(appender), changed_(std::move(changed)) {}

  /// Call it before the transport starts.
  void watch(Bus& bus);
  void stop();

  /// Returns why the node must not serve, or an empty string.
  [[nodiscard]] std::string_view problem() const;

 private:
  void onEvents(const PeerEvents& message);
  void close();
  void open();
  void renew();

  publish::Appender& appender_;
  const std::function<void(bool is_closed)> changed_;
  bool is_closed_ = false;
  bool has_marker_ = false;  ///< a marker has arrived since the node began to read the current event log
  Identity completion_;      ///< ID of the entry that completed the latest import
  Registration renewal_;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::archive
