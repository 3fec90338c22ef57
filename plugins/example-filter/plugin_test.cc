#include <cstdio>
#include <cstdlib>
#include <memory>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/fake_loop.h"
#include "sse/descriptor.h"
#include "sse/filter.h"

extern "C" const sse::PluginDescriptor sse_plugin;  // NOLINT(readability-identifier-naming): the SDK sets this name

namespace {

void expect(bool condition, const char* description) {
  if (condition) return;
  std::fprintf(stderr, "failed: %s\n", description);
  std::exit(1);
}

}  // namespace

int main() {
  sse::conformance::FakeLoop loop;
  sse::conformance::FakeHost host(loop, "node", "node");
  const std::unique_ptr<sse::Plugin, void (*)(sse::Plugin*)> plugin(sse_plugin.create(), sse_plugin.destroy);
  auto& filter = dynamic_cast<sse::Filter&>(*plugin);
  expect(filter.configure(host, R"({"mask.words": ["secret"]})").ok() && filter.start().ok(), "the plugin starts");

  const auto unchanged = filter.check({.data = "hello"});
  expect(unchanged.accepted && !unchanged.data, "other events are accepted unchanged");
  expect(filter.check({.data = "secret, top secret"}).data == "******, top ******", "each word is replaced");
  expect(!filter.check({.data = "secret", .may_rewrite = false}).accepted, "an event that cannot change is rejected");
  expect(!filter.check({.type = sse::FilterEvent::Type::RunText, .data = "sec"}).accepted, "text runs are rejected");
  filter.stop();
}
