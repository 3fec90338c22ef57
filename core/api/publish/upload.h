#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/node.h"
#include "api/publish/user_charge.h"
#include "publish/writer.h"
#include "server/http_server.h"

namespace sse::api {

/// The HTTP side of one `PUT /publish/{channel}` request. It passes the request body to a publish::Writer and sends the
/// writer's reply as the response. Owned by the writer, and used on the writer's event loop.
class Upload final : public server::BodyReader, public publish::Writer::Client {
 public:
  /// Dependencies, which must outlive the upload.
  struct Parts {
    Node& node;
    server::HttpServer& server;
    const Loop& loop;
  };
  /// `connection` must come from server::Exchange::hold, which defers the response. `rate_name` identifies the
  /// publisher for `limits.publish_rate`. `place` is the writer's quota slot, which is released when the reply is sent.
  /// `charge` is null unless `limits.user_rate` applies to the publisher.
  Upload(const Parts& parts, const server::ConnectionId& connection, std::string channel, std::string rate_name,
         std::unique_ptr<access::WriterQuota::Place> place, std::unique_ptr<UserCharge> charge)
      : parts_(parts),
        connection_(connection),
        channel_(std::move(channel)),
        rate_name_(std::move(rate_name)),
        place_(std::move(place)),
        charge_(std::move(charge)) {}
  /// Connects the upload to its writer. Call it before Writer::begin. `ignored` lists the query parameters that the
  /// response reports as ignored.
  void attach(publish::Writer& writer, std::vector<std::string> ignored) {
    writer_ = &writer;
    ignored_ = std::move(ignored);
  }

  void onBody(std::string_view bytes) override { writer_->onBody(bytes); }
  void onBodyEnd() override { writer_->onBodyEnd(); }
  void onBodyLost(Lost why) override;

  bool setReading(bool reading) override;
  bool mayPublish() override;
  Result<bool> mayStore(std::uint64_t offset, const publish::BodyCutter::Cut& event) override;
  bool mayBegin() override;
  bool mayUseReserve() override { return parts_.node.state_reserve.admit(rate_name_, parts_.loop.now()); }
  bool mayHold(std::size_t bytes) override;
  void reply(const publish::Writer::Reply& reply) override;

 private:
  /// Charges one event to the publisher's rate limit and, unless `channel` is empty, to that channel's. Returns false
  /// if a limit is reached.
  bool takeFromRates(std::string_view channel);
  [[nodiscard]] http::ProblemCode problemCodeFor(const publish::Writer::Reply& reply) const;
  void refuse(server::Exchange& connection, const publish::Writer::Reply& reply) const;

  const Parts parts_;
  const server::ConnectionId connection_;
  const std::string channel_;
  const std::string rate_name_;
  std::unique_ptr<access::WriterQuota::Place> place_;
  memory::Charge line_{parts_.node.memory->buffers(), memory::Use::Waiting};  ///< for a long, unfinished line
  const std::unique_ptr<UserCharge> charge_;
  std::optional<std::uint64_t> charged_offset_;  ///< of the event that `charge_` is for
  publish::Writer* writer_ = nullptr;
  std::vector<std::string> ignored_;
  bool body_lost_ = false;
  bool held_back_ = false;  ///< waiting for a rate limit
};

/// Returns how a body with this Content-Type is split into events, or Code::Unsupported for an unsupported media type
/// or charset. [any]
Result<publish::BodyCutter::Kind> bodyKindOf(std::string_view content_type);

}  // namespace sse::api
