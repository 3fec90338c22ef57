#pragma once

#include <string>

#include "input/kafka/properties_syntax.h"
#include "sse/result.h"

namespace sse::kafka {

struct JaasCredentials {
  std::string username;
  std::string password;
};

/// Parses the value of Java's `sasl.jaas.config`, such as `...PlainLoginModule required username=a password="b";`.
/// Fails for login modules other than those of PLAIN and SCRAM. The error contains no part of the value.
///
/// Java decodes escapes twice, for the file and for the quoted string, but version 0.4.0 decoded them once. That still
/// applies to a value that Java would reject, such as "a\"b", or would damage, such as "CORP\\user". [any]
Result<JaasCredentials> parseJaas(const PropertyEntry& entry);

}  // namespace sse::kafka
