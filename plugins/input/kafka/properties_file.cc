#include "input/kafka/properties_file.h"

#include <algorithm>
#include <array>
#include <librdkafka/rdkafka.h>
#include <map>
#include <memory>
#include <string_view>

#include "input/kafka/java_properties.h"
#include "input/kafka/properties_syntax.h"

namespace sse::kafka {
namespace {

/// A file is usually written for another application, so it cannot set these either, although `kafka.properties` can.
constexpr std::string_view kProtectedProperties[] = {
    // Java's default would publish aborted records.
    "isolation.level",
    // These were chosen for the file's session.timeout.ms, which is ignored.
    "heartbeat.interval.ms", "max.poll.interval.ms",
    // With another protocol, the brokers would choose the session timeout and the assignment strategy.
    "group.protocol", "group.protocol.type", "group.remote.assignor",
    // Nodes that share the file would have the same ID, and fence each other.
    "group.instance.id",
    // Only the plugin may commit offsets, and only to the brokers.
    "auto.commit.enable", "auto.commit.interval.ms", "offset.store.method"};

bool isProtectedProperty(std::string_view name) {
  constexpr std::string_view kTopicPrefix = "topic.";
  if (name.starts_with(kTopicPrefix)) name.remove_prefix(kTopicPrefix.size());
  return std::ranges::count(kProtectedProperties, name) > 0;
}

/// librdkafka's credentials, regular expressions and shell command, in which a backslash is an ordinary character.
bool hasLiteralValue(const std::string& name) {
  if (name == "sasl.username" || name == "topic.blacklist" || name == "sasl.kerberos.kinit.cmd") return true;
  return isSecretProperty(name) && name != "sasl.jaas.config" && validateProperty({name, ""}).ok();
}

std::string withoutBlanks(const std::string& text) {
  constexpr const char* kBlanks = " \t\f\r\n";
  const auto start = text.find_first_not_of(kBlanks);
  return start == std::string::npos ? "" : text.substr(start, text.find_last_not_of(kBlanks) - start + 1);
}

/// Quotes the name only if it cannot be part of a secret, such as a line of a PEM file.
Error unknownProperty(const Property& property) {
  const auto& [name, value] = property;
  if (value.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._-") != std::string::npos) {
    return invalid("expected name=value with the name of a Kafka property, or a comment that starts with #");
  }
  return invalid("expected a librdkafka property or one of Java's Kafka clients, got " +
                 (name.find('.') == std::string::npos ? "another name" : name) + "; correct or remove it");
}

/// Returns what to pass to librdkafka for one entry of the file, which is nothing if the entry is ignored.
Result<std::vector<Property>> effectiveProperties(PropertyEntry entry, const std::vector<Property>& fixed) {
  const auto& name = entry.name;
  if (isFixedProperty(name, fixed) || isProtectedProperty(name)) return std::vector<Property>();
  // A secret can end with a space.
  if (!isSecretProperty(name)) entry.value = withoutBlanks(entry.value);
  auto translated = translateJavaProperty(entry);
  if (!translated) return translated;
  for (const auto& property : *translated) {
    // librdkafka would silently cut the text at a zero byte.
    if ((property.name + property.value).find('\0') != std::string::npos) {
      return invalid(
          R"(expected text, got a zero byte; if it comes from an escape such as \0, double the backslashes)");
    }
    const auto valid = validateProperty(property);
    if (valid) continue;
    if (isOptionalJavaProperty(name)) return std::vector<Property>();
    if (valid.error().code == Code::Unsupported) return unknownProperty(property);
    return invalid("librdkafka does not support the value of " + name);
  }
  return translated;
}

}  // namespace

Result<PropertiesFile> PropertiesFile::parse(const std::string& contents, const std::vector<Property>& fixed) {
  const auto entries = parsePropertyEntries(contents, hasLiteralValue);
  if (!entries) return entries.error();
  std::map<std::string, int> last_lines;
  for (const auto& entry : *entries) last_lines[entry.name] = entry.line;
  PropertiesFile file;
  for (const auto& entry : *entries) {
    if (entry.line != last_lines[entry.name]) continue;  // Java does not validate a value that is overridden
    const auto properties = effectiveProperties(entry, fixed);
    if (!properties) return invalid("line " + std::to_string(entry.line) + ": " + properties.error().text);
    if (properties->empty()) file.ignored.push_back(entry.name);
    file.properties.insert(file.properties.end(), properties->begin(), properties->end());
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
