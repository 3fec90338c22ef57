#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/load.h"

namespace sse::config {

/// Variables with this in front win over those without: SSE_CLUSTER_HTTP_PORT over HTTP_PORT.
inline constexpr std::string_view kOwnPrefix = "SSE_CLUSTER_";

/// Returns true if only the variable with kOwnPrefix sets the option. Other software commonly uses names such as FILTER
/// and KAFKA_GROUP, which must neither stop a node that shares its environment nor override its file. [any]
bool needsPrefix(const Row& row);

/// Returns the shortest names of the variables that set the option. The first is derived from its key. [any]
std::vector<std::string> variablesOf(const Row& row);

/// Whether `text` is what Kubernetes puts into `NAME_PORT` for a service called name: "tcp://10.0.0.7:8081". [any]
bool isServiceAddress(std::string_view variable, std::string_view text);

/// What to say of a variable that is passed over for that reason. [any]
std::string serviceAddressAdvice(const std::string& variable);

/// One line for each variable of `input` that begins with kOwnPrefix and means nothing, with the one that was probably
/// meant. Silent about those that Kubernetes sets for a service called sse-cluster or sse-cluster-…. [any]
std::vector<std::string> unknownVariables(const Registry& registry, const Input& input);

}  // namespace sse::config
