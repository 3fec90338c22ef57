#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/load.h"

namespace sse::config {

/// Variables with this prefix take precedence: SSE_CLUSTER_HTTP_PORT overrides HTTP_PORT.
inline constexpr std::string_view kOwnPrefix = "SSE_CLUSTER_";

/// Returns true if only the variable with kOwnPrefix sets the option. Other software commonly uses variables such as
/// FILTER and KAFKA_GROUP. If a node inherits them, they must neither prevent its start nor override its configuration
/// file. [any]
bool needsPrefix(const Row& row);

/// Returns the shortest names of the variables that set the option. The first is derived from its key. [any]
std::vector<std::string> variablesOf(const Row& row);

/// Returns true if `text` is the kind of value that Kubernetes assigns to `NAME_PORT` for each service, such as
/// "tcp://10.0.0.7:8081". [any]
bool isServiceAddress(std::string_view variable, std::string_view text);

/// Returns the warning for a variable that is ignored because it holds a Kubernetes service address. [any]
std::string serviceAddressAdvice(const std::string& variable);

/// Returns a warning for each variable in `input` that starts with kOwnPrefix but matches no option, suggesting a
/// similar name if there is one. Skips the variables that Kubernetes sets for a service named sse-cluster or
/// sse-cluster-…. [any]
std::vector<std::string> unknownVariables(const Registry& registry, const Input& input);

}  // namespace sse::config
