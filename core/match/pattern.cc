#include "match/pattern.h"

#include <algorithm>
#include <array>
#include <re2/re2.h>

#include "match/expression.h"
#include "match/url.h"
#include "match/url_pattern.h"
#include "sse/presence.h"

namespace sse::match {
namespace {

/// How a URI Template operator expands its variables (RFC 6570, appendix A).
struct Operator {
  std::string_view sign;
  const char* first;
  const char* between;
  bool named = false;     ///< each value is preceded by `name=`
  bool reserved = false;  ///< reserved characters such as `/` are not encoded
};

constexpr std::array<Operator, 8> kOperators = {{{"", "", ","},
                                                 {"+", "", ",", false, true},
                                                 {"#", "#", ",", false, true},
                                                 {".", "\\.", "\\."},
                                                 {"/", "/", "/"},
                                                 {";", ";", ";", true},
                                                 {"?", "\\?", "&", true},
                                                 {"&", "&", "&", true}}};

/// Matches one template expression, capturing its operator and its variables, such as `id`, `path:3` or `list*`.
const re2::RE2& syntax() {
  static const std::string letter = "(?:[A-Za-z0-9_]|%[0-9A-Fa-f]{2})";
  static const std::string variable = letter + "(?:\\.?" + letter + ")*(?:\\*|:[1-9][0-9]{0,3})?";
  static const re2::RE2 compiled("\\{([+#./;?&]?)(" + variable + "(?:," + variable + ")*)\\}");
  return compiled;
}

std::string expressionOf(std::string_view sign, std::string_view variables) {
  const auto& shape = *std::ranges::find(kOperators, sign, &Operator::sign);
  const bool exploded = variables.find('*') != std::string_view::npos;
  std::string value = "(?:[-.\\w~,";
  if (shape.named || exploded) value += '=';
  if (shape.reserved) value += "!#$&'()*+/:;=?@\\[\\]";
  value += "]|%[0-9A-Fa-f]{2})*";
  const auto further = std::ranges::count(variables, ',');
  return std::string("(?:") + shape.first + value + "(?:" + shape.between + value + ")" +
         (exploded ? "*" : "{0," + std::to_string(further) + "}") + ")?";
}

/// Compiles an expression that matches every expansion of an RFC 6570 URI Template. For example, `/users/7/{?topic}`
/// matches `/users/7/?topic=%2Fbooks%2F1` and `/users/7/`. Values may be lists or objects, so `{id}` also matches
/// `1,2`. Returns Code::InvalidArgument if `text` is not a valid template. [any]
Result<Expression> compileTemplate(std::string_view text) {
  std::string expression;
  re2::StringPiece rest(text.data(), text.size());
  while (!rest.empty()) {
    const auto fixed = rest.substr(0, rest.find('{'));
    expression += re2::RE2::QuoteMeta(fixed);
    rest.remove_prefix(fixed.size());
    re2::StringPiece sign;
    re2::StringPiece variables;
    const bool good = rest.empty() || re2::RE2::Consume(&rest, syntax(), &sign, &variables);
    if (!good || fixed.find('}') != re2::StringPiece::npos) {
      return Error{Code::InvalidArgument,
                   "\"" + std::string(text) + "\": expected URI template expressions such as {id} or {?topic}"};
    }
    if (!variables.empty())
      expression += expressionOf({sign.data(), sign.size()}, {variables.data(), variables.size()});
  }
  return Expression::compile(expression);
}

/// The base URL for relative channel names and patterns.
const Url& base() {
  static const Url url = *parseUrl("https://localhost/");
  return url;
}

/// Caches the last result, because a new channel is matched against many patterns in turn, and parsing its name takes
/// far longer than a match.
const std::optional<Url>& urlOfChannel(std::string_view channel) {
  thread_local std::optional<std::string> last_channel;
  thread_local std::optional<Url> last_url;
  if (last_channel != channel) {
    last_url = parseUrl(channel, &base());
    last_channel = channel;
  }
  return last_url;
}

}  // namespace

Result<Pattern> Pattern::url(std::string_view text) {
  const auto name = ChannelPattern::urlPatternName(text);
  if (!name) return name.error();
  auto pattern = UrlPattern::parse(text, &base());
  if (!pattern) return Error{pattern.error().code, "\"" + std::string(text) + "\": " + pattern.error().text};
  return Pattern(*name, beginningOf(text), [pattern = *std::move(pattern)](std::string_view channel) {
    const auto& url = urlOfChannel(channel);
    return url && pattern.matches(*url);
  });
}

Result<Pattern> Pattern::uriTemplate(std::string_view text) {
  // Most templates have only simple variables such as {id}, which need no regular expression.
  const auto simple = ChannelPattern::uriTemplate(text);
  if (simple) return Pattern(*simple);
  if (simple.error().code != Code::Unsupported) return simple.error();
  auto compiled = compileTemplate(text);
  if (!compiled) return compiled.error();
  return Pattern(*ChannelPattern::uriTemplateName(text), std::string(text.substr(0, text.find('{'))),
                 [compiled = *std::move(compiled)](std::string_view channel) { return compiled.matches(channel); });
}

Result<Pattern> Pattern::read(std::string_view name) {
  if (const auto text = ChannelPattern::urlPatternOf(name)) return url(*text);
  if (const auto text = ChannelPattern::uriTemplateOf(name)) return uriTemplate(*text);
  const auto pattern = ChannelPattern::read(name);
  if (!pattern) return pattern.error();
  return Pattern(*pattern);
}

bool Pattern::matches(std::string_view channel) const {
  return channel.starts_with(beginning_) && !isPresenceChannel(channel) && fits_(channel);
}

}  // namespace sse::match
