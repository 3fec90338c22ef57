#include "input/kafka/properties_file.h"

#include <algorithm>
#include <array>
#include <iomanip>
#include <librdkafka/rdkafka.h>
#include <memory>
#include <sstream>
#include <string_view>

namespace sse::kafka {
namespace {

constexpr std::string_view kJaasProperty = "sasl.jaas.config";

std::string withoutBlanks(const std::string& line) {
  const auto start = line.find_first_not_of(" \t\r");
  return start == std::string::npos ? "" : line.substr(start, line.find_last_not_of(" \t\r") - start + 1);
}

/// Properties in providers' files that librdkafka may not know, and that do not affect the connection's security.
bool isForeignProperty(std::string_view name) {
  return name.starts_with("schema.registry.") || name.starts_with("basic.auth.") || name.starts_with("bearer.auth.") ||
         name.ends_with("serializer") || name == "client.dns.lookup" || name == "max.poll.records" ||
         name == "default.api.timeout.ms";
}

/// Converts `org.apache...PlainLoginModule required username='a' password="b";` to librdkafka's properties.
Result<void> addJaasCredentials(const std::string& jaas, std::vector<Property>& properties) {
  std::istringstream words(jaas);
  std::string login_module;
  std::string flag;
  words >> login_module >> flag;
  int count = 0;
  for (std::string name; std::getline(words, name, '=');) {
    const auto quote = (words >> std::ws).peek();
    if (quote != '"' && quote != '\'') break;
    std::string value;
    words >> std::quoted(value, static_cast<char>(quote));
    name = withoutBlanks(name);
    if (!words || (name != "username" && name != "password")) continue;
    properties.push_back({"sasl." + name, value});
    ++count;
  }
  const bool is_supported = login_module.ends_with(".PlainLoginModule") || login_module.ends_with(".ScramLoginModule");
  if (is_supported && count == 2) return {};
  return invalid("sasl.jaas.config: expected PlainLoginModule or ScramLoginModule with a quoted username and password");
}

Result<void> addPropertyLine(const std::string& line, const std::vector<Property>& fixed, PropertiesFile& file) {
  const auto equals = line.find('=');
  const auto name = withoutBlanks(line.substr(0, equals));
  // Errors quote the name, so make sure that it is not part of a secret, such as a line of a PEM file.
  const bool is_name = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._") == std::string::npos;
  if (equals == std::string::npos || !is_name) return invalid("expected name=value, or a comment that starts with #");
  // A secret can end with a space. librdkafka removes leading ones.
  const auto value = isSecretProperty(name) ? line.substr(equals + 1) : withoutBlanks(line.substr(equals + 1));
  if (name == kJaasProperty) return addJaasCredentials(value, file.properties);
  if (name.starts_with("ssl.truststore.") || name == "ssl.keystore.type") {
    return invalid(name +
                   ": Java key stores are not supported; download the certificates as PEM files, and set "
                   "kafka.ca_file, kafka.client_certificate and kafka.client_key instead");
  }
  const auto valid = validateProperty({name, value});
  if (isFixedProperty(name, fixed) || (!valid && isForeignProperty(name))) {
    file.ignored.push_back(name);
  } else if (valid) {
    file.properties.push_back({name, value});
  } else if (valid.error().code == Code::Unsupported) {
    return invalid("expected a librdkafka property, got " +
                   (name.find('.') == std::string::npos ? "another name" : name));
  } else {
    return invalid("librdkafka does not support the value of " + name);
  }
  return {};
}

}  // namespace

Result<PropertiesFile> PropertiesFile::parse(const std::string& contents, const std::vector<Property>& fixed) {
  PropertiesFile file;
  std::istringstream lines(contents);
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    if (line.ends_with('\r')) line.pop_back();
    const auto content = withoutBlanks(line);
    if (content.empty() || content.starts_with('#') || content.starts_with('!')) continue;
    // Only Java's property can continue on the next line. Elsewhere, a backslash may be the end of a password.
    const bool is_jaas = content.starts_with(kJaasProperty);
    for (std::string more; is_jaas && line.ends_with('\\') && std::getline(lines, more); ++number) {
      line.pop_back();
      line += withoutBlanks(more);
    }
    const auto added = addPropertyLine(line, fixed, file);
    if (!added) return invalid("line " + std::to_string(number) + ": " + added.error().text);
  }
  return file;
}

bool isFixedProperty(const std::string& name, const std::vector<Property>& fixed) {
  // librdkafka also accepts topic properties with the prefix "topic.".
  return std::ranges::any_of(fixed,
                             [&](const Property& each) { return name == each.name || name == "topic." + each.name; });
}

bool isSecretProperty(const std::string& name) {
  return name.ends_with("password") || name.ends_with("secret") || name.ends_with("passphrase") ||
         name.ends_with("key.pem") || name.ends_with(".config");
}

Result<void> validateProperty(const Property& property) {
  const std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> conf(rd_kafka_conf_new(), rd_kafka_conf_destroy);
  std::array<char, 512> error{};
  const auto result =
      rd_kafka_conf_set(conf.get(), property.name.c_str(), property.value.c_str(), error.data(), error.size());
  if (result == RD_KAFKA_CONF_OK) return {};
  if (result == RD_KAFKA_CONF_UNKNOWN) return Error{Code::Unsupported, error.data()};
  return invalid(error.data());
}

}  // namespace sse::kafka
