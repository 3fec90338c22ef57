#pragma once

#include <array>

#include "sse/option.h"

namespace sse::api {

inline constexpr std::array kOptions = std::to_array<Option>({
    {.key = "publish.wait",
     .type = OptionType::String,
     .default_text = "brief",
     .help = "when a publish request returns: once this node has the event (journal), once the peers that respond "
             "within 500 ms have it (brief), or once every connected peer has it (peers); has no effect with a "
             "persistent transport",
     .choices = "journal,brief,peers"},
    {.key = "auth.cookie",
     .type = OptionType::String,
     .default_text = "access_token",
     .help = "name of the cookie to read the token from when a request carries no other token"},
    {.key = "console.enabled",
     .type = OptionType::Boolean,
     .default_text = "false",
     .help =
         "serve the web console at GET /console, which shows the node and its cluster and can subscribe and publish"},
    {.key = "limits.publish_rate",
     .type = OptionType::Integer,
     .default_text = nullptr,
     .help = "maximum events per second per identity, or per IP address if there is no identity; an IPv6 /64 network "
             "counts as one address",
     .min = 1,
     .reload = true},
    {.key = "limits.user_rate",
     .type = OptionType::Integer,
     .default_text = nullptr,
     .help =
         "maximum events per second that an end user may publish on this node, per identity or else per IP address; "
         "each KiB of an event counts as one event",
     .min = 1,
     .max = 1'000'000,
     .reload = true},
    {.key = "limits.user_burst",
     .type = OptionType::Integer,
     .default_text = nullptr,
     .help =
         "maximum events that an end user may publish at once if limits.user_rate is set; a larger request gets 413; "
         "defaults to twice limits.user_rate",
     .min = 1,
     .max = 10'000'000,
     .reload = true},
    {.key = "limits.user_exempt",
     .type = OptionType::List,
     .default_text = "sse-cluster:backend",
     .help = "identities to which limits.user_rate does not apply; the default is the identity of the server SDKs",
     .reload = true},
    {.key = "limits.writers_per_identity",
     .type = OptionType::Integer,
     .default_text = "20000",
     .help = "maximum number of open PUT requests on this node per identity, or per IP address if there is no identity",
     .min = 1,
     .reload = true},
    {.key = "limits.unfinished_lines",
     .type = OptionType::Size,
     .default_text = nullptr,
     .help = "memory limit for long, incomplete lines buffered for open PUT requests; one identity may use half; "
             "defaults to a quarter of history.budget or half of the buffer budget, whichever is less, but at least "
             "four times limits.body",
     .min = 64 << 10,
     .reload = true},
});

}  // namespace sse::api
