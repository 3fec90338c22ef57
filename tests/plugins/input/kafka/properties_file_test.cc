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

TEST_CASE("a properties file can have Java's separators, escapes, continuation lines and duplicates") {
  const auto file = PropertiesFile::parse(
      "security.protocol=unknown\rsecurity.protocol:SSL\r"
      R"(# a comment does not continue \
         bootstrap.servers a\:1,\
           b\:2
         client\.id = \u00e9\uD83D\uDE00\\
         sasl.jaas.config=a.ScramLoginModule required /* c */ username\=nodes password\="a\\"\\\\b";)",
      {});
  REQUIRE(file.ok());
  CHECK(file->properties == std::vector<Property>{{"security.protocol", "SSL"},
                                                  {"bootstrap.servers", "a:1,b:2"},
                                                  {"client.id", "é😀\\"},
                                                  {"sasl.username", "nodes"},
                                                  {"sasl.password", "a\"\\b"}});
}

TEST_CASE("a backslash in librdkafka's credentials is an ordinary character") {
  const auto file = PropertiesFile::parse("sasl.username=CORP\\user\nssl.key.password=a\\n\\\\", {});
  REQUIRE(file.ok());
  CHECK(file->properties == std::vector<Property>{{"sasl.username", "CORP\\user"}, {"ssl.key.password", "a\\n\\\\"}});
}

TEST_CASE("a JAAS password can be escaped once, as in version 0.4.0, or twice, as in Java") {
  const std::string start = R"(sasl.jaas.config=a.PlainLoginModule required username="u" password=")";
  for (const auto& [written, password] : {std::pair{R"(a\"b)", R"(a"b)"},
                                          {R"(a\";b)", R"(a";b)"},
                                          {R"(a\"//b)", R"(a"//b)"},
                                          {R"(CORP\\user)", R"(CORP\user)"},
                                          {R"(a\\n\\0)", R"(a\n\0)"},
                                          {R"(a\\)", R"(a\)"},
                                          {R"(a\\\\b)", R"(a\b)"},
                                          {R"(a\\" b)", R"(a" b)"},
                                          {R"(a\\"b\\$)", R"(a"b$)"}}) {
    const auto line = start + written + "\";";
    CAPTURE(line);
    const auto file = PropertiesFile::parse(line, {});
    const std::vector<Property> expected{{"sasl.username", "u"}, {"sasl.password", password}};
    CHECK((file.ok() && file->properties == expected));
  }
  CHECK_FALSE(PropertiesFile::parse(start + "a\"b\";", {}).ok());
}

TEST_CASE("the whole value of sasl.jaas.config can be in quotes") {
  const auto file =
      PropertiesFile::parse(R"(sasl.jaas.config="a.PlainLoginModule required username='u' password='p';")", {});
  REQUIRE(file.ok());
  CHECK(file->properties == std::vector<Property>{{"sasl.username", "u"}, {"sasl.password", "p"}});
}

TEST_CASE("the shell command for Kerberos keeps its backslashes") {
  const auto file = PropertiesFile::parse(R"(sasl.kerberos.kinit.cmd=kinit -k HOST\$)", {});
  REQUIRE(file.ok());
  CHECK(file->properties == std::vector<Property>{{"sasl.kerberos.kinit.cmd", R"(kinit -k HOST\$)"}});
}

TEST_CASE("Java's settings are translated") {
  const auto file =
      PropertiesFile::parse("fetch.max.wait.ms=7\nssl.endpoint.identification.algorithm=\nsend.buffer.bytes=9", {});
  REQUIRE(file.ok());
  CHECK(file->properties == std::vector<Property>{{"fetch.wait.max.ms", "7"},
                                                  {"ssl.endpoint.identification.algorithm", "none"},
                                                  {"socket.send.buffer.bytes", "9"}});
}

TEST_CASE("settings that would undo a guarantee, or that only Java has, are reported as ignored") {
  for (const std::string line :
       {"isolation.level=read_uncommitted", "heartbeat.interval.ms=20000", "max.poll.interval.ms=6000",
        "group.protocol=consumer", "topic.offset.store.method=file", "ssl.protocol=TLSv1.2", "max.request.size=1",
        "receive.buffer.bytes=-1", "ssl.truststore.location=", "ssl.cipher.suites=TLS_AES_128_GCM_SHA256"}) {
    CAPTURE(line);
    const auto file = PropertiesFile::parse(line, {});
    REQUIRE(file.ok());
    CHECK(file->properties.empty());
    CHECK(file->ignored == std::vector{line.substr(0, line.find('='))});
  }
}

TEST_CASE("group.instance.id is ignored, because nodes that share the file would fence each other") {
  const auto file = PropertiesFile::parse("group.instance.id=app-1", {});
  REQUIRE(file.ok());
  CHECK(file->properties.empty());
  CHECK(file->ignored == std::vector<std::string>{"group.instance.id"});
}

TEST_CASE("an error in a properties file names the line and the cause, but no secret") {
  for (const auto& [line, cause] :
       {std::pair{"hunter2", "expected name=value"},
        {"hunter2==", "expected a librdkafka property"},
        {"sasl.passwordhunter2", "expected name=value"},
        {"client.id=\\uhunter2", "hexadecimal digits"},
        {"isolation.level\\u0000hunter2=read_uncommitted", "zero byte"},
        {"config.providers=hunter2", "not supported"},
        {"sasl.pasword=hunter2", "got sasl.pasword"},
        {"security.protocol=hunter2", "value of security.protocol"},
        {"ssl.truststore.password=hunter2", "kafka.ca_file"},
        {"ssl.truststore.type=PEM", "remove it, and set kafka.ca_file"},
        {"ssl.keystore.key=hunter2", "remove it, and set kafka.client_certificate and kafka.client_key"},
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
