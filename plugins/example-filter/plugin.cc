#include <algorithm>
#include <array>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/config.h"
#include "sse/sdk.h"

namespace mask {
namespace {

constexpr std::array kOptions = {
    sse::Option{.key = "mask.words",
                .type = sse::OptionType::List,
                .default_text = "secret",
                .help = "words to replace with asterisks in the data of events"},
};

/// Hides words in published events. The words do not change after `configure`, so `check` needs no lock.
class WordFilter final : public sse::Filter {
 public:
  sse::Result<void> configure(sse::Host& /*host*/, std::string_view settings_json) override {
    words_ = sse::Settings(settings_json).list("mask.words");
    if (std::ranges::any_of(words_, [](const std::string& word) { return word.empty(); })) {
      return sse::Error{sse::Code::InvalidArgument, "mask.words: expected words, got an empty string"};
    }
    return {};
  }

  sse::Result<void> start() override { return {}; }

  void stop() override {}

  sse::FilterResult check(const sse::FilterEvent& event) override {
    // A word could be split between two chunks, and would then go unnoticed.
    if (event.type == sse::FilterEvent::Type::RunText) {
      return sse::FilterResult::reject("plain-text runs cannot be checked; send the run as NDJSON");
    }
    auto data = withoutWords(std::string(event.data));
    if (data == event.data) return sse::FilterResult::accept();
    if (!event.may_rewrite) return sse::FilterResult::reject("the data contains a blocked word");
    return sse::FilterResult::rewrite(std::move(data));
  }

 private:
  [[nodiscard]] std::string withoutWords(std::string text) const {
    for (const auto& word : words_) {
      for (auto at = text.find(word); at != std::string::npos; at = text.find(word, at + word.size())) {
        text.replace(at, word.size(), word.size(), '*');
      }
    }
    return text;
  }

  std::vector<std::string> words_;
};

}  // namespace
}  // namespace mask

SSE_DEFINE_PLUGIN(mask::WordFilter, sse::Kind::Filter, "mask", "1.0.0", "hides words in published events",
                  mask::kOptions);
