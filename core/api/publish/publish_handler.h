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
#include "api/publish/user_charge.h"
#include "api/request.h"
#include "sse/host.h"
#include "sse/protocol.h"
#include "sse/result.h"
#include "sse/transport.h"

namespace sse::api {

/// Returns the key with which the journal detects a duplicate publish of `content`, or an empty string if the request
/// has no Idempotency-Key. [any]
std::string idempotencyOf(const Request& request, const Decision& publisher, std::string_view channel,
                          std::string_view client, std::string_view content);

/// Handles publish requests: a batch, or a single event for a channel, for one of its clients or for all subscribers.
/// It validates each request and passes the events to the Publisher, which responds at the end of the loop iteration.
/// Owned by an event loop's Api, and used only on that loop.
class PublishHandler {
 public:
  /// Dependencies, which must outlive this object.
  struct Parts {
    Authorizer& authorizer;
    const ErrorResponder& errors;
    Publisher& publisher;
    ApiMetrics& counters;
    const NodeInfo& info;
    const publish::Appender& appender;
    access::PublishRates& rates;
    const Guarantees& transport;
    const access::AddressSet& original_nodes;  ///< addresses trusted to forward events as original nodes
    const net::Networks& trusted_proxies;
    const Loop& loop;
  };
  explicit PublishHandler(const Parts& parts) : parts_(parts) {}

  /// Publishes a single event. [loop]
  void publish(const Request& request);
  /// `POST /publish`: publishes a batch. A line that is invalid or has a forbidden channel fails, and the other lines
  /// are still published. [loop]
  void publishBatch(const Request& request);
  /// `DELETE /publish/{channel}`: publishes the event that removes a current value. [loop]
  void removeValue(const Request& request);

  using Published = std::function<void(server::Exchange& connection, const Result<std::string>& id)>;
  /// Publishes a protocol plugin's event, which must already be authorized. `answer` writes the response. [loop]
  void publish(const Request& request, const Publication& event, const Decision& publisher, Published answer);
  /// Returns true if the node accepts publishes now, and the request's origin and encoding are acceptable. Otherwise,
  /// rejects the request. [loop]
  [[nodiscard]] bool mayBegin(const Request& request) const;
  /// Charges one event to the rate limits of the publisher and of `channel`. If either is reached, rejects the request
  /// and returns false. [loop]
  [[nodiscard]] bool takes(const Request& request, const Decision& publisher, std::string_view channel) const {
    return underRate(request, publisher, 1) && channelTakes(request, channel);
  }
  /// Returns the name under which limits track the publisher, based on its identity or else its address. [loop]
  [[nodiscard]] std::string nameOf(const Request& request, const Decision& publisher) const;
  /// Charges `events` to the publisher's rate limit only. If it is reached, rejects the request and returns
  /// false. [loop]
  [[nodiscard]] bool underRate(const Request& request, const Decision& publisher, std::uint64_t events) const;
  /// Returns a new charge against `limits.user_rate`, or null if that limit does not apply to the publisher. [loop]
  [[nodiscard]] std::unique_ptr<UserCharge> chargeFor(const Request& request, const Decision& publisher) const {
    return parts_.rates.of_user.enabled() ? chargeUnlessExempt(request, publisher) : nullptr;
  }
  /// Raises `charge` to `cost`. If the limit does not allow that, rejects the request and returns false. [loop]
  [[nodiscard]] bool pays(const Request& request, UserCharge& charge, std::uint64_t cost) const;
  /// Responds to a request whose event did not pass the filters. `hint` may be null. [loop]
  void rejectFiltered(const Request& request, const Error& error, const char* hint = nullptr) const;

 private:
  [[nodiscard]] const publish::Filters& filters() const { return parts_.appender.shared().filters; }

  // Each of these checks sends an error response when it returns false.
  [[nodiscard]] bool nodeAccepts(const Request& request) const;
  [[nodiscard]] bool isPlain(const Request& request) const;

  [[nodiscard]] std::unique_ptr<UserCharge> chargeUnlessExempt(const Request& request, const Decision& publisher) const;
  [[nodiscard]] bool channelTakes(const Request& request, std::string_view channel) const;
  /// Charges one event to the channel's rate limit. Returns the error if the limit is reached.
  [[nodiscard]] std::optional<access::ChannelRates::Refusal> overRate(std::string_view channel) const;

  void append(const Request& request, const Decision& publisher);
  [[nodiscard]] Sender senderOf(const Request& request) const;
  /// If an original node has forwarded an event that need not be appended again, responds and returns true.
  [[nodiscard]] bool hasReturned(const Request& request, const PublishEvent& event) const;

  /// Continues a large batch, given the decision on the channels of its first valid line.
  void screened(const Request& request, const std::shared_ptr<Batch>& batch, const Decision& decision);
  void authorizeBatch(const Request& request, const std::shared_ptr<Batch>& batch);
  void decided(const Request& request, const std::shared_ptr<Batch>& batch, const Decision& decision);
  void appendBatch(const Request& request, const Batch& batch, const Decision& publisher);
  /// Creates the entry for the line at `index`, and fills in its part of the response. Returns null if it is rejected.
  [[nodiscard]] channel::EntryRef entryOfLine(const Request& request, const Decision& publisher,
                                              const Result<Batch::Line>& line, std::size_t index,
                                              BatchReply& reply) const;
  /// Charges the event to the rate limits of its channels. Returns the error if one is reached.
  [[nodiscard]] std::optional<access::ChannelRates::Refusal> overRate(const PublishEvent& event) const;
  [[nodiscard]] Result<void> mayCarry(const Result<Batch::Line>& line) const;

  const Parts parts_;
};

}  // namespace sse::api
