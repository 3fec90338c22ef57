#include "sse/compatibility.h"

#include <doctest/doctest.h>
#include <string>

namespace {

/// The build id of this toolchain with another SDK revision.
std::string buildIdOfRevision(int revision) {
  const std::string own = SSE_BUILD_ID;
  return "sdk" + std::to_string(revision) + own.substr(own.find('-'));
}

std::string rejectionOf(sse::Kind kind, const std::string& build_id) {
  return sse::incompatibilityOf(kind, build_id.c_str()).value_or("");
}

}  // namespace

TEST_CASE("auth, discovery, input and filter binaries are accepted from their minimum revision to the current one") {
  for (const auto kind : {sse::Kind::Auth, sse::Kind::Discovery, sse::Kind::Input, sse::Kind::Filter}) {
    const int minimum = kind == sse::Kind::Filter ? 25 : 22;
    for (int revision = minimum; revision <= SSE_SDK_REVISION; ++revision) {
      CHECK(rejectionOf(kind, buildIdOfRevision(revision)).empty());
    }
    CHECK(rejectionOf(kind, buildIdOfRevision(minimum - 1))
              .ends_with("revision " + std::to_string(minimum) + " or later"));
    CHECK(rejectionOf(kind, buildIdOfRevision(SSE_SDK_REVISION + 1)).ends_with("is for a newer release"));
  }
}

TEST_CASE("transports and protocols need the current revision, and the error says so") {
  for (const auto kind : {sse::Kind::Transport, sse::Kind::Protocol}) {
    CHECK(rejectionOf(kind, SSE_BUILD_ID).empty());
    CHECK(rejectionOf(kind, buildIdOfRevision(SSE_SDK_REVISION - 1)) ==
          std::string("rebuild the plugin with this node's SDK, because ") + sse::kindName(kind) +
              " plugins work only with the SDK revision of their node");
  }
}

TEST_CASE("another toolchain and a malformed build id are rejected") {
  CHECK(rejectionOf(sse::Kind::Auth, SSE_BUILD_ID "-other").find("same compiler") != std::string::npos);
  CHECK(sse::incompatibilityOf(sse::Kind::Auth, nullptr).has_value());
  const auto toolchain = buildIdOfRevision(1).substr(4);
  for (const std::string revision : {"", "sdk", "sdk22x", "sdk+22", "sdk99999999999", "abc22"}) {
    CAPTURE(revision);
    CHECK(rejectionOf(sse::Kind::Auth, revision + toolchain).starts_with("rebuild the plugin"));
  }
}
