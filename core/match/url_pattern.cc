#include "match/url_pattern.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <re2/re2.h>
#include <set>
#include <utility>
#include <vector>

#include "sse/header.h"

namespace sse::match {
namespace {

/// The token types of the URL Pattern standard.
enum class TokenType : std::uint8_t { Open, Close, Regexp, Name, Char, EscapedChar, Modifier, Asterisk, Wrong, End };

struct Token {
  TokenType type = TokenType::End;
  std::size_t begin = 0;       ///< offset in the pattern
  std::string_view text = {};  ///< without delimiters: `id` for `:id`, and `\d+` for `(\d+)`

  [[nodiscard]] bool isText() const { return type == TokenType::Char || type == TokenType::EscapedChar; }
};

bool isNameStart(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return (byte | 0x20U) - 'a' < 26U || c == '_' || c == '$' || byte >= 0x80;
}

bool isNamePart(char c) { return isNameStart(c) || (c >= '0' && c <= '9'); }

/// Returns the size of the `:name` at the start of `text`, or nullopt if no name follows the colon.
std::optional<std::size_t> sizeOfName(std::string_view text) {
  std::size_t end = 1;
  while (end < text.size() && (end == 1 ? isNameStart(text[end]) : isNamePart(text[end]))) ++end;
  return end > 1 ? std::optional(end) : std::nullopt;
}

/// Returns the size of the `(…)` at the start of `text`, or nullopt if it is invalid or contains a capturing group.
std::optional<std::size_t> sizeOfGroup(std::string_view text) {
  if (text.size() < 3 || text[1] == '?') return std::nullopt;
  std::size_t depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (static_cast<unsigned char>(text[i]) >= 0x80) return std::nullopt;
    if (text[i] == '\\') {
      if (++i == text.size()) return std::nullopt;
    } else if (text[i] == ')') {
      if (--depth == 0) return i > 1 ? std::optional(i + 1) : std::nullopt;
    } else if (text[i] == '(') {
      if (++depth > 1 && (i + 1 == text.size() || text[i + 1] != '?')) return std::nullopt;
    }
  }
  return std::nullopt;
}

Token tokenAt(std::string_view pattern, std::size_t begin) {
  const auto rest = pattern.substr(begin);
  const auto one = [&](TokenType type) { return Token{type, begin, rest.substr(0, 1)}; };
  switch (rest.front()) {
    case '*': return one(TokenType::Asterisk);
    case '+':
    case '?': return one(TokenType::Modifier);
    case '{': return one(TokenType::Open);
    case '}': return one(TokenType::Close);
    case '\\': return rest.size() > 1 ? Token{TokenType::EscapedChar, begin, rest.substr(1, 1)} : one(TokenType::Wrong);
    case ':':
      if (const auto size = sizeOfName(rest)) return {TokenType::Name, begin, rest.substr(1, *size - 1)};
      return one(TokenType::Wrong);
    case '(':
      if (const auto size = sizeOfGroup(rest)) return {TokenType::Regexp, begin, rest.substr(1, *size - 2)};
      return one(TokenType::Wrong);
    default: return one(TokenType::Char);
  }
}

std::size_t sizeOf(const Token& token) {
  const std::size_t marks = token.type == TokenType::Regexp                                         ? 2
                            : token.type == TokenType::Name || token.type == TokenType::EscapedChar ? 1
                                                                                                    : 0;
  return token.text.size() + marks;
}

/// Like `tokenize`, but invalid syntax produces tokens of type Wrong. Used for a whole URL, in which `:` is also a
/// separator. [any]
std::vector<Token> tokenizeUrl(std::string_view pattern) {
  std::vector<Token> tokens;
  for (std::size_t begin = 0; begin < pattern.size(); begin += sizeOf(tokens.back())) {
    tokens.push_back(tokenAt(pattern, begin));
  }
  tokens.push_back({TokenType::End, pattern.size()});
  return tokens;
}

/// Returns the tokens, which point into `pattern`, followed by End. Returns Code::InvalidArgument for a malformed name,
/// group or escape. [any]
Result<std::vector<Token>> tokenize(std::string_view pattern) {
  auto tokens = tokenizeUrl(pattern);
  for (const auto& token : tokens) {
    if (token.type != TokenType::Wrong) continue;
    const std::string expected = token.text == ":"   ? "a name after the colon, such as :id"
                                 : token.text == "(" ? "a regular expression such as (\\d+)"
                                                     : "a character after \\";
    return invalid("expected " + expected + ", got \"" + std::string(pattern.substr(token.begin)) + "\"");
  }
  return tokens;
}

/// One element of a pattern: a variable with its literal prefix and suffix, or only literal text. It may be optional or
/// repeated.
struct Piece {
  std::string before = {};      ///< literal prefix
  std::string expression = {};  ///< empty if the element consists only of `before`
  std::string behind = {};
  std::string modifier = {};  ///< "?", "+", "*" or empty
};

std::string asLiteral(const std::string& text) { return re2::RE2::QuoteMeta(text); }

/// Generates the regular expression as the standard does, but without capturing groups.
std::string expressionOf(const Piece& piece) {
  const auto& [before, expression, behind, modifier] = piece;
  if (expression.empty()) return modifier.empty() ? asLiteral(before) : "(?:" + asLiteral(before) + ")" + modifier;
  const auto start = asLiteral(before);
  const auto end = asLiteral(behind);
  auto once = start + "(?:" + expression + ")" + end;
  if (modifier.empty()) return once;
  if (modifier == "?") return "(?:" + once + ")?";
  // Repetitions are separated by the suffix followed by the prefix.
  const auto repeated = start + "(?:" + expression + ")(?:" + end + start + "(?:" + expression + "))*" + end;
  return modifier == "+" ? repeated : "(?:" + repeated + ")?";
}

/// Reads the tokens from left to right, as the standard's parser of pattern strings does.
class Parser {
 public:
  Parser(std::vector<Token> tokens, const Component::Config& config) : tokens_(std::move(tokens)), config_(config) {}

  Result<std::vector<Piece>> read() {
    while (!problem_ && !has(TokenType::End)) readNext();
    endText();
    if (problem_) return *problem_;
    return std::move(pieces_);
  }

 private:
  [[nodiscard]] bool has(TokenType type) const { return tokens_[next_].type == type; }
  [[nodiscard]] bool hasVariable() const {
    return has(TokenType::Name) || has(TokenType::Regexp) || has(TokenType::Asterisk);
  }
  /// Never advances past the End token, to which the parser skips after an error.
  const Token& take() { return has(TokenType::End) ? tokens_[next_] : tokens_[next_++]; }

  void readNext() {
    if (has(TokenType::EscapedChar) || (has(TokenType::Char) && !hasVariableAfterNext())) {
      text_ += take().text;
    } else if (has(TokenType::Char) || hasVariable()) {
      std::string before(has(TokenType::Char) ? take().text : std::string_view());
      if (before != std::string_view(&config_.prefix, 1)) text_ += std::exchange(before, {});
      endText();
      auto expression = takeVariable();
      add({std::move(before), std::move(expression), {}, takeModifier()});
    } else if (has(TokenType::Open)) {
      readGroup();
    } else {
      refuse("a character or {…}");
    }
  }

  [[nodiscard]] bool hasVariableAfterNext() const {
    const auto type = tokens_[next_ + 1].type;
    return type == TokenType::Name || type == TokenType::Regexp || type == TokenType::Asterisk;
  }

  /// Parses a group in braces and its modifier, such as `{/page-:number.html}?`.
  void readGroup() {
    take();
    auto before = takeText();
    std::string expression;
    if (hasVariable()) expression = takeVariable();
    auto behind = expression.empty() ? std::string() : takeText();
    if (!has(TokenType::Close)) return refuse("a closing } after at most one variable");
    take();
    auto modifier = takeModifier();
    if (expression.empty() && modifier.empty()) {
      text_ += before;
      return;
    }
    endText();
    add({std::move(before), std::move(expression), std::move(behind), std::move(modifier)});
  }

  std::string takeText() {
    std::string text;
    while (tokens_[next_].isText()) text += take().text;
    return text;
  }

  std::string takeVariable() {
    if (has(TokenType::Name)) {
      const auto name = take().text;
      if (!names_.insert(name).second) refuse("unique variable names, got :" + std::string(name) + " twice");
      if (!has(TokenType::Regexp)) {
        return config_.delimiter == 0 ? "(?s:.)+" : std::string("[^") + '\\' + config_.delimiter + "]+";
      }
    }
    return has(TokenType::Asterisk) ? (take(), ".*") : std::string(take().text);
  }

  std::string takeModifier() {
    if (!has(TokenType::Modifier) && !has(TokenType::Asterisk)) return {};
    return std::string(take().text);
  }

  /// Adds the pending literal text as a Piece.
  void endText() {
    if (!text_.empty()) add({.before = std::exchange(text_, {})});
  }

  void add(Piece piece) {
    for (auto* text : {&piece.before, &piece.behind}) {
      if (text->empty()) continue;
      auto encoded = config_.encode(*text);
      if (!encoded) return refuse("characters that are valid in this part of a URL, got \"" + *text + "\"");
      *text = *std::move(encoded);
    }
    if (!piece.before.empty() || !piece.expression.empty()) pieces_.push_back(std::move(piece));
  }

  void refuse(const std::string& expected) {
    if (!problem_) problem_ = invalid("expected " + expected);
    next_ = tokens_.size() - 1;
  }

  const std::vector<Token> tokens_;
  const Component::Config& config_;
  std::size_t next_ = 0;
  std::string text_;  ///< literal text that is not yet in `pieces_`
  std::vector<Piece> pieces_;
  std::set<std::string_view> names_;
  std::optional<Error> problem_;
};

}  // namespace

Result<Component> Component::compile(std::string_view pattern, const Config& config) {
  auto tokens = tokenize(pattern);
  if (!tokens) return tokens.error();
  const auto pieces = Parser(*std::move(tokens), config).read();
  if (!pieces) return pieces.error();
  Component component;
  std::string expression;
  for (const auto& piece : *pieces) expression += expressionOf(piece);
  const bool fixed = pieces->empty() || (pieces->size() == 1 && expression == asLiteral(pieces->front().before));
  if (fixed) {
    component.fixed_ = pieces->empty() ? "" : pieces->front().before;
    return component;
  }
  auto compiled = Expression::compile(expression);
  if (!compiled) return compiled.error();
  component.expression_ = *std::move(compiled);
  for (const auto& piece : *pieces) {
    if (expressionOf(piece) == asLiteral(piece.before)) component.needed_.push_back(piece.before);
  }
  return component;
}

/// Checks the literal substrings before the regular expression. They usually differ between subscribers' patterns, so
/// they rule out most patterns, and a substring search is cheap however complex the expression is.
bool Component::matches(std::string_view text) const {
  if (!expression_) return text == fixed_;
  const auto is_there = [text](const std::string& each) { return text.find(each) != std::string_view::npos; };
  return std::ranges::all_of(needed_, is_there) && expression_->matches(text);
}

namespace {

/// Names of the URL parts, for error messages.
constexpr const char* kNames[] = {"protocol", "user", "password", "host", "port", "path", "search", "hash"};

std::optional<std::string>& at(UrlPattern::Parts& parts, Part part) { return parts[static_cast<std::size_t>(part)]; }

/// Compiles the pattern for one part of a URL. An empty `protocol` stands for any protocol that the URL standard calls
/// special, such as https; see `isSpecial` in url.h.
Result<Component> compile(Part part, std::string_view pattern, const std::string& protocol) {
  Component::Config config;
  if (part == Part::Hostname) config.delimiter = '.';
  if (part == Part::Pathname && (protocol.empty() || isSpecial(protocol))) config.delimiter = config.prefix = '/';
  const bool is_v6 =
      part == Part::Hostname && (pattern.starts_with('[') || pattern.starts_with("{[") || pattern.starts_with("\\["));
  config.encode = [part, protocol, is_v6](std::string_view text) -> std::optional<std::string> {
    if (!is_v6) return canonical(part, text, part == Part::Port ? "" : protocol);
    const bool good = text.find_first_not_of("0123456789abcdefABCDEF[]:") == std::string_view::npos;
    return good ? std::optional(lowered(text)) : std::nullopt;
  };
  return Component::compile(pattern, config);
}

/// Returns true if the protocol pattern matches at least one of the URL standard's special protocols.
bool fitsSpecial(const Component& protocol) {
  constexpr const char* kSpecial[] = {"http", "https", "ws", "wss", "ftp", "file"};
  return std::ranges::any_of(kSpecial, [&protocol](const char* each) { return protocol.matches(each); });
}

/// Splits the pattern for a whole URL into its parts, like the standard's constructor string parser. Delimiters inside
/// `{…}` are ignored.
class Divider {
 public:
  explicit Divider(std::string_view text) : text_(text), tokens_(tokenizeUrl(text)), end_(tokens_.size() - 1) {}

  UrlPattern::Parts divide() {
    const auto colon = find(0, [this](std::size_t i) { return is(i, ":"); });
    if (colon != end_) {
      takeProtocol(colon);
    } else if (is(0, "#")) {
      takeHash(0);
    } else if (isSearch(0)) {
      takeSearch(0);
    } else {
      takePath(0);
    }
    if (at(parts_, Part::Hostname) && !at(parts_, Part::Port)) at(parts_, Part::Port) = "";
    return std::move(parts_);
  }

 private:
  /// Returns true if the token is the literal `text`, rather than pattern syntax.
  [[nodiscard]] bool is(std::size_t token, std::string_view text) const {
    return tokens_[token].text == text && (tokens_[token].isText() || tokens_[token].type == TokenType::Wrong);
  }

  /// After a variable or a group, `?` is a modifier. Anywhere else, it starts the query.
  [[nodiscard]] bool isSearch(std::size_t token) const {
    if (is(token, "?")) return true;
    if (tokens_[token].type != TokenType::Modifier || tokens_[token].text != "?") return false;
    constexpr TokenType kMayBeOptional[] = {TokenType::Name, TokenType::Regexp, TokenType::Close, TokenType::Asterisk};
    return token == 0 || std::ranges::find(kMayBeOptional, tokens_[token - 1].type) == std::end(kMayBeOptional);
  }
  [[nodiscard]] bool isPathOrBehind(std::size_t token) const {
    return is(token, "/") || isSearch(token) || is(token, "#");
  }

  /// Returns the index of the first token from `begin` on that is outside braces and satisfies `fits`, or the index of
  /// the End token if there is none.
  template <typename Fits>
  [[nodiscard]] std::size_t find(std::size_t begin, Fits fits) const {
    std::size_t depth = 0;
    for (std::size_t i = begin; i < end_; ++i) {
      const auto type = tokens_[i].type;
      if (type == TokenType::Open) ++depth;
      if (depth == 0 && fits(i)) return i;
      if (type == TokenType::Close && depth > 0) --depth;
    }
    return end_;
  }

  void set(Part part, std::size_t begin, std::size_t end) {
    at(parts_, part) = text_.substr(tokens_[begin].begin, tokens_[end].begin - tokens_[begin].begin);
  }

  void takeProtocol(std::size_t colon) {
    set(Part::Protocol, 0, colon);
    const auto protocol = compile(Part::Protocol, *at(parts_, Part::Protocol), "");
    special_ = protocol && fitsSpecial(*protocol);
    auto next = colon + 1;
    const bool slashes = next + 1 < end_ && is(next, "/") && is(next + 1, "/");
    if (slashes) next += 2;
    if (slashes || special_) return takePlace(next);
    at(parts_, Part::Hostname) = "";
    takePath(next);
  }

  /// Splits the authority, `user:password@host:port`, and continues with the parts after it.
  void takePlace(std::size_t begin) {
    const auto sign = find(begin, [this](std::size_t i) { return is(i, "@") || isPathOrBehind(i); });
    if (is(sign, "@")) {
      const auto colon = find(begin, [this](std::size_t i) { return is(i, ":") || is(i, "@"); });
      set(Part::Username, begin, colon);
      if (colon != sign) set(Part::Password, colon + 1, sign);
      begin = sign + 1;
    }
    int brackets = 0;
    auto next = find(begin, [&](std::size_t i) {
      brackets += is(i, "[") ? 1 : is(i, "]") ? -1 : 0;
      return (is(i, ":") && brackets == 0) || isPathOrBehind(i);
    });
    set(Part::Hostname, begin, next);
    if (is(next, ":")) {
      const auto port = next + 1;
      next = find(port, [this](std::size_t i) { return isPathOrBehind(i); });
      set(Part::Port, port, next);
    }
    if (next == end_) return;
    if (is(next, "/")) return takePath(next);
    at(parts_, Part::Pathname) = special_ ? "/" : "";
    takeBehindPath(next);
  }

  void takePath(std::size_t begin) {
    const auto end = find(begin, [this](std::size_t i) { return isSearch(i) || is(i, "#"); });
    set(Part::Pathname, begin, end);
    if (end != end_) takeBehindPath(end);
  }

  void takeBehindPath(std::size_t sign) {
    if (isSearch(sign)) return takeSearch(sign);
    at(parts_, Part::Search) = "";
    takeHash(sign);
  }

  void takeSearch(std::size_t sign) {
    const auto hash = find(sign + 1, [this](std::size_t i) { return is(i, "#"); });
    set(Part::Search, sign + 1, hash);
    if (hash != end_) takeHash(hash);
  }

  void takeHash(std::size_t sign) { set(Part::Hash, sign + 1, end_); }

  const std::string_view text_;
  const std::vector<Token> tokens_;
  const std::size_t end_;  ///< index of the End token
  UrlPattern::Parts parts_;
  bool special_ = false;
};

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (std::string_view("+*?:{}()\\").find(c) != std::string_view::npos) out += '\\';
    out += c;
  }
  return out;
}

/// Resolves a relative path, and copies from `base` the parts that precede the first one that the pattern specifies.
void inherit(UrlPattern::Parts& parts, const Url& base) {
  auto& path = at(parts, Part::Pathname);
  const bool absolute = path && (path->starts_with('/') || path->starts_with("\\/") || path->starts_with("{/"));
  if (path && !absolute && !base.opaque) {
    const auto& folder = base[Part::Pathname];
    path = escaped(folder.substr(0, folder.rfind('/') + 1)) + *path;
  }
  for (const auto part : {Part::Protocol, Part::Hostname, Part::Port, Part::Pathname, Part::Search, Part::Hash}) {
    if (at(parts, part)) return;
    at(parts, part) = escaped(base[part]);
  }
}

void strip(std::optional<std::string>& text, char sign, bool at_end) {
  if (!text || text->empty() || (at_end ? text->back() : text->front()) != sign) return;
  text->erase(at_end ? text->size() - 1 : 0, 1);
}

}  // namespace

Result<UrlPattern> UrlPattern::parse(std::string_view text, const Url* base) {
  auto parts = Divider(text).divide();
  const bool whole = at(parts, Part::Protocol).has_value();
  if (base == nullptr && !whole) return invalid("expected an absolute URL, such as https://example.com/:id");
  return of(std::move(parts), whole ? nullptr : base);
}

Result<UrlPattern> UrlPattern::of(Parts parts, const Url* base) {
  if (base != nullptr) inherit(parts, *base);
  strip(at(parts, Part::Protocol), ':', true);
  strip(at(parts, Part::Search), '?', false);
  strip(at(parts, Part::Hash), '#', false);
  const auto protocol = at(parts, Part::Protocol).value_or("");
  auto& port = at(parts, Part::Port);
  if (port && !port->empty() && *port == usualPort(protocol)) port = "";
  UrlPattern pattern;
  std::string kind;  // the protocol whose rules canonicalize the other parts; empty for any special protocol
  for (std::size_t i = 0; i < kParts; ++i) {
    if (!parts[i] || *parts[i] == "*") continue;
    const auto part = static_cast<Part>(i);
    auto component = compile(part, *parts[i], kind);
    if (!component) return Error{component.error().code, kNames[i] + (": " + component.error().text)};
    if (part == Part::Protocol) kind = fitsSpecial(*component) && !isSpecial(protocol) ? "" : protocol;
    pattern.components_[i] = *std::move(component);
  }
  return pattern;
}

bool UrlPattern::matches(const Url& url) const {
  for (std::size_t i = 0; i < kParts; ++i) {
    if (components_[i] && !components_[i]->matches(url.parts[i])) return false;
  }
  return true;
}

std::string beginningOf(std::string_view pattern) {
  const auto tokens = tokenizeUrl(pattern);
  std::string text;
  std::size_t i = 0;
  const auto is_text = [&] {
    const auto& token = tokens[i];
    return token.isText() || token.type == TokenType::Wrong || (token.type == TokenType::Modifier && token.text == "?");
  };
  for (; is_text(); ++i) text += tokens[i].text;
  if (tokens[i].type == TokenType::Name && tokens[i + 1].type == TokenType::Regexp) ++i;
  const bool optional = tokens[i].type != TokenType::End && tokens[i].type != TokenType::Open &&
                        (tokens[i + 1].text == "?" || tokens[i + 1].type == TokenType::Asterisk);
  if (optional && text.ends_with('/')) text.pop_back();
  const auto host = text.find("://");
  if (host == std::string::npos) return text;
  const auto path = std::min(text.find('/', host + 3), text.size());
  return lowered(std::string_view(text).substr(0, path)) + text.substr(path);
}

}  // namespace sse::match
