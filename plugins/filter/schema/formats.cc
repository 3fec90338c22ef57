#include "filter/schema/formats.h"

#include <cmath>
#include <optional>
#include <utility>

#include "filter/schema/regex.h"

namespace sse::schema {
namespace {

struct StringFormat {
  std::string pattern;  ///< must match the whole string
  std::string expected;
};

std::optional<StringFormat> timeFormat(const std::string& name) {
  const std::string leap_year = R"((\d\d(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00))";
  const std::string day = R"(((0[1-9]|1[0-2])-(0[1-9]|1\d|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31))";
  const std::string date = R"((\d{4}-)" + day + "|" + leap_year + "-02-29)";
  const std::string time = R"(([01]\d|2[0-3]):[0-5]\d:([0-5]\d|60)(\.\d+)?)";
  const std::string offset = R"(([Zz]|[+-]([01]\d|2[0-3]):[0-5]\d))";
  if (name == "date") return StringFormat{date, "a date such as 2030-01-31"};
  if (name == "date-time") return StringFormat{date + "[Tt]" + time + offset, "a time such as 2030-01-31T12:00:00Z"};
  // Unlike RFC 3339, Pydantic writes times without an offset, and durations with a sign or a fraction.
  if (name == "time") return StringFormat{time + offset + "?", "a time of day such as 12:00:00Z"};
  if (name != "duration") return std::nullopt;
  return StringFormat{R"(-?P(\d+W|(?=.)(\d+Y)?(\d+M)?(\d+D)?(T(?=.)(\d+H)?(\d+M)?(\d+([.,]\d+)?S)?)?))",
                      "a duration such as P1DT12H"};
}

std::string ipv4Pattern() {
  const std::string octet = R"((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d))";
  return octet + R"((\.)" + octet + "){3}";
}

/// RFC 3986, section 3.2.2.
std::string ipv6Pattern() {
  const std::string group = "[[:xdigit:]]{1,4}";
  const auto groups = [&](int count) { return "(" + group + ":){" + std::to_string(count) + "}"; };
  const auto elided_after = [&](int most) {
    return "((" + group + ":){0," + std::to_string(most - 1) + "}" + group + ")?::";
  };
  auto first_96_bits = groups(6) + "|::" + groups(5);
  for (int before = 1; before <= 5; ++before)
    first_96_bits.append("|").append(elided_after(before)).append(groups(5 - before));
  const auto last_32_bits = groups(1) + group + "|" + ipv4Pattern();
  return "((" + first_96_bits + ")(" + last_32_bits + ")|" + elided_after(6) + group + "|" + elided_after(7) + ")";
}

/// RFC 3986, appendix A.
std::string uriPattern(bool allow_relative) {
  const auto character = [](const std::string& extra) {
    return R"(([-\w.~!$&'()*+,;=)" + extra + "]|%[[:xdigit:]]{2})";
  };
  const auto host =
      R"((\[()" + ipv6Pattern() + R"(|[vV][[:xdigit:]]+\.)" + character(":") + R"(+)\]|)" + character("") + "*)";
  const auto segments = "(/" + character(":@/") + "*)?";
  const auto with_authority = "//(" + character(":") + "*@)?" + host + R"((:\d*)?)" + segments;
  const auto path = "(" + character(":@") + "+" + segments + ")?";
  auto start = "[A-Za-z][-A-Za-z0-9+.]*:(" + with_authority + "|/?" + path + ")";
  if (allow_relative) start += "|" + with_authority + "|/" + path + "|(" + character("@") + "+" + segments + ")?";
  return "(" + start + R"()(\?)" + character(":@/?") + "*)?(#" + character(":@/?") + "*)?";
}

std::optional<StringFormat> addressFormat(const std::string& name) {
  if (name == "ipv4") return StringFormat{ipv4Pattern(), "an IPv4 address"};
  if (name == "ipv6") return StringFormat{ipv6Pattern(), "an IPv6 address"};
  if (name == "uri") return StringFormat{uriPattern(false), "a percent-encoded URI such as https://example.com/a%20b"};
  if (name == "uri-reference") return StringFormat{uriPattern(true), "a percent-encoded URI or path such as /a%20b"};
  const std::string label = "[[:alnum:]]([-[:alnum:]]{0,61}[[:alnum:]])?";
  const auto domain = label + R"((\.)" + label + ")*";
  if (name == "hostname") return StringFormat{R"((?=.{1,253}\.?$))" + domain + R"(\.?)", "a host name"};
  if (name != "email") return std::nullopt;
  // RFC 5321, section 4.1.2.
  const std::string atom = R"([-\w!#$%&'*+/=?^`{|}~]+)";
  const auto local_part = atom + R"((\.)" + atom + R"()*|"([ !#-\[\]-~]|\\[ -~])*")";
  const auto literal = R"(\[()" + ipv4Pattern() + "|(?i:IPv6):" + ipv6Pattern() + R"()\])";
  return StringFormat{"(" + local_part + ")@(" + domain + "|" + literal + ")", "an email address"};
}

std::optional<StringFormat> stringFormat(const std::string& name) {
  if (name == "uuid") return StringFormat{"[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}", "a UUID"};
  if (name.size() == 5 && name >= "uuid1" && name <= "uuid8") {
    const auto version = name.substr(4);
    return StringFormat{
        "[[:xdigit:]]{8}-[[:xdigit:]]{4}-" + version + "[[:xdigit:]]{3}-[89abAB][[:xdigit:]]{3}-[[:xdigit:]]{12}",
        "a UUID of version " + version};
  }
  if (name == "json-pointer") return StringFormat{"(/([^~]|~[01])*)?", "a JSON Pointer such as /items/0"};
  if (name == "byte") return StringFormat{"([[:alnum:]+/]{4})*([[:alnum:]+/]{2}==|[[:alnum:]+/]{3}=)?", "Base64"};
  if (auto format = timeFormat(name)) return format;
  return addressFormat(name);
}

Check signedIntegerCheck(int bits) {
  const NumberTest test = [limit = std::ldexp(1.0, bits - 1)](double number) {
    return number == std::trunc(number) && number >= -limit && number <= limit - 1;
  };
  return {.test = test, .problem = ": expected a signed " + std::to_string(bits) + "-bit integer"};
}

}  // namespace

bool compileFormat(const std::string& name, std::vector<Check>& checks) {
  if (name == "float" || name == "double" || name == "password" || name == "binary") return true;
  if (name == "int32" || name == "int64") {
    checks.push_back(signedIntegerCheck(name == "int32" ? 32 : 64));
    return true;
  }
  const auto format = stringFormat(name);
  if (!format) return false;
  auto test = compileRegex("^(?:" + format->pattern + ")$");
  if (test) checks.push_back({.test = std::move(*test), .problem = ": expected " + format->expected});
  return test.ok();
}

}  // namespace sse::schema
