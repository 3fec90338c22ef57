#pragma once

#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::kafka {

struct JaasCredentials {
  std::string username;
  std::string password;
};

/// Parses the value of Java's `sasl.jaas.config`, such as `...PlainLoginModule required username=a password="b";`.
/// Fails for login modules other than those of PLAIN and SCRAM. The error contains no part of the value. [any]
Result<JaasCredentials> parseJaas(std::string_view text);

}  // namespace sse::kafka
