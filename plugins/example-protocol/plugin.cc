#include <array>
#include <string>
#include <string_view>
#include <variant>

#include "sse/config.h"
#include "sse/sdk.h"

namespace hooks {
namespace {

constexpr std::string_view kPath = "/hooks";

constexpr std::array kOptions = {
    sse::Option{.key = "hooks.event",
                .type = sse::OptionType::String,
                .default_text = "hook",
                .help = "event type of the published events"},
};

sse::Reply refused(int status, std::string text) { return {status, "text/plain", std::move(text) + "\n"}; }

}  // namespace

/// Publishes the body of each POST to `/hooks/CHANNEL` unchanged. A GET of the same path subscribes to the channel.
class Hooks final : public sse::Protocol {
 public:
  sse::Result<void> configure(sse::Host& /*host*/, std::string_view settings_json) override {
    event_ = sse::Settings(settings_json).string("hooks.event");
    return {};
  }
  sse::Result<void> start() override { return {}; }
  void stop() override {}

  [[nodiscard]] sse::Claim claim() const override { return {{std::string(kPath)}}; }

  std::variant<sse::Reply, sse::Publication, sse::Subscription> handle(const sse::ProtocolRequest& request) override {
    const auto channel = sse::formDecode(request.path.substr(kPath.size()));
    if (channel.size() < 2 || channel.size() > 256) return refused(404, "path: expected /hooks/CHANNEL");
    if (request.method == "GET") return sse::Subscription{{channel.substr(1)}};
    if (request.method != "POST") return refused(405, "method: expected GET or POST");
    sse::Publication hook{{channel.substr(1)}};
    hook.event = event_;
    hook.data = request.body;
    hook.reply = [](const sse::Result<std::string>& id) {
      return id ? sse::Reply{202} : refused(503, id.error().text);
    };
    return hook;
  }

 private:
  std::string event_;
};

}  // namespace hooks

SSE_DEFINE_PLUGIN(hooks::Hooks, sse::Kind::Protocol, "hooks", "1.0.0", "publishes the webhooks of other services",
                  hooks::kOptions);
