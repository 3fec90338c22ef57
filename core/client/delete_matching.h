#pragma once

#include <ostream>
#include <string>

#include "client/admin_client.h"
#include "sse/result.h"

namespace sse::client {

/// `sse-cluster delete`: finds the stored channels that match `pattern`, and prints one name per line on `out`. With
/// `confirmed`, it deletes each channel before it prints the name. Progress and a summary go to `errors`. The deletions
/// are not atomic, and after an error the command can be repeated. [main]
Result<void> deleteMatching(AdminClient& node, const std::string& pattern, bool confirmed, std::ostream& out,
                            std::ostream& errors);

}  // namespace sse::client
