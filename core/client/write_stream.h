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

/// `sse-cluster publish --stream`, as the command line has it.
struct StreamCommand {
  std::string url{};
  std::vector<Url> nodes{};  ///< `url`, then those of --fallback
  std::string content_type{};
  std::string query{};  ///< what the flags add to a PUT: "new=true&ttl=1h"
  std::string key{};    ///< Idempotency-Key
  Duration writer_timeout = std::chrono::seconds(10);
  Access access{};
  std::vector<std::string> program{};  ///< with its arguments: its output is sent in place of the input
};

/// Whether `flags` have `stream`, or one that is of use only beside it. [any]
bool meansStream(const std::map<std::string, std::string>& flags);

/// Reads `URL [-]`, the flags `stream`, `format`, `new`, `no-end`, `writer-timeout`, `ttl`, `idempotency-key`,
/// `fallback` and those of Access. The error says what is wrong; it is the user's. [any]
Result<StreamCommand> parseStream(const std::vector<std::string>& positional,
                                  const std::map<std::string, std::string>& flags);

/// Sends what the descriptor `input` brings as one body that grows, and prints the last id on `out`. After a failure
/// that may pass, it resumes at the next address of the nodes. It gives up after three times the writer's timeout.
/// Once `stopped`, which is asked every 100 ms, it ends the channel as stopped. The exit status: 0 if a node has stored
/// all of the input, else 1 with the reason on `err`. If the program fails, the channel ends as lost, and the status is
/// the program's; 127 if it cannot be run. [any] blocks
int runStream(const StreamCommand& command, int input, std::ostream& out, std::ostream& err,
              const std::function<bool()>& stopped);

}  // namespace sse::client
