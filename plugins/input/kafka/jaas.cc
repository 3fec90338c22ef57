#include "input/kafka/jaas.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>

namespace sse::kafka {
namespace {

/// Reads tokens as Kafka does with `java.io.StreamTokenizer`, but allows more characters in unquoted words.
class JaasTokenizer {
 public:
  explicit JaasTokenizer(std::string_view text) : rest_(text) {}

  /// Whether the login module's options have ended. The semicolon after them is optional.
  bool atEnd() { return skip(';') || rest_.empty(); }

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
      } else if (startsWithOctalDigit()) {
        value += octalEscape();
      } else {
        value += letterEscape();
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
};

}  // namespace

Result<JaasCredentials> parseJaas(std::string_view text) {
  JaasTokenizer tokens(text);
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

}  // namespace sse::kafka
