#include <cstdio>
#include <cstdlib>
#include <memory>

#include "sse/conformance/fake_channels.h"
#include "sse/sdk.h"

extern "C" const sse::PluginDescriptor sse_plugin;  // NOLINT(readability-identifier-naming): the SDK sets this name

namespace {

void check(bool holds, const char* what) {
  if (holds) return;
  std::fprintf(stderr, "not so: %s\n", what);
  std::exit(1);
}

}  // namespace

int main() {
  const std::unique_ptr<sse::Plugin, void (*)(sse::Plugin*)> plugin(sse_plugin.create(), sse_plugin.destroy);
  auto& documents = dynamic_cast<sse::ChannelProtocol&>(*plugin);
  const sse::Caller nobody;
  sse::conformance::FakeChannels node;
  const auto ask = [&](const char* method, sse::HeaderLine header, const char* body = "") {
    return node.run(documents.answer({method, "/docs/a", "wait", body, {&header, 1}, "http://localhost", nobody}));
  };

  const auto first = ask("PUT", {}, "one").headers.at(0).second;
  check(ask("GET", {"If-None-Match", first}).status == 304, "a reader waits in vain");
  node.meanwhile = [&] { ask("PUT", {"If-Match", first}, "two"); };
  check(ask("GET", {"If-None-Match", first}).body == "two", "a reader that waits gets the next version");
  check(ask("PUT", {"If-Match", first}, "three").status == 412, "a writer with an old version is refused");
  node.denied = {sse::Action::Publish};
  check(ask("PUT", {}).status == 403 && ask("GET", {}).body == "two", "only writers need the right to publish");
  node.taken = {"docs/a"};
  node.denied = {};
  check(ask("PUT", {}).status == 409, "a channel of publishers is left alone");
}
