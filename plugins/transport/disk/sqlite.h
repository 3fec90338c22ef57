#pragma once

#include <SQLiteCpp/Column.h>
#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>
#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

#include "sse/result.h"

struct sqlite3;

namespace sse::disk {

/// The classes in this folder throw Failure or SQLite::Exception internally. The plugin receives these as errors:
/// Code::LimitReached if the disk is full, Code::NotFound if the file was deleted, Code::Conflict if it is damaged,
/// Code::Unavailable if another node has locked it, Code::Unsupported if a newer version or another program wrote it,
/// and Code::System for everything else.
struct Failure {
  Error error;
};

/// Translates an error of SQLite. `database` supplies the system's error number, and may be null. [any]
Error errorOf(const SQLite::Exception& exception, sqlite3* database);

/// Returns the result of `call`, or the error that it throws with `path` as a prefix. [any]
template <typename Call>
auto guarded(const std::string& path, Call call, sqlite3* database = nullptr) -> Result<decltype(call())> {
  try {
    if constexpr (std::is_void_v<decltype(call())>) {
      call();
      return {};
    } else {
      return call();
    }
  } catch (const Failure& failure) {
    return Error{failure.error.code, path + ": " + failure.error.text};
  } catch (const SQLite::Exception& exception) {
    const auto error = errorOf(exception, database);
    return Error{error.code, path + ": " + error.text};
  }
}

/// How long a connection waits for a lock that another connection holds.
inline constexpr int kBusyTimeoutMs = 1'000;

/// Binary data, which is NULL if empty. It is not copied, so it must outlive the StatementRun.
struct Blob {
  std::string_view bytes;
};

/// Text for a parameter written as `CAST(? AS TEXT)`. It is not copied, so it must outlive the StatementRun.
struct BorrowedText {
  std::string_view text;
};

/// Text that is NULL if empty.
struct OptionalText {
  std::string_view text;
};

/// One execution of a prepared statement, with the values of its parameters in order. The destructor resets the
/// statement, which would otherwise keep its transaction open. Methods throw SQLite::Exception.
class StatementRun {
 public:
  template <typename... Values>
  explicit StatementRun(SQLite::Statement& statement, const Values&... values) : statement_(statement) {
    [[maybe_unused]] int index = 0;
    (bind(++index, values), ...);
  }
  ~StatementRun() { statement_.tryReset(); }
  StatementRun(const StatementRun&) = delete;
  StatementRun& operator=(const StatementRun&) = delete;

  /// Runs a statement that returns no rows. Returns the number of rows that it changed.
  int finish() { return statement_.exec(); }
  /// Advances to the next row. Returns false if there is none.
  bool next() { return statement_.executeStep(); }
  /// Columns are numbered from 0. Views are valid until `next`.
  [[nodiscard]] std::uint64_t number(int column) const {
    return static_cast<std::uint64_t>(statement_.getColumn(column).getInt64());
  }
  [[nodiscard]] std::string_view text(int column) const {
    const auto value = statement_.getColumn(column);
    return {static_cast<const char*>(value.getBlob()), static_cast<std::size_t>(value.getBytes())};
  }

 private:
  template <std::integral Number>
  void bind(int index, Number number) {
    statement_.bind(index, static_cast<std::int64_t>(number));
  }
  void bind(int index, std::string_view text) { statement_.bind(index, std::string(text)); }
  void bind(int index, const OptionalText& value) {
    value.text.empty() ? statement_.bind(index) : bind(index, value.text);
  }
  void bind(int index, const Blob& blob) {
    if (blob.bytes.empty()) return statement_.bind(index);
    statement_.bindNoCopy(index, blob.bytes.data(), static_cast<int>(blob.bytes.size()));
  }
  void bind(int index, const BorrowedText& value) {
    statement_.bindNoCopy(index, value.text.empty() ? "" : value.text.data(), static_cast<int>(value.text.size()));
  }

  SQLite::Statement& statement_;
};

/// The first column of the first row of a query, or 0 if there is no row.
template <typename... Values>
std::uint64_t selectNumber(SQLite::Statement& query, const Values&... values) {
  StatementRun row(query, values...);
  return row.next() ? row.number(0) : 0;
}

}  // namespace sse::disk
