#pragma once

#include <string>

#include "shared/postgres/connection.h"
#include "sse/bus.h"

namespace sse::postgres::transport {

/// Knows the remedies for errors from the event log's functions. Owned by a Link. [control]
class Advice {
 public:
  explicit Advice(Bus& bus);
  Advice(const Advice&) = delete;
  Advice& operator=(const Advice&) = delete;

  /// Appends the remedy, if one is known. Commands in it are complete for the node's `role`, for the URL's `schema`,
  /// which may be empty, and for the postgres input if the node has it.
  [[nodiscard]] SqlError addTo(SqlError error, const std::string& role, const std::string& schema) const;

 private:
  [[nodiscard]] std::string setupStep(const std::string& role, const std::string& schema) const;

  bool has_input_ = false;
  Registration input_started_;
};

}  // namespace sse::postgres::transport
