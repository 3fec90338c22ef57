#include "match/weight.h"

#include <algorithm>
#include <bitset>
#include <map>
#include <re2/re2.h>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace sse::match {
namespace {

constexpr std::size_t kMostSteps = 12'000;  ///< about a millisecond

using ByteSet = std::bitset<256>;
using StateSet = std::vector<std::size_t>;

/// The nondeterministic automaton of an expression, by Thompson's construction. A state with `bytes` reads one of them
/// and leads to the state behind it. One without leads to its `jumps`, which are distances, so parts can be copied.
struct NfaState {
  ByteSet bytes;
  std::vector<std::ptrdiff_t> jumps;
};
using Nfa = std::vector<NfaState>;

void appendTo(Nfa& nfa, const Nfa& part) { nfa.insert(nfa.end(), part.begin(), part.end()); }

class Automaton {
 public:
  explicit Automaton(std::string_view expression) : rest_(expression.data(), expression.size()) {
    // The flag `i` and word boundaries are not modelled, and can hide states.
    static const re2::RE2 inexact(R"(\\[bB]|\(\?[-msU]*i)");
    is_inexact_ = re2::RE2::PartialMatch(rest_, inexact);
  }

  /// What is too large or too odd to parse weighs more than any limit.
  std::size_t weigh() {
    constexpr std::size_t kOfAny = 16;
    nfa_ = parseAlternatives();
    if (steps_ > kMostSteps) return kMostSteps;
    if (hasFewStates()) return 0;
    const auto reading = std::ranges::count_if(nfa_, [](const NfaState& state) { return state.bytes.any(); });
    return kOfAny + static_cast<std::size_t>(reading);
  }

 private:
  /// Whether the subset construction ends within kMostSteps.
  bool hasFewStates() {
    constexpr std::size_t kMostInexactStates = 10;
    const auto bytes = distinctBytes();
    std::vector<StateSet> open{closure({0})};
    std::set<StateSet> known(open.begin(), open.end());
    while (!open.empty() && steps_ <= kMostSteps) {
      const StateSet from = std::move(open.back());
      open.pop_back();
      if (is_inexact_ && from.size() > kMostInexactStates) return false;
      for (const auto byte : bytes) {
        auto next = follow(from, byte);
        if (!next.empty() && known.insert(next).second) open.push_back(std::move(next));
      }
    }
    return steps_ <= kMostSteps;
  }

  Nfa parseAlternatives() {
    Nfa all = parseSequence();
    while (steps_ <= kMostSteps && !rest_.empty() && rest_[0] == '|') {
      rest_.remove_prefix(1);
      const Nfa other = parseSequence();
      all.insert(all.begin(), {{}, {1, std::ssize(all) + 2}});
      all.push_back({{}, {std::ssize(other) + 1}});
      appendTo(all, other);
    }
    return all;
  }

  Nfa parseSequence() {
    Nfa all;
    while (steps_ <= kMostSteps && !rest_.empty() && rest_[0] != '|' && rest_[0] != ')') {
      const Nfa part = parseRepeat(parseAtom());
      steps_ += part.size();
      appendTo(all, part);
    }
    return all;
  }

  Nfa parseAtom() {
    constexpr std::size_t kDeepest = 32;
    static const re2::RE2 group(R"(\((?:\?[-\w<]*[:>]?)?)");
    static const re2::RE2 atom(
        R"((?s)(\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]])*\]|\\[xpP]\{[^}]*\}|\\x..|\\[pP].|\\[0-7]{1,3}|\\?.))",
        re2::RE2::Latin1);
    if (depth_ > kDeepest || rest_.substr(0, 2) == "\\Q") steps_ += kMostSteps + 1;
    if (re2::RE2::Consume(&rest_, group)) {
      ++depth_;
      Nfa inner = parseAlternatives();
      --depth_;
      if (!rest_.empty()) rest_.remove_prefix(1);
      return inner;
    }
    std::string text;
    re2::RE2::Consume(&rest_, atom, &text);
    const ByteSet& bytes = bytesOf(text);
    return bytes.none() ? Nfa() : Nfa{{bytes, {}}};
  }

  Nfa parseRepeat(const Nfa& part) {
    static const re2::RE2 repeat(R"((?:([*+?])|\{(\d{1,4})(,?)(\d{0,4})\})\??)");
    std::string sign;
    std::string low;
    std::string comma;
    std::string high;
    if (!re2::RE2::Consume(&rest_, repeat, &sign, &low, &comma, &high)) return part;
    const int least = low.empty() ? static_cast<int>(sign == "+") : std::stoi(low);
    const bool is_endless = sign == "*" || sign == "+" || (!comma.empty() && high.empty());
    const int optional = high.empty() ? static_cast<int>(is_endless || sign == "?") : std::stoi(high) - least;
    const auto size = std::ssize(part) + 1;
    Nfa all;
    for (int i = 0; i < least && all.size() <= kMostSteps; ++i) appendTo(all, part);
    for (int left = optional; left > 0 && all.size() <= kMostSteps; --left) {
      all.push_back({{}, {1, left * size}});
      appendTo(all, part);
    }
    if (is_endless) all.push_back({{}, {1, -size}});
    return all;
  }

  /// RE2 says what a class or an escape means. An assertion such as `^` has no bytes.
  const ByteSet& bytesOf(const std::string& atom) {
    constexpr std::size_t kStepsOfClass = 200;
    const auto [known, is_new] = atoms_.try_emplace(atom);
    ByteSet& bytes = known->second;
    if (!is_new) return bytes;
    static const re2::RE2 literal(R"([^.^$]|\\\W)", re2::RE2::Latin1);
    if (!is_inexact_ && re2::RE2::FullMatch(atom, literal)) return bytes.set(static_cast<unsigned char>(atom.back()));
    re2::RE2::Options options(re2::RE2::Latin1);
    options.set_log_errors(false);
    const re2::RE2 compiled(is_inexact_ ? atom + "|(?i)" + atom : atom, options);
    for (std::size_t byte = 0; byte < bytes.size(); ++byte) {
      bytes[byte] = re2::RE2::FullMatch(std::string(1, static_cast<char>(byte)), compiled);
    }
    steps_ += kStepsOfClass;
    return bytes;
  }

  /// One of each kind of bytes that no atom tells apart.
  [[nodiscard]] std::vector<std::size_t> distinctBytes() const {
    std::vector<std::size_t> distinct;
    ByteSet done;
    for (std::size_t byte = 0; byte < done.size(); ++byte) {
      if (done[byte]) continue;
      ByteSet alike = ~ByteSet();
      for (const auto& [atom, bytes] : atoms_) alike &= bytes[byte] ? bytes : ~bytes;
      done |= alike;
      distinct.push_back(byte);
    }
    return distinct;
  }

  StateSet follow(const StateSet& from, std::size_t byte) {
    StateSet next;
    for (const auto state : from) {
      if (nfa_[state].bytes[byte]) next.push_back(state + 1);
    }
    return closure(std::move(next));
  }

  /// The states with bytes to which these lead without reading one.
  StateSet closure(StateSet open) {
    std::set<std::size_t> seen;
    while (!open.empty() && steps_ <= kMostSteps) {
      const auto state = open.back();
      open.pop_back();
      ++steps_;
      if (state >= nfa_.size() || !seen.insert(state).second) continue;
      for (const auto jump : nfa_[state].jumps) open.push_back(state + static_cast<std::size_t>(jump));
    }
    std::erase_if(seen, [this](std::size_t state) { return nfa_[state].bytes.none(); });
    return {seen.begin(), seen.end()};
  }

  re2::StringPiece rest_;
  bool is_inexact_ = false;
  std::size_t steps_ = 0;
  std::size_t depth_ = 0;
  std::map<std::string, ByteSet> atoms_;
  Nfa nfa_;
};

}  // namespace

std::size_t weightOf(std::string_view expression) { return Automaton(expression).weigh(); }

}  // namespace sse::match
