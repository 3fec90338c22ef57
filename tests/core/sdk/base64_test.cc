#include "sse/base64.h"

#include <algorithm>
#include <doctest/doctest.h>
#include <string>

TEST_CASE("a base64 alphabet accepts its own last two digits and rejects those of other alphabets") {
  sse::base64::Alphabet imap('+', ',');  // RFC 3501, section 5.1.3
  const std::string bytes = "foo\xfb\xff";
  CHECK(imap.encode(bytes) == "Zm9v+,8");
  CHECK(imap.decode("Zm9v+,8").value_or("") == bytes);
  CHECK_FALSE(imap.decode("Zm9v+/8").has_value());
  CHECK(std::ranges::count(imap.values, sse::base64::Alphabet::kNoDigit) == 256 - 64);
}
