// The two formats in which a ValueReader sends current values: SSE events, and one JSON document.
#include <algorithm>
#include <optional>
#include <utility>

#include "base/json_text.h"
#include "resume/value_id.h"
#include "stream/naming.h"
#include "stream/value_reader.h"

namespace sse::stream {
namespace {

class ValueEvents final : public ValueReader {
 public:
  ValueEvents(channel::CurrentValues& values, const channel::ValueCursor& cursor)
      : ValueReader(values, cursor, {.batch_bytes = 32 << 10, .needs_places = true}) {}

  bool isOver(std::uint64_t /*cursor*/, bool /*current*/) override { return false; }

 private:
  bool beginBatch(std::string& out, const Changes* changes) override {
    if (changes != nullptr && changes->reset) {
      addOwnEvent(out, 0, "reset", "{}");
      before_current_ = 0;
    }
    return true;
  }

  std::string_view beginValue(std::string& out, const channel::Entry& entry, std::uint64_t place) override {
    if (isRemoval(entry)) {
      addOwnEvent(out, place, "removed", channel::removalData(entry.channel()));
      return {};
    }
    appendChannelLine(out, entry.channel());
    addId(out, place);
    return entry.body();
  }

  std::size_t addBody(std::string& out, std::string_view body, std::size_t max_bytes) override {
    const auto part = body.substr(0, max_bytes - std::min(max_bytes, out.size()));
    out += part;
    return part.size();
  }

  void endValue(std::string& out) override {
    out += '\n';
    if (before_current_) ++*before_current_;
  }

  void addCurrent(std::string& out) override {
    if (!before_current_) return;
    cursor_.clean = 0;
    addOwnEvent(out, cursor_.place, "current", R"({"count":)" + std::to_string(*before_current_) + '}');
    before_current_.reset();
  }

  void addOwnEvent(std::string& out, std::uint64_t place, std::string_view name, std::string_view data) const {
    addId(out, place);
    out.append("event: ").append(name).append("\ndata: ").append(data).append("\n\n");
  }

  void addId(std::string& out, std::uint64_t place) const {
    auto there = cursor_;
    there.place = place;
    out.append("id: ").append(resume::valueIdOf(there)).append("\n");
  }

  std::optional<std::size_t> before_current_ = 0;  ///< number of values sent; nullopt once `current` has been sent
};

/// Returns the first `max` bytes of `text`, or up to three fewer so as not to split a UTF-8 character.
std::string_view wholeCharacters(std::string_view text, std::size_t max) {
  if (text.size() <= max) return text;
  for (std::size_t size = max; size + 3 >= max; --size) {
    const bool is_continuation = (static_cast<unsigned char>(text[size]) & 0xC0) == 0x80;
    if (!is_continuation) return text.substr(0, size);
  }
  return text.substr(0, max);
}

void appendJsonWithoutQuotes(std::string& out, std::string_view text) {
  const std::size_t quote = out.size();
  base::appendJsonString(out, text);
  out.pop_back();
  out.erase(quote, 1);
}

class ValueDocument final : public ValueReader {
 public:
  /// Batches are large, so that most responses need only one. Within one batch, no channel appears twice.
  ValueDocument(channel::CurrentValues& values, const channel::ValueCursor& cursor)
      : ValueReader(values, cursor, {.batch_bytes = 256 << 10, .needs_places = false}) {}

  bool isOver(std::uint64_t /*cursor*/, bool /*current*/) override { return isWhole() || state_ == State::Broken; }
  [[nodiscard]] bool isBare() const override { return true; }
  [[nodiscard]] bool isWhole() const override { return state_ == State::Whole; }

 private:
  enum class State : std::uint8_t { New, Begun, AfterValue, Whole, Broken };
  /// The parser's position in a value's SSE text: before the first `data:` line, inside one, or after one.
  enum class Line : std::uint8_t { BeforeData, InData, AfterData };
  /// Number of input bytes to escape in one step. The escaped text can be up to six times as long.
  static constexpr std::size_t kEscapeStep = 2048;

  bool beginBatch(std::string& out, const Changes* changes) override {
    if (changes == nullptr || (changes->reset && state_ != State::New)) state_ = State::Broken;
    if (state_ == State::New) {
      out.append(R"({"reset":)").append(changes->reset ? "true" : "false").append(R"(,"values":{)");
      state_ = State::Begun;
    }
    return state_ != State::Broken;
  }

  std::string_view beginValue(std::string& out, const channel::Entry& entry, std::uint64_t /*place*/) override {
    if (std::exchange(state_, State::AfterValue) == State::AfterValue) out += ',';
    base::appendJsonString(out, entry.channel());
    const bool removed = isRemoval(entry);
    out += removed ? ":null" : ":\"";
    line_ = Line::BeforeData;
    return removed ? std::string_view() : entry.body();
  }

  /// Extracts the content of the `data:` lines, as channel::dataOf does, and appends it with JSON string escaping.
  std::size_t addBody(std::string& out, std::string_view body, std::size_t max_bytes) override {
    std::size_t consumed = 0;
    while (consumed < body.size() && out.size() < max_bytes) {
      const auto rest = body.substr(consumed);
      consumed += line_ == Line::InData ? addData(out, rest) : beginLine(out, rest);
    }
    return consumed;
  }

  std::size_t beginLine(std::string& out, std::string_view rest) {
    constexpr std::string_view kField = "data: ";
    if (!rest.starts_with(kField)) return std::min(rest.find('\n'), rest.size() - 1) + 1;
    if (std::exchange(line_, Line::InData) == Line::AfterData) out += "\\n";
    return kField.size();
  }

  std::size_t addData(std::string& out, std::string_view rest) {
    const auto text = wholeCharacters(rest, kEscapeStep);
    const auto end = text.find('\n');
    appendJsonWithoutQuotes(out, text.substr(0, end));
    if (end == std::string_view::npos) return text.size();
    line_ = Line::AfterData;
    return end + 1;
  }

  void endValue(std::string& out) override { out += '"'; }

  void addCurrent(std::string& out) override {
    cursor_.clean = 0;
    out.append(R"(},"last_event_id":")").append(resume::valueIdOf(cursor_)).append(R"("})");
    state_ = State::Whole;
  }

  State state_ = State::New;
  Line line_ = Line::BeforeData;
};

}  // namespace

std::shared_ptr<ValueReader> valueEvents(channel::CurrentValues& values, const channel::ValueCursor& cursor) {
  return std::make_shared<ValueEvents>(values, cursor);
}

std::shared_ptr<ValueReader> valueDocument(channel::CurrentValues& values, const channel::ValueCursor& cursor) {
  return std::make_shared<ValueDocument>(values, cursor);
}

}  // namespace sse::stream
