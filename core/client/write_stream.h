#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <ostream>
#include <string>
#include <vector>

#include "client/access.h"
#include "client/url.h"
#include "sse/result.h"

namespace sse::client {

/// The parsed command line of `sse-cluster publish --stream`.
struct StreamCommand {
  std::string url{};
  std::vector<Url> nodes{};  ///< `url`, followed by the --fallback URLs
  std::string content_type{};
  std::string query{};  ///< query parameters for the PUT, such as "new=true&ttl=1h"
  std::string key{};    ///< Idempotency-Key
  Duration writer_timeout = std::chrono::seconds(10);
  Access access{};
  std::vector<std::string> program{};  ///< a program and its arguments; its output is sent instead of the input
};

/// Returns true if `flags` contains `stream` or a flag that requires it. [any]
bool meansStream(const std::map<std::string, std::string>& flags);

/// Parses `URL [-]`, the flags `stream`, `format`, `new`, `no-end`, `writer-timeout`, `ttl`, `idempotency-key` and
/// `fallback`, and the flags of Access. Any error is a usage error. [any]
Result<StreamCommand> parseStream(const std::vector<std::string>& positional,
                                  const std::map<std::string, std::string>& flags);

/// Streams the file descriptor `input` as one request body and prints the last event ID to `out`. After a temporary
/// failure, it resumes at the next node address, and gives up after three times the writer timeout. It polls `stopped`
/// every 100 ms, and ends the channel as `stopped` when that returns true.
///
/// Returns the exit status: 0 if a node has stored all of the input, and otherwise 1, with the reason printed to `err`.
/// If `command.program` fails, the channel ends as `lost` and the program's status is returned. The status is 127 if
/// the program cannot be started. [any] blocks
int runStream(const StreamCommand& command, int input, std::ostream& out, std::ostream& err,
              const std::function<bool()>& stopped);

}  // namespace sse::client
