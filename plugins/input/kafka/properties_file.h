#pragma once

#include <string>
#include <vector>

#include "input/kafka/config.h"
#include "sse/result.h"

namespace sse::kafka {

/// The contents of a `client.properties` file that was written for librdkafka or for the Java client. [any]
struct PropertiesFile {
  /// `fixed` are the properties that the plugin sets itself. An error names the line, and never contains a value.
  static Result<PropertiesFile> parse(const std::string& contents, const std::vector<Property>& fixed);

  std::vector<Property> properties;
  std::vector<std::string> ignored;  ///< the names that a file may not set, or that only Java uses
};

/// Whether `name` refers to one of the properties in `fixed`.
bool isFixedProperty(const std::string& name, const std::vector<Property>& fixed);
bool isSecretProperty(const std::string& name);
/// Lets librdkafka validate the property. The error may quote the value, and is Code::Unsupported for an unknown name.
Result<void> validateProperty(const Property& property);

}  // namespace sse::kafka
