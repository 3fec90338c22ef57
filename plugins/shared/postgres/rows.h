#pragma once

#include <cstdint>
#include <libpq-fe.h>
#include <memory>
#include <string>
#include <string_view>

namespace sse::postgres {

/// The result of a statement, in text or binary format. Copies share the data.
class Rows {
 public:
  explicit Rows(PGresult* result = nullptr) : result_(result, PQclear) {}

  [[nodiscard]] int size() const { return PQntuples(result_.get()); }
  /// Returns false for NULL, and for a row or column that does not exist.
  [[nodiscard]] bool has(int row, const char* column) const;
  /// Returns the value as the server sent it, or an empty string for NULL. Valid while this object or a copy exists.
  [[nodiscard]] std::string_view bytes(int row, const char* column) const;
  [[nodiscard]] std::string text(int row, const char* column) const { return std::string(bytes(row, column)); }
  /// Reads a smallint, integer or bigint. Returns 0 for NULL.
  [[nodiscard]] std::int64_t integer(int row, const char* column) const;
  [[nodiscard]] bool isTrue(int row, const char* column) const;

 private:
  std::shared_ptr<PGresult> result_;
};

}  // namespace sse::postgres
