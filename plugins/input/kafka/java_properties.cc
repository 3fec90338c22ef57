#include "input/kafka/java_properties.h"

#include <algorithm>
#include <string>
#include <utility>

#include "input/kafka/jaas.h"

namespace sse::kafka {
namespace {

/// Java's name, and librdkafka's.
constexpr std::pair<std::string_view, std::string_view> kRenamedProperties[] = {
    {"fetch.max.wait.ms", "fetch.wait.max.ms"},
    {"receive.buffer.bytes", "socket.receive.buffer.bytes"},
    {"send.buffer.bytes", "socket.send.buffer.bytes"},
};

/// An entry that ends with a dot is a prefix.
constexpr std::string_view kOptionalJavaProperties[] = {
    // Consumers and connections. librdkafka knows some of these, but not all of their values, such as -1 or 0.
    "client.dns.lookup", "connections.max.idle.ms", "default.api.timeout.ms", "exclude.internal.topics",
    "fetch.max.bytes", "fetch.min.bytes", "internal.", "max.partition.fetch.bytes", "max.poll.records",
    "metadata.max.age.ms", "metadata.recovery.", "receive.buffer.bytes", "request.timeout.ms", "retry.backoff.",
    "send.buffer.bytes", "share.", "socket.connection.setup.",
    // Producers, admin clients and Kafka Streams, which often share the file.
    "application.id", "batch.size", "bootstrap.controllers", "buffer.memory", "compression.", "max.block.ms",
    "max.request.size", "metadata.max.idle.ms", "partitioner.", "replication.factor", "transaction.",
    // Monitoring.
    "auto.include.jmx.reporter", "confluent.", "enable.metrics.push", "interceptor.classes", "metric.reporters",
    "metrics.",
    // Java's TLS and SASL implementations.
    "sasl.client.callback.handler.class", "sasl.kerberos.ticket.", "sasl.login.", "sasl.oauthbearer.",
    "security.providers", "ssl.enabled.protocols", "ssl.engine.factory.class", "ssl.keymanager.algorithm",
    "ssl.protocol", "ssl.provider", "ssl.secure.random.implementation", "ssl.trustmanager.algorithm",
    // Serializers and schema registries.
    "apicurio.", "auto.register.schemas", "basic.auth.", "bearer.auth.", "json.", "key.", "schema.registry.",
    "specific.", "spring.json.", "use.latest.version", "value."};

/// librdkafka has `ssl.keystore.location` and `ssl.keystore.password` too, for a PKCS #12 file.
bool needsJavaKeyStore(const std::string& name) {
  return name.starts_with("ssl.truststore.") || name == "ssl.keystore.type" || name == "ssl.keystore.key" ||
         name == "ssl.keystore.certificate.chain";
}

/// Java has names such as TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256, where OpenSSL expects ECDHE-RSA-AES128-GCM-SHA256.
bool isJavaCipherList(const std::string& value) {
  return value.empty() || (value.starts_with("TLS_") && value.find_first_of("-:") == std::string::npos);
}

}  // namespace

Result<std::vector<Property>> translateJavaProperty(const PropertyEntry& entry) {
  using Properties = std::vector<Property>;
  const auto& name = entry.name;
  const auto& value = entry.value;
  if (name == "sasl.jaas.config") {
    if (value.empty()) return Properties();
    const auto login = parseJaas(entry);
    if (!login) return login.error();
    return Properties{{"sasl.username", login->username}, {"sasl.password", login->password}};
  }
  if (needsJavaKeyStore(name)) {
    if (value.empty()) return Properties();
    return invalid(name + " is not supported; remove it, and set " +
                   (name.starts_with("ssl.truststore.")
                        ? "kafka.ca_file to a PEM file with the CA certificates"
                        : "kafka.client_certificate and kafka.client_key to PEM files"));
  }
  if (name == "config.providers") {
    if (value.empty()) return Properties();
    return invalid("config.providers is not supported; remove it, and replace each ${...} with its value");
  }
  if (name == "ssl.cipher.suites" && isJavaCipherList(value)) return Properties();
  if (name == "ssl.endpoint.identification.algorithm" && value.empty()) return Properties{{name, "none"}};
  for (const auto& [java_name, native_name] : kRenamedProperties) {
    if (name == java_name) return Properties{{std::string(native_name), value}};
  }
  return Properties{{name, value}};
}

bool isOptionalJavaProperty(std::string_view name) {
  return name.ends_with("serializer") || std::ranges::any_of(kOptionalJavaProperties, [name](std::string_view entry) {
           return entry.ends_with('.') ? name.starts_with(entry) : name == entry;
         });
}

}  // namespace sse::kafka
