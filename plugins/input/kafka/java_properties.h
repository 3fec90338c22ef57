#pragma once

#include <string_view>
#include <vector>

#include "input/kafka/config.h"
#include "input/kafka/properties_syntax.h"
#include "sse/result.h"

namespace sse::kafka {

/// Returns the librdkafka properties that have the effect of a Java client's property, or none if it must be ignored.
/// A property that needs no translation is returned unchanged, and may be unknown to librdkafka. Fails if the
/// connection would need a Java feature, such as a key store. The error does not contain the value. [any]
Result<std::vector<Property>> translateJavaProperty(const PropertyEntry& entry);

/// Whether this is a setting of Java's clients or serializers that can be ignored if librdkafka rejects it. [any]
bool isOptionalJavaProperty(std::string_view name);

}  // namespace sse::kafka
