#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "sse/values.h"
#include "transport/postgres/session.h"

namespace sse::postgres::transport {

/// Reads and writes the saved copy of the current values (sse/values.h). Owned by the EventLog. [control]
class ValueTable {
 public:
  ValueTable(Host& host, Session& session);

  /// Requests fail until a new session has read the log to its end, and the node thus knows of any loss.
  void open() { is_open_ = true; }
  void close() { is_open_ = false; }

 private:
  using Decode = std::function<void(const Rows& rows, CopyAnswered& response)>;

  void readState(std::uint64_t ticket);
  void readRows(std::uint64_t ticket, std::string_view cursor);
  void save(const CopyOffered& offered);
  void call(std::uint64_t ticket, std::string_view function, std::vector<Parameter> arguments, Decode decode);
  void fail(std::uint64_t ticket, const std::string& why);

  Host& host_;
  Session& session_;
  bool is_open_ = false;
  std::vector<Registration> subscriptions_;
};

}  // namespace sse::postgres::transport
