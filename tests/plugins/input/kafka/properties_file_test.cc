#include "input/kafka/properties_file.h"

#include <doctest/doctest.h>
#include <string>
#include <utility>
#include <vector>

namespace sse::kafka {
namespace {

TEST_CASE("a properties file can have comments, spaces, and properties that the plugin does not need") {
  const auto file = PropertiesFile::parse(
      "# comment\r\n ! comment\n \n security.protocol = SASL_SSL \r\nsession.timeout.ms=45000\n"
      "sasl.password=a=#\\\nssl.key.password=b \nbasic.auth.user.info=a:b",
      {{"session.timeout.ms", "1"}});
  REQUIRE(file.ok());
  CHECK(file->properties == std::vector<Property>{{"security.protocol", "SASL_SSL"},
                                                  {"sasl.password", "a=#\\"},
                                                  {"ssl.key.password", "b "}});
  CHECK(file->ignored == std::vector<std::string>{"session.timeout.ms", "basic.auth.user.info"});
}

TEST_CASE("the credentials of a Java client are converted") {
  const auto file = PropertiesFile::parse(
      "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \\\r\n"
      "  username='$ConnectionString' \\\r\n  password=\"Endpoint=sb://a/;Key=b c=\";\r\n",
      {});
  REQUIRE(file.ok());
  CHECK(file->properties ==
        std::vector<Property>{{"sasl.username", "$ConnectionString"}, {"sasl.password", "Endpoint=sb://a/;Key=b c="}});
}

TEST_CASE("an error in a properties file names the line and the cause, but no secret") {
  for (const auto& [line, cause] :
       {std::pair{"hunter2", "expected name=value"},
        {"hunter2==", "expected a librdkafka property"},
        {"sasl.pasword=hunter2", "got sasl.pasword"},
        {"security.protocol=hunter2", "value of security.protocol"},
        {"ssl.truststore.password=hunter2", "kafka.ca_file"},
        {"sasl.jaas.config=a.PlainLoginModule required username='a' password='hunter2", "quoted"},
        {"sasl.jaas.config=a.IAMLoginModule required;", "expected PlainLoginModule"}}) {
    const auto file = PropertiesFile::parse(std::string("#\n") + line, {});
    REQUIRE_FALSE(file.ok());
    const bool names_cause = file.error().text.find(cause) != std::string::npos;
    CHECK(names_cause);
    CHECK(file.error().text.starts_with("line 2: "));
    CHECK(file.error().text.find("hunter2") == std::string::npos);
  }
}

}  // namespace
}  // namespace sse::kafka
