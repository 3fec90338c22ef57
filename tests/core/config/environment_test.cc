#include "config/environment.h"

#include <doctest/doctest.h>

#include "core/config/sample.h"

namespace sse::config {

TEST_CASE("errors name the invalid variable") {
  CHECK(Sources().variable("HTTP_SERVER_PORT", "x").errors() ==
        Texts{"environment HTTP_SERVER_PORT: expected a whole number from 0 to 65535, got \"x\""});
}

TEST_CASE("Kubernetes service variables are ignored with a warning") {
  Sources sources;
  sources.variable("HTTP_PORT", "tcp://10.0.0.1:80").file(R"({"http.port": 7})");
  auto loaded = sources.load();
  CHECK(loaded.errors.empty());
  CHECK(loaded.values.integer("http.port") == 7);
  CHECK(loaded.warnings == Texts{"environment HTTP_PORT: ignored, because Kubernetes sets it for a service named http; "
                                 "to set the option, use SSE_CLUSTER_HTTP_PORT"});
  CHECK(sources.variable("HTTP_SERVER_PORT", "9").load().values.integer("http.port") == 9);
  loaded = sources.variable("SSE_CLUSTER_HTTP_PORT", "8").load();
  CHECK(loaded.values.integer("http.port") == 8);
  CHECK(loaded.warnings.empty());
  CHECK(Sources().variable("SSE_CLUSTER_HTTP_PORT", "tcp://10.0.0.1:80").load().warnings.empty());
}

TEST_CASE("a prefixed variable takes precedence over the unprefixed one") {
  Sources sources;
  sources.variable("HTTP_PORT", "1").variable("SSE_CLUSTER_HTTP_SERVER_PORT", "2");
  const auto loaded = sources.load();
  CHECK(loaded.errors.empty());
  CHECK(loaded.values.integer("http.port") == 2);
  CHECK(loaded.values.source("http.port") == "environment SSE_CLUSTER_HTTP_SERVER_PORT");
  CHECK(sources.variable("SSE_CLUSTER_HTTP_PORT", "x").errors().size() == 2);
}

TEST_CASE("unknown prefixed variables cause a warning, except for Kubernetes service variables") {
  Sources sources;
  for (const auto* name : {"SSE_CLUSTER_HTP_PORT", "SSE_CLUSTER_NONSENSE", "SSE_CLUSTER_TOKEN", "SSE_CLUSTER_COOKIE",
                           "SSE_CLUSTER_HTTP_PORT", "NONSENSE", "SSE_CLUSTER_SERVICE_HOST", "SSE_CLUSTER_PORT_80_TCP",
                           "SSE_CLUSTER_WEB_SERVICE_PORT_HTTP", "SSE_CLUSTER_PORT_80_TCP_ADDR"}) {
    sources.variable(name, "1");
  }
  sources.variable("SSE_CLUSTER_PORT", "tcp://10.0.0.1:80");
  const std::string why = ": ignored, because it matches no option";
  auto loaded = sources.load();
  CHECK(loaded.errors.empty());
  CHECK(loaded.warnings == Texts{"environment SSE_CLUSTER_COOKIE" + why + "; did you mean SSE_CLUSTER_AUTH_COOKIE?",
                                 "environment SSE_CLUSTER_HTP_PORT" + why + "; did you mean SSE_CLUSTER_HTTP_PORT?",
                                 "environment SSE_CLUSTER_NONSENSE" + why});
  CHECK(sources.load(coreRegistry(), Unknown::Ignore).warnings.empty());
}

TEST_CASE("empty variables count as not set and unlisted ones are not read") {
  Sources sources;
  sources.variable("HTTP_PORT", "").variable("GOSSIP_PROT", "x").file(R"({"http.port": 7})");
  const auto loaded = sources.load();
  CHECK(loaded.errors.empty());
  CHECK(loaded.values.integer("http.port") == 7);
}

TEST_CASE("two variables of one option must agree") {
  Sources sources;
  CHECK(sources.variable("HTTP_PORT", "7").variable("HTTP_SERVER_PORT", "7").errors().empty());
  CHECK(sources.variable("HTTP_SERVER_PORT", "8").errors() ==
        Texts{"environment HTTP_SERVER_PORT: conflicts with HTTP_PORT, which also sets http.port; unset one of them"});
}

}  // namespace sse::config
