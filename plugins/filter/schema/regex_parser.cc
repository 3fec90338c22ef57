#include "filter/schema/regex_parser.h"

#include <re2/re2.h>
#include <utility>

#include "filter/schema/strict_json.h"
#include "filter/schema/unicode_properties.h"

namespace sse::schema {
namespace {

/// A recursive descent parser. An error discards the remaining input, which ends all loops.
class RegexParser {
 public:
  explicit RegexParser(std::string_view pattern) : rest_(pattern) {}

  Result<RegexNode> run() {
    auto root = alternatives();
    if (!rest_.empty()) fail("a ) without a (");
    if (!error_.empty()) return invalid(": expected a regular expression, got " + error_);
    return root;
  }

 private:
  using Kind = RegexNode::Kind;
  static constexpr std::size_t kMaxGroupDepth = 64;

  void fail(const std::string& found) {
    if (error_.empty()) error_ = found;
    rest_ = {};
  }

  bool skip(std::string_view prefix) {
    if (!rest_.starts_with(prefix)) return false;
    rest_.remove_prefix(prefix.size());
    return true;
  }

  /// Skips `token` if the input starts with it, and stores its capturing groups.
  template <typename... Captures>
  bool skipToken(const RE2& token, Captures... captures) {
    re2::StringPiece input(rest_.data(), rest_.size());
    if (!RE2::Consume(&input, token, captures...)) return false;
    rest_ = {input.data(), input.size()};
    return true;
  }

  RegexNode alternatives() {
    RegexNode node{.kind = Kind::Alternatives};
    do {
      auto& sequence = node.children.emplace_back();
      while (!rest_.empty() && rest_[0] != '|' && rest_[0] != ')') sequence.children.push_back(quantified(atom()));
    } while (skip("|"));
    return node;
  }

  RegexNode quantified(RegexNode body) {
    RegexNode node{.kind = Kind::Repetition};
    std::size_t max = 0;
    if (skip("+")) {
      node.min = 1;
    } else if (skip("?")) {
      node.max = 1;
    } else if (skipToken(exact_count_, &node.min)) {
      node.max = node.min;
    } else if (skipToken(count_range_, &node.min, &max)) {
      node.max = max;
      if (max < node.min) fail("a repetition whose maximum is below its minimum");
    } else if (!skip("*") && !skipToken(minimum_count_, &node.min)) {
      return body;
    }
    skip("?");  // a lazy quantifier matches the same strings
    node.children.push_back(std::move(body));
    return node;
  }

  RegexNode atom() {
    if (skip("(")) return group();
    if (skip("^") || skip("\\A")) return {.kind = Kind::Start};
    if (skip("$") || skip("\\z") || skip("\\Z")) return {.kind = Kind::End};
    if (skip("\\b")) return {.kind = Kind::WordBoundary};
    if (skip("\\B")) return {.kind = Kind::WordBoundary, .negated = true};
    if (skip(".")) return {.kind = Kind::Character, .characters = "."};
    if (skip("[")) return {.kind = Kind::Character, .characters = characterClass()};
    if (skipToken(quantifier_)) {
      fail("a quantifier with nothing to repeat");
      return {};
    }
    return {.kind = Kind::Character, .characters = "[" + classMember() + "]"};
  }

  RegexNode group() {
    RegexNode node{.negated = rest_.starts_with("?!") || rest_.starts_with("?<!")};
    if (skip("?=") || skip("?!")) {
      node.kind = Kind::Lookahead;
    } else if (skip("?<=") || skip("?<!")) {
      node.kind = Kind::Lookbehind;
    } else if (rest_.starts_with('?') && !skip("?:") && !skipToken(group_name_)) {
      fail("flags or an unsupported group at (" + abbreviated(rest_));
    }
    if (++depth_ > kMaxGroupDepth) fail("more than " + std::to_string(kMaxGroupDepth) + " nested groups");
    node.children.push_back(alternatives());
    --depth_;
    if (!skip(")")) fail("a ( without a )");
    return node;
  }

  std::string characterClass() {
    if (skip("]")) return R"([^\s\S])";
    if (skip("^]")) return R"([\s\S])";
    std::string members = skip("^") ? "^" : "";
    while (!rest_.empty() && rest_[0] != ']') {
      // A hyphen next to a set, as in [\w-.], is an ordinary character.
      const bool is_set = startsWithSet(rest_);
      members += classMember();
      const bool is_range = !is_set && rest_.size() > 1 && rest_[1] != ']' && !startsWithSet(rest_.substr(1));
      if (is_range && skip("-")) members += "-" + classMember();
    }
    if (!skip("]")) fail("a [ without a ]");
    return "[" + members + "]";
  }

  static bool startsWithSet(std::string_view input) {
    return input.size() > 1 && input[0] == '\\' &&
           std::string_view("dDsSwWpP").find(input[1]) != std::string_view::npos;
  }

  /// Translates one character or escape sequence to what RE2 expects between square brackets.
  std::string classMember() {
    std::string token;
    std::string name;
    unsigned code = 0;
    unsigned low = 0;
    if (skipToken(surrogate_pair_, RE2::Hex(&code), RE2::Hex(&low)))
      return escapedCodePoint(0x10000U + ((code - 0xD800U) << 10U) + (low - 0xDC00U));
    if (skipToken(code_unit_, RE2::Hex(&code)) || skipToken(code_point_, RE2::Hex(&code)))
      return escapedCodePoint(code);
    if (skipToken(control_, &token)) return escapedCodePoint(static_cast<unsigned>(token[0]) % 32);
    if (skip("\\b")) return escapedCodePoint('\b');
    if (skipToken(property_, &token, &name)) return unicodeProperty(name, token == "P");
    if (skipToken(backreference_)) {
      fail("a backreference, which cannot be matched in linear time; remove it");
      return {};
    }
    if (skipToken(same_in_re2_, &token)) return token;
    if (skip("\\") && rest_.empty()) {
      fail("a backslash at its end");
      return {};
    }
    const auto character = takeCharacter(rest_);
    return character.size() == 1 ? escapedCodePoint(static_cast<unsigned char>(character[0])) : std::string(character);
  }

  const RE2 exact_count_{R"(\{(\d+)\})"};
  const RE2 minimum_count_{R"(\{(\d+),\})"};
  const RE2 count_range_{R"(\{(\d+),(\d+)\})"};
  const RE2 quantifier_{R"([*+?]|\{\d+,?\d*\})"};
  const RE2 group_name_{R"(\?P?<[^>()]+>)"};
  const RE2 surrogate_pair_{R"(\\u([dD][89abAB][[:xdigit:]]{2})\\u([dD][c-fC-F][[:xdigit:]]{2}))"};
  const RE2 code_unit_{R"(\\u([[:xdigit:]]{4}))"};
  const RE2 code_point_{R"(\\[ux]\{([[:xdigit:]]+)\})"};
  const RE2 control_{R"(\\c([A-Za-z]))"};
  const RE2 property_{R"(\\([pP])\{(?:Script=|sc=|General_Category=|gc=)?([\w=]+)\})"};
  const RE2 backreference_{R"(\\[1-9k])"};
  const RE2 same_in_re2_{R"((\\x[[:xdigit:]]{2}|\\[pP][A-Z]|\\0[0-7]{0,2}|\\[A-Za-z]|\[:\^?[a-z]+:\]))"};

  std::string_view rest_;
  std::size_t depth_ = 0;
  std::string error_;
};

}  // namespace

Result<RegexNode> parseRegex(std::string_view pattern) { return RegexParser(pattern).run(); }

std::string_view takeCharacter(std::string_view& utf8) {
  std::size_t size = 1;
  while (size < utf8.size() && (static_cast<unsigned char>(utf8[size]) & 0xC0U) == 0x80U) ++size;
  const auto character = utf8.substr(0, size);
  utf8.remove_prefix(size);
  return character;
}

}  // namespace sse::schema
