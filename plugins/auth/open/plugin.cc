#include <array>

#include "auth/open/open.h"
#include "sse/descriptor.h"

namespace {

constexpr std::array kOptions = {
    sse::Option{.key = "open.subscribe",
                .type = sse::OptionType::List,
                .default_text = nullptr,
                .help = "patterns of the channels that everybody may read; where one of the four lists is set, "
                        "everybody may do only what they say, else everything"},
    sse::Option{.key = "open.publish",
                .type = sse::OptionType::List,
                .default_text = nullptr,
                .help = "patterns of the channels to which everybody may publish"},
    sse::Option{.key = "open.end",
                .type = sse::OptionType::List,
                .default_text = nullptr,
                .help = "patterns of the channels that everybody may end, besides those of open.publish"},
    sse::Option{.key = "open.admin",
                .type = sse::OptionType::List,
                .default_text = nullptr,
                .help = "patterns of the channels that everybody may administer; * for /status and /metrics too"},
};

}  // namespace

SSE_DEFINE_PLUGIN(sse::auth::open::Open, sse::Kind::Auth, "open", "0.2.0",
                  "lets everybody do everything, or what its lists say", kOptions);
