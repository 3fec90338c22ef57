#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "sse/host.h"
#include "sse/result.h"

namespace sse::http_client {

using Addresses = std::vector<std::string>;  ///< numeric IP addresses, the preferred one first

/// Finds the addresses of a name. Blocks. [worker]
using Names = std::function<Result<Addresses>(const std::string& name)>;

/// Resolves one server's name on a worker. Concurrent callers share one lookup, and its addresses are cached for ten
/// seconds. Addresses that have failed are listed last. Owned by that server's pool. [control]
class Resolver {
 public:
  using Found = std::function<void(const Result<Addresses>& addresses)>;

  Resolver(Host& host, std::string name, Names names);
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  /// Calls `found` after `ask` has returned, unless this object or `asker` has been destroyed by then.
  void ask(std::weak_ptr<const void> asker, Found found);
  /// Reports that `address` has failed. It is listed last from now on, and the next `ask` waits for a new lookup.
  void avoid(const std::string& address);

 private:
  struct Waiting {
    std::weak_ptr<const void> asker;
    Found found;
  };

  void lookUp();
  void order(Addresses& addresses);
  void settle(Result<Addresses> addresses);

  Host& host_;
  const std::string name_;
  const Names names_;
  bool looking_ = false;
  std::vector<Waiting> waiting_;
  Result<Addresses> known_{Addresses{}};
  Clock::time_point good_until_{};
  Addresses avoided_;  ///< failed addresses, the most recent failure last
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace sse::http_client
