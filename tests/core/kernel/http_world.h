#pragma once

#include "core/kernel/sample_values.h"
#include "kernel/http_loops.h"
#include "sse/conformance/fake_bus.h"
#include "sse/conformance/fake_logger.h"
#include "sse/conformance/fake_loop.h"
#include "sse/conformance/fake_metrics.h"
#include "support/fake_memory.h"

namespace sse::test {

/// Three HTTP loops over an empty journal, which a test may start, and a control thread by hand.
struct HttpWorld {
  FakeMemory memory;
  conformance::FakeLoop control;
  conformance::FakeLogger log;
  conformance::FakeMetrics metrics;
  config::Values values = Sample{{{"http.threads", "3"}}}.values();
  channel::Journal journal{Tag{}, {}, {[](unsigned) {}, [](std::uint64_t) {}, nullptr, nullptr}};
  stream::ClientRegistry clients;
  api::ApiMetrics counters{metrics};
  NodeInfo info;
  conformance::FakeBus bus{control};
  presence::Presence presence{{{}, bus, control, metrics, {}, 0, [](const auto&) {}}};
  api::Node api;  ///< without plugins: no request comes
  publish::Shared publishing{journal, counters, api.state};
  kernel::HttpLoops loops{{values, setup::MemorySettings::from(values, {.memory = memory.budget.limit()}), control,
                           journal, clients, filled(), log, metrics, [] {}}};

  api::Node& filled() {
    api.info = &info;
    api.memory = &memory.budget;
    api.journal = &journal;
    api.publishing = &publishing;
    api.clients = &clients;
    api.counters = &counters;
    api.presence = &presence;
    api.log = &log;
    return api;
  }
};

}  // namespace sse::test
