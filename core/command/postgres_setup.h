#pragma once

#include <map>
#include <string>
#include <string_view>

#include "sse/result.h"

namespace sse::command {

/// The SQL files that the program embeds. The first two each consist of one statement, `DO $install$ ... $install$`,
/// and contain the same block with the label `checks`.
struct PostgresFiles {
  std::string_view outbox;  ///< postgres.sql
  std::string_view log;     ///< postgres-log.sql
  std::string_view setup;   ///< postgres_setup.sql, a template with {{name}} placeholders
};

/// Returns the output of `sse-cluster sql`, which is always a single statement. Without flags, or with only --log, that
/// is one of the files. Fails for an invalid name and for flags that contradict each other. [any]
Result<std::string> postgresSetup(const PostgresFiles& files, const std::map<std::string, std::string>& flags);

}  // namespace sse::command
