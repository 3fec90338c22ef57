#include <array>
#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "sse/sdk.h"

namespace documents {
namespace {

constexpr std::string_view kPath = "/docs";
constexpr std::array<sse::Option, 0> kOptions = {};

sse::Reply refused(int status, std::string text) { return {status, "text/plain", std::move(text) + "\n"}; }

/// Each version is an event. Event numbers are unique only within one log, so the ETag also identifies the log.
std::string etagOf(std::uint64_t number, const sse::Tag& log) {
  return '"' + std::to_string(number) + '-' + std::string(log.begin(), log.end()) + '"';
}

/// Stores a new version. `seen` is the ETag of the version to replace, or empty if the writer expects none to exist.
sse::Next write(const std::string& channel, const std::string& seen, const std::string& text) {
  auto decide = [seen, text](const sse::Tail& tail) -> sse::Next {
    if (tail.taken || tail.ended) return refused(409, "document: its channel is used for something else");
    if (seen != (tail.last != 0 ? etagOf(tail.last, tail.log) : "")) {
      return refused(seen.empty() ? 428 : 412, "If-Match: expected the ETag of the newest version");
    }
    auto then = [log = tail.log, status = seen.empty() ? 201 : 204](const sse::Result<std::uint64_t>& number) {
      if (!number) return refused(number.error().code == sse::Code::TooLarge ? 413 : 503, number.error().text);
      return sse::Reply{.status = status, .headers = {{"ETag", etagOf(*number, log)}}};
    };
    return sse::Edit{.makes = !tail.exists, .data = text, .then = then};
  };
  return sse::Change{channel, {sse::Action::Publish}, decide};
}

/// Returns the newest version. If its ETag is `seen`, which the reader already has, waits up to `wait` for the next.
sse::Next read(const std::string& channel, const std::string& seen, sse::Duration wait) {
  auto decide = [channel, seen, wait](const sse::Tail& tail) -> sse::Next {
    if (tail.last == 0) return refused(404, "document: not found");
    auto then = [seen, log = tail.log](const sse::Found& found) {
      if (found.lost || found.gone) return refused(410, "document: no longer retained");
      if (found.events.empty() && !found.current) return refused(503, "document: temporarily unavailable");
      if (found.events.empty()) return sse::Reply{.status = 304, .headers = {{"ETag", seen}}};
      const auto& [number, text] = found.events.back();
      return sse::Reply{200, "text/plain; charset=utf-8", text, {{"ETag", etagOf(number, log)}}};
    };
    if (seen == etagOf(tail.last, tail.log)) return sse::Reading{{{channel, tail.last, tail.last}}, wait, then};
    return sse::Reading{{{channel, tail.last - 1, tail.last}}, {}, then};
  };
  return sse::Change{channel, {sse::Action::Subscribe}, decide};
}

}  // namespace

/// Serves a text document at each path `/docs/NAME`, and stores it in the channel `docs/NAME`. A writer cannot
/// overwrite a version that it has not seen.
class Documents final : public sse::ChannelProtocol {
 public:
  sse::Result<void> configure(sse::Host& /*host*/, std::string_view /*settings_json*/) override { return {}; }
  sse::Result<void> start() override { return {}; }
  void stop() override {}

  [[nodiscard]] sse::Claim claim() const override { return {{std::string(kPath)}}; }

  sse::Next answer(const sse::ProtocolRequest& request) override {
    std::string channel;
    if (request.path.size() <= kPath.size() + 1 || !sse::percentDecode(request.path.substr(1), false, channel)) {
      return refused(404, "path: expected /docs/NAME");
    }
    if (request.method == "PUT") {
      return write(channel, std::string(request.header("If-Match")), std::string(request.body));
    }
    if (request.method != "GET") return sse::Reply{.status = 405, .headers = {{"Allow", "GET, PUT"}}};
    const auto wait = std::chrono::seconds(request.query == "wait" ? 25 : 0);
    return read(channel, std::string(request.header("If-None-Match")), wait);
  }
};

}  // namespace documents

SSE_DEFINE_PLUGIN(documents::Documents, sse::Kind::Protocol, "documents", "1.0.0",
                  "stores documents and lets readers wait for the next version", documents::kOptions);
