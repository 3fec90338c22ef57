#include "api/publish/upload.h"

#include <doctest/doctest.h>

TEST_CASE("the content type determines how a body is split") {
  using enum sse::publish::BodyCutter::Kind;
  CHECK(*sse::api::bodyKindOf("Text/Event-Stream; charset=utf-8") == Blocks);
  CHECK(*sse::api::bodyKindOf("application/jsonl") == Lines);
  CHECK(*sse::api::bodyKindOf("text/plain; charset=ISO-8859-1") == Text);
  CHECK(!sse::api::bodyKindOf("text/plain; charset=utf-16"));
  CHECK(!sse::api::bodyKindOf("application/json"));
}
