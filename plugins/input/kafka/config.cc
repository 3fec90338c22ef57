#include "input/kafka/config.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <librdkafka/rdkafka.h>
#include <memory>
#include <sstream>
#include <string_view>
#include <utility>

#include "shared/credentials/rereader.h"

namespace sse::kafka {
namespace {

/// Returns the librdkafka properties that users cannot override, because the delivery guarantees depend on them.
std::vector<Property> fixedProperties(const Settings& settings) {
  return {{"group.id", settings.string("kafka.group")},
          {"session.timeout.ms", std::to_string(settings.duration("kafka.session_timeout").count())},
          {"enable.auto.commit", "false"},
          {"enable.auto.offset.store", "false"},
          {"enable.partition.eof", "true"},
          {"auto.offset.reset", "error"},
          {"partition.assignment.strategy", "roundrobin"},
          {"log.queue", "true"}};
}

std::vector<Property> defaultProperties(const Settings& settings) {
  std::string brokers;
  for (const auto& broker : settings.list("kafka.brokers")) brokers += (brokers.empty() ? "" : ",") + broker;
  const bool has_sasl = settings.has("kafka.sasl");
  const bool has_tls = settings.boolean("kafka.tls");
  std::vector<Property> properties{
      {"bootstrap.servers", brokers},
      {"client.id", "sse-cluster"},
      {"heartbeat.interval.ms", std::to_string(settings.duration("kafka.session_timeout").count() / 10)},
      {"topic.metadata.refresh.interval.ms", "10000"},
      {"socket.keepalive.enable", "true"},
      {"fetch.max.bytes", "16777216"},
      {"security.protocol", std::string(has_sasl ? "sasl_" : "") + (has_tls ? "ssl" : "plaintext")}};
  // The OpenSSL in the release tarball only knows where Debian keeps the system trust store. Unless the environment
  // names a store, let librdkafka probe the usual locations.
  const bool has_trust_store = std::getenv("SSL_CERT_FILE") != nullptr || std::getenv("SSL_CERT_DIR") != nullptr;
  if (has_tls && !has_trust_store) properties.push_back({"ssl.ca.location", "probe"});
  for (const auto& [option, name] : {std::pair{"kafka.sasl", "sasl.mechanism"},
                                     {"kafka.user", "sasl.username"},
                                     {"kafka.ca_file", "ssl.ca.location"},
                                     {"kafka.client_certificate", "ssl.certificate.location"},
                                     {"kafka.client_key", "ssl.key.location"}}) {
    if (settings.has(option)) properties.push_back({name, settings.string(option)});
  }
  return properties;
}

/// Parses `name=value`, and lets librdkafka validate it.
Result<Property> parseProperty(const std::string& text, const std::vector<Property>& fixed) {
  const auto equals = text.find('=');
  if (equals == std::string::npos) return invalid("expected name=value, got an entry without =");
  Property property{text.substr(0, equals), text.substr(equals + 1)};
  // librdkafka also accepts topic properties with the prefix "topic.", so reject that spelling too.
  const auto is_fixed = [&](const Property& each) {
    return property.name == each.name || property.name == "topic." + each.name;
  };
  if (std::ranges::any_of(fixed, is_fixed)) return invalid(property.name + " is set by the plugin; remove it");
  const std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> conf(rd_kafka_conf_new(), rd_kafka_conf_destroy);
  std::array<char, 512> error{};
  const auto result =
      rd_kafka_conf_set(conf.get(), property.name.c_str(), property.value.c_str(), error.data(), error.size());
  if (result != RD_KAFKA_CONF_OK) return invalid(error.data());
  return property;
}

bool isSecretProperty(std::string_view name) {
  return name.ends_with("password") || name.ends_with("secret") || name.ends_with("passphrase") ||
         name.ends_with("key.pem") || name.ends_with(".config");
}

Result<void> addProperties(const Settings& settings, std::vector<Property>& properties) {
  const auto fixed = fixedProperties(settings);
  for (const auto& text : settings.list("kafka.properties")) {
    if (const auto name = text.substr(0, text.find('=')); isSecretProperty(name)) {
      return invalid("kafka.properties: " + name + " is a secret; move it to kafka.secret_properties");
    }
    const auto property = parseProperty(text, fixed);
    if (!property) return invalid("kafka.properties: " + property.error().text);
    properties.push_back(*property);
  }
  std::istringstream lines(settings.string("kafka.secret_properties"));
  int number = 0;
  for (std::string line; std::getline(lines, line);) {
    ++number;
    if (line.ends_with('\r')) line.pop_back();
    if (line.empty()) continue;
    const auto property = parseProperty(line, fixed);
    if (!property) {  // do not pass on the parser's error, which may quote the secret
      return invalid("kafka.secret_properties: expected name=value with a librdkafka property that the plugin does " +
                     ("not set itself, but line " + std::to_string(number)) + " is invalid");
    }
    properties.push_back(*property);
  }
  properties.insert(properties.end(), fixed.begin(), fixed.end());
  return {};
}

Result<std::string> readCertificates(const Settings& settings) {
  if (settings.has("kafka.client_certificate") != settings.has("kafka.client_key")) {
    return invalid("kafka.client_certificate and kafka.client_key: expected both or neither");
  }
  std::string contents;
  for (const char* option : {"kafka.ca_file", "kafka.client_certificate", "kafka.client_key"}) {
    if (!settings.has(option)) continue;
    if (!settings.boolean("kafka.tls")) return invalid(std::string(option) + ": requires TLS; set kafka.tls");
    const auto file = credentials::readRegularFile(settings.string(option));
    if (!file) return invalid(std::string(option) + ": " + settings.string(option) + ": " + file.error().text);
    contents += *file;
  }
  return contents;
}

Result<void> checkRequired(const Settings& settings) {
  if (settings.list("kafka.brokers").empty()) return invalid("kafka.brokers: expected at least one host:port");
  if (settings.list("kafka.topics").empty()) return invalid("kafka.topics: expected at least one topic");
  if (settings.string("kafka.group").empty()) {
    return invalid("kafka.group: expected the name of a consumer group that only this cluster uses");
  }
  const bool has_sasl = settings.has("kafka.sasl");
  if (has_sasl != settings.has("kafka.user") || has_sasl != settings.has("kafka.password")) {
    return invalid("kafka.sasl, kafka.user and kafka.password: expected all three or none");
  }
  return {};
}

}  // namespace

Result<Config> Config::parse(const Settings& settings, const std::string& password) {
  if (const auto complete = checkRequired(settings); !complete) return complete.error();
  const auto channel = ChannelTemplate::parse(settings.string("kafka.channel"));
  if (!channel) return channel.error();
  const auto certificates = readCertificates(settings);
  if (!certificates) return certificates.error();
  auto properties = defaultProperties(settings);
  if (!password.empty()) properties.push_back({"sasl.password", password});
  if (const auto added = addProperties(settings, properties); !added) return added.error();
  return Config{.topics = settings.list("kafka.topics"),
                .channel = *channel,
                .event_header = settings.string("kafka.event_header"),
                .starts_at_earliest = settings.string("kafka.start") == "earliest",
                .session_timeout = settings.duration("kafka.session_timeout"),
                .batch_records = static_cast<std::size_t>(settings.integer("kafka.max_in_flight")),
                .properties = std::move(properties),
                .certificates = *certificates};
}

}  // namespace sse::kafka
