// Each check for inputs fails on input/lines with a defect, and passes without one.
#include <doctest/doctest.h>
#include <string>
#include <string_view>

#include "conformance/tool.h"

namespace {

const std::string kLines = "loaded/input-lines";

std::string sourceIn(const tool::Scratch& folder) {
  return "--set lines.path=" + folder.path + "/lines --produce 'cat >> " + folder.path + "/lines' ";
}

/// Only the defects that are found by waiting in vain need a short timeout.
void expectInputDefect(const std::string& defect, const std::string& check, std::string_view finding,
                       const std::string& timeout = "30s") {
  const tool::Scratch folder;
  tool::expectFailure(
      kLines, check, finding,
      sourceIn(folder) + "--set lines.defect=" + defect + " --only '" + check + "' --timeout " + timeout);
}

}  // namespace

TEST_SUITE("inputs") {
  TEST_CASE("a correct input passes every check") {
    const tool::Scratch folder;
    tool::expectSuccess(kLines, sourceIn(folder));
  }

  TEST_CASE("the input checks say when they have no events") {
    const tool::Scratch folder;
    const auto options = "--set lines.path=" + folder.path + "/lines --only input: ";
    const auto verdict = tool::runTool(tool::kZoo + kLines + ".so " + options);
    CHECK(verdict.status == 0);
    CHECK(verdict.says("own key: it needs events from the source; pass --produce COMMAND"));
    CHECK(verdict.says("not checked: 8;"));
    const auto* first = "input: events are published in order";
    tool::expectFailure(kLines, first, "found the exit status 3", options + "--produce 'exit 3'");
    tool::expectFailure(kLines, first, "to publish what --produce adds", options + "--produce true --timeout 200ms");
  }

  TEST_CASE("an input that loses or reorders events, or has bad keys, fails") {
    const std::string check = "input: events are published in order";
    expectInputDefect("reverses", check, "expected the events in the order of the source");
    expectInputDefect("skips-lines", check, "expected each event of the source to be published", "3s");
    expectInputDefect("no-key", check, "expected an idempotency key for each event");
    expectInputDefect("one-key", check, "expected a different key for each event");
    expectInputDefect("no-channel", check, "expected events that a node accepts");
  }

  TEST_CASE("an input that retries incorrectly fails") {
    const std::string check = "input: unavailable publishes";
    expectInputDefect("never-retries", check, "expected events to be retried after Code::Unavailable", "3s");
    expectInputDefect("retries-once", check, "also several times", "3s");
    expectInputDefect("key-of-attempt", check, "expected the same key whenever an event is published again");
    expectInputDefect("overtakes", check, "publish no newer event until the failed ones have been retried");
    expectInputDefect("retries-rejected", "input: a rejected event", "retry only Code::Unavailable", "3s");
  }

  TEST_CASE("an input that saves its offset incorrectly fails") {
    const std::string check = "input: an event stays in the source";
    expectInputDefect("saves-early", check, "expected an unconfirmed event to be published again", "3s");
    expectInputDefect("saves-newest", check, "expected an unconfirmed event to be published again", "3s");
    expectInputDefect("key-of-node", check, "expected the same key whenever an event is published again");
    expectInputDefect("never-saves", "input: a restart continues", "expected confirmed events not to be", "3s");
    expectInputDefect("starts-at-end", "input: a restart continues", "expected events that arrive during", "3s");
    expectInputDefect("ignores-cut-off", "input: events stay in the source", "that only a cut-off node had", "3s");
  }

  TEST_CASE("an input that does not take over, or runs after stop, fails") {
    expectInputDefect("only-first-node", "input: two nodes share", "expected the remaining node to continue", "3s");
    expectInputDefect("works-after-stop", "input: confirmations that arrive", "calls of the host from a late `done`");
  }
}
