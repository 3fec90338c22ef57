#include "input/kafka/jaas.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string_view>

namespace sse::kafka {
namespace {

/// Reads tokens as Kafka does with `java.io.StreamTokenizer`, but allows more characters in unquoted words.
class JaasTokenizer {
 public:
  /// Without `has_java_escapes`, a backslash in a quoted string only makes the next character literal.
  JaasTokenizer(std::string_view text, bool has_java_escapes) : rest_(text), has_java_escapes_(has_java_escapes) {}

  /// Whether the login module's options have ended. The semicolon after them is optional.
  bool atEnd() {
    skipSpaceAndComments();
    return rest_.empty() || rest_.starts_with(';');
  }

  /// Consumes the semicolon after the options, and returns whether the text ends with it, as Java requires.
  bool skipFinalSemicolon() { return skip(';') && atEnd() && rest_.empty(); }

  /// Whether a backslash has preceded a character other than a quote or a backslash.
  [[nodiscard]] bool hasUnusualEscape() const { return has_unusual_escape_; }

  /// Consumes the next token if it is `symbol`.
  bool skip(char symbol) {
    skipSpaceAndComments();
    if (!rest_.starts_with(symbol)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  /// Consumes a word or a quoted string. Returns nothing for any other token.
  std::optional<std::string> text() {
    if (skip('"')) return restOfString('"');
    if (skip('\'')) return restOfString('\'');
    const auto token = rest_.substr(0, rest_.find_first_of(" \t\f\r\n=;\"'"));
    const auto word = token.substr(0, token.find("/*"));
    if (word.empty()) return std::nullopt;
    rest_.remove_prefix(word.size());
    return std::string(word);
  }

 private:
  char take() {
    const char first = rest_.front();
    rest_.remove_prefix(1);
    return first;
  }

  void skipSpaceAndComments() {
    while (!rest_.empty()) {
      if (rest_.starts_with("/*")) {
        rest_.remove_prefix(std::min(rest_.find("*/", 2), rest_.size() - 2) + 2);
      } else if (rest_.starts_with("//")) {
        rest_.remove_prefix(std::min(rest_.find_first_of("\r\n"), rest_.size()));
      } else if (static_cast<unsigned char>(rest_.front()) <= ' ') {
        rest_.remove_prefix(1);
      } else {
        return;
      }
    }
  }

  std::optional<std::string> restOfString(char quote) {
    std::string value;
    while (!rest_.empty()) {
      const char next = take();
      if (next == quote) return value;
      if (next != '\\' || rest_.empty()) {
        value += next;
      } else if (!has_java_escapes_ || rest_[0] == '\\' || rest_[0] == '"' || rest_[0] == '\'') {
        value += take();
      } else {
        has_unusual_escape_ = true;
        value += startsWithOctalDigit() ? octalEscape() : std::string(1, letterEscape());
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] bool startsWithOctalDigit() const { return !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '7'; }

  /// Returns the UTF-8 of a character code up to octal 377.
  std::string octalEscape() {
    const int max_digits = rest_[0] <= '3' ? 3 : 2;
    int code = 0;
    for (int i = 0; i < max_digits && startsWithOctalDigit(); ++i) code = code * 8 + (take() - '0');
    if (code < 0x80) return {static_cast<char>(code)};
    return {static_cast<char>(0xC0 + code / 64), static_cast<char>(0x80 + code % 64)};
  }

  char letterEscape() {
    constexpr std::string_view kLetters = "abfnrtv";
    constexpr std::string_view kControls = "\a\b\f\n\r\t\v";
    const char letter = take();
    const auto index = kLetters.find(letter);
    return index == std::string_view::npos ? letter : kControls[index];
  }

  std::string_view rest_;
  bool has_java_escapes_;
  bool has_unusual_escape_ = false;
};

Result<JaasCredentials> readLoginModule(JaasTokenizer& tokens) {
  const auto login_module = tokens.text().value_or("");
  if (!login_module.ends_with(".PlainLoginModule") && !login_module.ends_with(".ScramLoginModule")) {
    return invalid("sasl.jaas.config: expected PlainLoginModule or ScramLoginModule; other logins are not supported");
  }
  (void)tokens.text();  // a flag such as "required", which has no effect with a single module
  std::map<std::string, std::string> options;
  while (!tokens.atEnd()) {
    const auto name = tokens.text();
    const auto value = name && tokens.skip('=') ? tokens.text() : std::nullopt;
    if (!value) {
      return invalid(R"(sasl.jaas.config: expected "required" and then options such as password="secret"; )"
                     R"(in a quoted value, write a quote as \\" and a backslash as \\\\)");
    }
    options[*name] = *value;
  }
  if (!options.contains("username") || !options.contains("password")) {
    return invalid("sasl.jaas.config: expected the options username and password");
  }
  return JaasCredentials{options["username"], options["password"]};
}

/// A line that was copied from a shell script has quotes around its value.
std::string_view withoutOuterQuotes(std::string_view text) {
  if (!text.starts_with('"') && !text.starts_with('\'')) return text;
  const auto rest = text.substr(1);
  return rest.substr(0, rest.rfind(text.front()));
}

}  // namespace

Result<JaasCredentials> parseJaas(const PropertyEntry& entry) {
  JaasTokenizer java_tokens(entry.value, /*has_java_escapes=*/true);
  auto as_in_java = readLoginModule(java_tokens);
  if (as_in_java && java_tokens.skipFinalSemicolon() && !java_tokens.hasUnusualEscape()) return as_in_java;
  JaasTokenizer raw_tokens(withoutOuterQuotes(entry.raw_value), /*has_java_escapes=*/false);
  if (auto escaped_once = readLoginModule(raw_tokens)) return escaped_once;
  return as_in_java;
}

}  // namespace sse::kafka
