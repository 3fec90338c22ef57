#include "filter/schema/regex_automaton.h"

#include <algorithm>
#include <bitset>
#include <cctype>
#include <map>
#include <re2/re2.h>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "filter/schema/strict_json.h"

namespace sse::schema {

struct RegexAutomaton::Program {
  struct CharacterSet {
    std::unique_ptr<const RE2> regex;
    std::bitset<128> ascii;  ///< the results of `regex` for ASCII
    /// All members sort between these two, which rules out most characters without running `regex`.
    std::string lowest;
    std::string highest;
  };
  struct State {
    /// Alternatives continues at both `next` and `other`. Sequence and Repetition need no states of their own.
    RegexNode::Kind kind = RegexNode::Kind::Sequence;
    bool negated = false;
    std::size_t next = 0;
    std::size_t other = 0;  ///< for a lookaround, the index of its pass
    const CharacterSet* characters = nullptr;
  };
  struct Pass {
    std::size_t first_state = 0;
    bool backward = false;
  };
  static constexpr std::size_t kAccept = 0;  ///< the state in which all passes end

  std::map<std::string, CharacterSet> sets;
  std::vector<State> states;
  std::vector<Pass> passes;  ///< each depends only on earlier ones; the last is the whole expression
};

namespace {

using Nfa = RegexAutomaton::Program;

class NfaBuilder {
 public:
  explicit NfaBuilder(Nfa& nfa) : nfa_(nfa) {}

  Result<void> run(const RegexNode& root) {
    add({});  // kAccept
    passFor(root, false);
    if (!error_.empty()) return invalid(error_);
    return {};
  }

 private:
  using Kind = RegexNode::Kind;
  using Sequence = std::span<const RegexNode>;
  static constexpr int kMaxSharedCharacters = 8;
  /// Maximum size of the syntax tree with all counted repetitions expanded.
  static constexpr std::size_t kMaxNodes = 20'000;

  std::size_t add(const Nfa::State& state) {
    nfa_.states.push_back(state);
    return nfa_.states.size() - 1;
  }

  std::size_t either(std::size_t one, std::size_t other) {
    return add({.kind = Kind::Alternatives, .next = one, .other = other});
  }

  std::size_t passFor(const RegexNode& node, bool backward) {
    if (!passes_.contains(&node)) {
      const auto first_state = build(node, Nfa::kAccept, backward);
      passes_[&node] = nfa_.passes.size();
      nfa_.passes.push_back({first_state, backward});
    }
    return passes_[&node];
  }

  /// Returns a state that matches `node` and then continues at `next`.
  std::size_t build(const RegexNode& node, std::size_t next, bool backward) {
    if (++nodes_ > kMaxNodes)
      error_ = ": the regular expression is too large; use minLength and maxLength instead of counted repetition";
    if (!error_.empty()) return next;
    const auto& children = node.children;
    switch (node.kind) {
      case Kind::Sequence: return buildSequence(children, next, backward);
      case Kind::Alternatives: {
        std::vector<Sequence> branches;
        branches.reserve(children.size());
        for (const auto& child : children) branches.emplace_back(child.children);
        nodes_ += branches.size();
        return buildAlternatives(branches, next, backward, 0);
      }
      case Kind::Repetition: return buildRepetition(node, next, backward);
      case Kind::Character: return add({.kind = node.kind, .next = next, .characters = &setFor(node.characters)});
      case Kind::Lookahead:
      case Kind::Lookbehind:
        return add({node.kind, node.negated, next, passFor(children[0], node.kind == Kind::Lookahead)});
      default: return add({node.kind, node.negated, next});
    }
  }

  std::size_t buildSequence(Sequence nodes, std::size_t next, bool backward) {
    for (std::size_t i = 0; i < nodes.size(); ++i)
      next = build(nodes[backward ? i : nodes.size() - 1 - i], next, backward);
    return next;
  }

  /// Branches that start with the same characters share their states, as in a trie. Otherwise a list of forbidden words
  /// would activate a state for each word at each position, and ordinary text would exceed the step limit.
  std::size_t buildAlternatives(const std::vector<Sequence>& branches, std::size_t next, bool backward, int shared) {
    std::vector<std::size_t> starts;
    std::map<std::string, std::vector<Sequence>> remainders;  // by the first character
    for (const auto branch : branches) {
      const auto head = backward ? branch.size() - 1 : 0;
      if (branch.empty() || branch[head].kind != Kind::Character || shared == kMaxSharedCharacters) {
        starts.push_back(buildSequence(branch, next, backward));
      } else {
        remainders[branch[head].characters].push_back(branch.subspan(backward ? 0 : 1, branch.size() - 1));
      }
    }
    for (const auto& [characters, rest] : remainders) {
      const auto after = buildAlternatives(rest, next, backward, shared + 1);
      starts.push_back(build({.kind = Kind::Character, .characters = characters}, after, backward));
    }
    auto first = starts[0];
    for (std::size_t i = 1; i < starts.size(); ++i) first = either(first, starts[i]);
    return first;
  }

  std::size_t buildRepetition(const RegexNode& node, std::size_t next, bool backward) {
    const auto& body = node.children[0];
    auto first = next;
    if (node.max) {
      for (auto i = node.min; i < *node.max && error_.empty(); ++i) first = either(next, build(body, first, backward));
    } else {
      first = either(next, next);
      const auto loop = build(body, first, backward);
      nfa_.states[first].other = loop;
    }
    for (std::size_t i = 0; i < node.min && error_.empty(); ++i) first = build(body, first, backward);
    return first;
  }

  const Nfa::CharacterSet& setFor(const std::string& expression) {
    auto& set = nfa_.sets[expression];
    if (set.regex) return set;
    set.regex = std::make_unique<const RE2>(expression, RE2::Quiet);
    if (!set.regex->ok()) error_ = ": expected a regular expression, got " + abbreviated(set.regex->error());
    for (std::size_t code = 0; code < set.ascii.size(); ++code)
      set.ascii[code] = RE2::FullMatch(std::string(1, static_cast<char>(code)), *set.regex);
    constexpr int kMaxCharacterBytes = 4;
    if (!set.regex->PossibleMatchRange(&set.lowest, &set.highest, kMaxCharacterBytes)) set.highest = "\xFF";
    return set;
  }

  Nfa& nfa_;
  std::map<const RegexNode*, std::size_t> passes_;  ///< lets the copies of a repeated lookaround share one pass
  std::size_t nodes_ = 0;
  std::string error_;
};

/// The state of one call to `matches`. Positions are byte offsets between characters.
class NfaSearch {
 public:
  NfaSearch(const Nfa& nfa, std::string_view utf8, StepBudget& budget)
      : nfa_(nfa), text_(utf8), budget_(budget), is_active_(nfa.states.size()) {}

  bool run() {
    budget_.spend(nfa_.passes.size());
    for (const auto& pass : nfa_.passes) accepted_.push_back(scan(pass));
    const auto& ends = accepted_.back();
    return std::find(ends.begin(), ends.end(), true) != ends.end();
  }

 private:
  using Kind = RegexNode::Kind;
  static constexpr std::size_t kStatesPerStep = 8;

  /// Starts the pass at every position at once, and returns the positions where it accepts. The last pass stops at the
  /// first of them.
  std::vector<bool> scan(const Nfa::Pass& pass) {
    std::vector<bool> accepted(text_.size() + 1);
    std::size_t position = pass.backward ? text_.size() : 0;
    while (true) {
      pending_.push_back(pass.first_state);
      activatePending(position);
      accepted[position] = is_active_[Nfa::kAccept];
      if (accepted[position] && &pass == &nfa_.passes.back()) return accepted;
      if (position == (pass.backward ? 0 : text_.size())) return accepted;
      const auto character = pass.backward ? characterBefore(position) : characterAt(position);
      position = pass.backward ? position - character.size() : position + character.size();
      for (const auto index : active_) {
        const auto& state = nfa_.states[index];
        if (state.characters != nullptr && contains(*state.characters, character)) pending_.push_back(state.next);
      }
    }
  }

  /// Replaces the active states with the pending ones, and all that follow them without consuming a character.
  void activatePending(std::size_t position) {
    for (const auto index : active_) is_active_[index] = false;
    active_.clear();
    while (!pending_.empty()) {
      const auto index = pending_.back();
      pending_.pop_back();
      if (is_active_[index]) continue;
      if (++activations_ % kStatesPerStep == 0) budget_.spend(1);
      is_active_[index] = true;
      active_.push_back(index);
      const auto& state = nfa_.states[index];
      if (state.kind == Kind::Alternatives) pending_.push_back(state.other);
      if (holds(state, position) != state.negated) pending_.push_back(state.next);
    }
  }

  [[nodiscard]] bool holds(const Nfa::State& state, std::size_t position) const {
    switch (state.kind) {
      case Kind::Alternatives: return true;
      case Kind::Start: return position == 0;
      case Kind::End: return position == text_.size();
      case Kind::WordBoundary: return (position > 0 && isWordAt(position - 1)) != isWordAt(position);
      case Kind::Lookahead:
      case Kind::Lookbehind: return accepted_[state.other][position];
      default: return false;
    }
  }

  bool contains(const Nfa::CharacterSet& set, std::string_view character) {
    const auto first_byte = static_cast<unsigned char>(character[0]);
    if (first_byte < set.ascii.size()) return set.ascii[first_byte];
    if (character < set.lowest || character > set.highest) return false;
    budget_.spend(1);
    return RE2::FullMatch({character.data(), character.size()}, *set.regex);
  }

  [[nodiscard]] bool isWordAt(std::size_t position) const {
    if (position == text_.size()) return false;
    return text_[position] == '_' || std::isalnum(static_cast<unsigned char>(text_[position])) != 0;
  }

  [[nodiscard]] std::string_view characterAt(std::size_t position) const {
    auto rest = text_.substr(position);
    return takeCharacter(rest);
  }

  [[nodiscard]] std::string_view characterBefore(std::size_t position) const {
    auto start = position - 1;
    while (start > 0 && (static_cast<unsigned char>(text_[start]) & 0xC0U) == 0x80U) --start;
    return text_.substr(start, position - start);
  }

  const Nfa& nfa_;
  std::string_view text_;
  StepBudget& budget_;
  std::vector<bool> is_active_;
  std::vector<std::size_t> active_;
  std::vector<std::size_t> pending_;
  std::vector<std::vector<bool>> accepted_;  ///< the result of each finished pass
  std::size_t activations_ = 0;
};

}  // namespace

RegexAutomaton::RegexAutomaton(std::shared_ptr<const Program> program) : program_(std::move(program)) {}

Result<RegexAutomaton> RegexAutomaton::create(const RegexNode& root) {
  auto program = std::make_shared<Program>();
  if (const auto built = NfaBuilder(*program).run(root); !built) return built.error();
  return RegexAutomaton(std::move(program));
}

bool RegexAutomaton::matches(std::string_view utf8, StepBudget& budget) const {
  return NfaSearch(*program_, utf8, budget).run();
}

}  // namespace sse::schema
