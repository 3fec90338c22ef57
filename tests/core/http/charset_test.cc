#include "http/charset.h"

#include <doctest/doctest.h>
#include <string>

using namespace sse;
using namespace sse::http;

namespace {

/// The text, or "!" and the kind of error.
std::string converted(std::string_view text, std::string_view charset) {
  auto made = toUtf8(text, charset);
  if (made) return std::move(made).value();
  return made.error().code == Code::Unsupported ? "!unsupported" : "!invalid";
}

}  // namespace

TEST_CASE("text in another charset becomes UTF-8") {
  CHECK(converted("gr\xFCn", "iso-8859-1") == "grün");
  CHECK(converted("5 \x80", "ISO-8859-1") == "5 €");
  CHECK(converted("5 \xA4", "iso-8859-15") == "5 €");
  CHECK(converted("\xEF\xF0\xE8", "windows-1251") == "при");
  CHECK(converted("\x93\xFA\x96\x7B", "Shift_JIS") == "日本");
  CHECK(converted("\x1B$BF|K\\\x1B(B", "ISO-2022-JP") == "日本");
  CHECK(converted(std::string_view("h\0i\0", 4), "UTF-16LE") == "hi");
  CHECK(converted(std::string_view("\0h\0i", 4), "UTF-16BE") == "hi");
  CHECK(converted("`O}Y", "utf-16le") == "你好");
}

TEST_CASE("valid UTF-8 is unchanged even if it is labeled with an 8-bit or unknown charset") {
  for (const auto* charset :
       {"iso-8859-1", "us-ascii", "windows-1252", "Shift_JIS", "GBK", "klingon", "binary", "a//b"}) {
    CAPTURE(charset);
    CHECK(converted("grün ~ \\n €", charset) == "grün ~ \\n €");
    CHECK(converted("a \\ b ~", charset) == "a \\ b ~");
  }
  CHECK(converted("{\"data\":1}", "utf-16") == "{\"data\":1}");
}

TEST_CASE("a byte order mark determines the charset and is removed") {
  CHECK(converted("\xEF\xBB\xBFhi", "") == "hi");
  CHECK(converted("\xEF\xBB\xBFgrün", "iso-8859-1") == "grün");
  CHECK(converted(std::string_view("\xFF\xFEh\0i\0", 6), "") == "hi");
  CHECK(converted(std::string_view("\xFE\xFF\0h\0i", 6), "") == "hi");
  CHECK(converted(std::string_view("\xFF\xFEh\0i\0", 6), "utf-16le") == "hi");
  CHECK(converted(std::string_view("\xFF\xFE\0\0h\0\0\0", 8), "") == "h");
}

TEST_CASE("text is rejected if its charset is unknown or does not match its bytes") {
  CHECK(converted("\xFC", "klingon") == "!unsupported");
  CHECK(converted("\xFC", "latin1//TRANSLIT") == "!unsupported");
  CHECK(converted("\xFC", std::string(1000, 'x')) == "!unsupported");
  CHECK(converted("\xFC", "Shift_JIS") == "!invalid");
  CHECK(converted("\xFC\x01\x02", "utf-16") == "!invalid");
}

TEST_CASE("long text is converted whole") {
  std::string latin;
  std::string utf8;
  for (int i = 0; i < 5000; ++i) {
    latin += "x\xE4";
    utf8 += "xä";
  }
  CHECK(converted(latin, "iso-8859-1") == utf8);
}

TEST_CASE("only text that may not be plain UTF-8 is inspected") {
  CHECK_FALSE(needsConversion("", ""));
  CHECK_FALSE(needsConversion("{}", ""));
  CHECK(needsConversion("", "latin1"));
  CHECK(needsConversion("\xEF\xBB\xBF{}", ""));
}
