#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/address_set.h"
#include "access/rate_limit.h"
#include "api/authorizer.h"
#include "api/error_responder.h"
#include "api/node.h"
#include "api/publish/batch.h"
#include "api/publish/publish_event.h"
#include "api/publish/publisher.h"
#include "api/request.h"
#include "sse/host.h"
#include "sse/protocol.h"
#include "sse/result.h"
#include "sse/transport.h"

namespace sse::api {

/// The key by which the journal knows a repeated publish of `content`; empty: the request has no Idempotency-Key. [any]
std::string idempotencyOf(const Request& request, const Decision& publisher, std::string_view channel,
                          std::string_view client, std::string_view content);

/// The routes that publish: one event to a channel, to one client of it or to everybody, or a batch of events. Checks
/// each publish and gives its events to the publisher, which answers at the end of the turn. Owned by the loop's Api,
/// lives on its loop.
class PublishHandler {
 public:
  /// Its dependencies, which outlive it.
  struct Parts {
    Authorizer& authorizer;
    const ErrorResponder& errors;
    Publisher& publisher;
    ApiMetrics& counters;
    const NodeInfo& info;
    const publish::Appender& appender;
    access::PublishRates& rates;
    const Guarantees& transport;
    const access::AddressSet& original_nodes;  ///< from where `been_to` counts
    const net::Networks& trusted_proxies;
    const Loop& loop;
  };
  explicit PublishHandler(const Parts& parts) : parts_(parts) {}

  /// One event. [loop]
  void publish(const Request& request);
  /// `POST /publish`: many events. A line that is bad, or whose channel is not allowed, fails alone; the others are
  /// published. [loop]
  void publishBatch(const Request& request);
  /// `DELETE /publish/{channel}`: publishes the event that removes a current value. [loop]
  void removeValue(const Request& request);

  using Published = std::function<void(server::Exchange& connection, const Result<std::string>& id)>;
  /// An event of a protocol plugin, whose publisher may publish it. `answer` writes the answer. [loop]
  void publish(const Request& request, const Publication& event, const Decision& publisher, Published answer);
  /// Whether the node takes publishes, and one from this page; if not, the request has been answered. [loop]
  [[nodiscard]] bool mayBegin(const Request& request) const;
  /// Whether the rates let one more event into `channel`; if not, the request has been answered. [loop]
  [[nodiscard]] bool takes(const Request& request, const Decision& publisher, std::string_view channel) const {
    return underRate(request, publisher, 1) && channelTakes(request, channel);
  }
  /// The name by which limits count for the request's publisher. [loop]
  [[nodiscard]] std::string nameOf(const Request& request, const Decision& publisher) const;
  /// As `takes`, by `limits.publish_rate` alone. [loop]
  [[nodiscard]] bool underRate(const Request& request, const Decision& publisher, std::uint64_t events) const;
  /// Responds to a request whose event did not pass the filters. [loop]
  void rejectFiltered(const Request& request, const Error& error) const;

 private:
  [[nodiscard]] const publish::Filters& filters() const { return parts_.appender.shared().filters; }

  // Checks that answer the request where they say false.
  [[nodiscard]] bool nodeAccepts(const Request& request) const;
  [[nodiscard]] bool isPlain(const Request& request) const;

  [[nodiscard]] bool channelTakes(const Request& request, std::string_view channel) const;
  /// Why the channel takes no event now; none: it does, and the event counts.
  [[nodiscard]] std::optional<access::ChannelRates::Refusal> overRate(std::string_view channel) const;

  void append(const Request& request, const Decision& publisher);
  [[nodiscard]] Sender senderOf(const Request& request) const;
  /// Answers an event of an original node that need not be appended. True: it has been answered.
  [[nodiscard]] bool hasReturned(const Request& request, const PublishEvent& event) const;

  void decided(const Request& request, const std::shared_ptr<Batch>& batch, const Decision& decision);
  void appendBatch(const Request& request, const Batch& batch, const Decision& publisher);
  /// Creates the entry for the line at `index`, and fills in its part of the response. Returns null if it is rejected.
  [[nodiscard]] channel::EntryRef entryOfLine(const Request& request, const Decision& publisher,
                                              const Result<Batch::Line>& line, std::size_t index,
                                              BatchReply::Line& response) const;
  [[nodiscard]] std::optional<BatchReply::Line> refusalOf(const Result<Batch::Line>& line) const;
  [[nodiscard]] Result<void> mayCarry(const Result<Batch::Line>& line) const;

  const Parts parts_;
};

}  // namespace sse::api
