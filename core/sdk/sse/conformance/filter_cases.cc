#include "sse/conformance/filter_cases.h"

#include <array>
#include <cstddef>

#include "sse/conformance/report.h"
#include "sse/conformance/text.h"
#include "sse/values.h"

namespace sse::conformance {
namespace {

using EventType = FilterEvent::Type;

constexpr std::array kEventTypeNames{"Event",       "RunEvent", "RunText",    "RunEnding",
                                     "StreamBytes", "Removal",  "StreamFork", "RunStart"};

std::string repeatText(std::string_view text, std::size_t count) {
  std::string result;
  for (std::size_t i = 0; i < count; ++i) result += text;
  return result;
}

std::vector<std::string> unusualData(const std::string& sample) {
  std::vector<std::string> all{sample,
                               "",
                               " ",
                               "hello",
                               "two\nlines\r\n",
                               std::string("a\0b\x01\x7f", 5),
                               "%s%n{}\\",
                               "null",
                               "true",
                               "-1e999",
                               "\"text\"",
                               "[]",
                               "{}",
                               "{\"a\":",
                               R"({"a":1,"a":2})",
                               R"({"a":"\ud800"})",
                               R"({"":null,"user":[],"text":7})",
                               "\xEF\xBB\xBF{}",
                               repeatText("[", 20'000) + repeatText("]", 20'000),
                               repeatText("{\"a\":", 10'000) + "1" + repeatText("}", 10'000),
                               std::string(64 << 10, 'a')};
  // Each multi-byte text is added twice, shifted by one byte. A filter that truncates at a fixed byte offset then
  // splits a character in at least one of the two.
  for (const char* shift : {"", "a"}) {
    all.push_back(shift + repeatText("\xF0\x9F\x98\x80", 4'000));
    all.push_back(std::string(R"({"text":")") + shift + repeatText("\xC3\xA4", 2'000) + "\"}");
  }
  for (const auto& part : {sample.substr(0, sample.size() / 2), sample.substr(sample.size() / 2), sample + sample}) {
    if (isValidUtf8(part)) all.push_back(part);
  }
  return all;
}

void addEveryType(std::vector<FilterCase>& cases, const FilterCase& base) {
  const auto add = [&](EventType type, const std::string& data, bool may_rewrite) {
    cases.push_back(base);
    cases.back().type = type;
    cases.back().data = data;
    cases.back().may_rewrite = may_rewrite;
  };
  for (const auto& data : unusualData(base.data)) {
    for (const auto type : {EventType::Event, EventType::RunEvent, EventType::RunEnding}) add(type, data, true);
    for (const auto type : {EventType::RunText, EventType::StreamBytes}) add(type, data, false);
  }
  add(EventType::StreamFork, "source", false);
  add(EventType::RunStart, "", false);
  add(EventType::Removal, "", false);
  cases.back().event = kRemovalEvent;
}

void addEveryOrigin(std::vector<FilterCase>& cases, const FilterCase& base) {
  const auto add = [&]() -> FilterCase& { return cases.emplace_back(base); };
  add().channels.clear();
  add().channels.push_back("other");
  add().channels = {"other", base.channels.front()};
  add().channels = {std::string(256, 'c')};
  add().channels = {"\xC3\xA4 *%/{sub}/../"};
  add().client = "client 1";
  add().sets_retry = true;
  add().id = "order-17";
  add().event = "message";
  add().event = repeatText("\xC3\xA4", 128);
  add().identity = "b\"o\\b \xC3\xA4";
  add().identity.clear();
  add().identity.clear();
  cases.back().input = "postgres";
}

}  // namespace

FilterEvent FilterCase::view(std::vector<std::string_view>& channel_views) const {
  channel_views.assign(channels.begin(), channels.end());
  return {type, channel_views, client, id, event, data, identity, input, may_rewrite, sets_retry};
}

std::string FilterCase::describe() const {
  constexpr std::size_t kShown = 40;
  return std::string("Type::") + kEventTypeNames.at(static_cast<std::size_t>(type)) + " with the data " +
         inQuotes(data.substr(0, kShown)) +
         (data.size() > kShown ? " (" + std::to_string(data.size()) + " bytes)" : "") +
         (channels.empty() ? " for all channels" : " in " + inQuotes(channels.front().substr(0, kShown)));
}

FilterCase caseOfSample(const SampleEvent& sample) {
  return {.channels = {sample.channel}, .data = sample.data, .identity = "alice"};
}

std::vector<FilterCase> filterCases(const std::vector<SampleEvent>& samples) {
  std::vector<FilterCase> cases;
  for (const auto& sample : samples.empty() ? std::vector<SampleEvent>{{"news", R"({"text":"hello"})"}} : samples) {
    addEveryType(cases, caseOfSample(sample));
    addEveryOrigin(cases, caseOfSample(sample));
  }
  return cases;
}

}  // namespace sse::conformance
