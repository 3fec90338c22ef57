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

/// How the classes of this folder fail: inside they throw, as SQLite's wrapper does, and nothing thrown leaves them.
/// Code::LimitReached if the disk is full, Code::NotFound if the file was deleted, Code::Conflict if it is damaged,
/// Code::Unavailable if another node has it, Code::Unsupported if a newer version or another program wrote it,
/// Code::System for everything else.
struct Failure {
  Error error;
};

/// What SQLite's error means. `database` knows what the system said; null: nobody does. [any]
Error errorOf(const SQLite::Exception& exception, sqlite3* database);

/// Calls `call`, and gives what it returns or the error that it throws, with the path of the file in front. [any]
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

/// How long a connection waits for another one to the same file.
inline constexpr int kPatienceMs = 1'000;

/// Bytes that are no text. None are stored as NULL.
struct Blob {
  std::string_view bytes;
};

/// Text, of which none is stored as NULL.
struct OptionalText {
  std::string_view text;
};

/// One run of a prepared statement, with the values of its `?` in order. It ends with this object, as an open one would
/// hold up others. Everything throws SQLite::Exception.
class StatementRun {
 public:
  template <typename... Values>
  explicit StatementRun(SQLite::Statement& statement, const Values&... values) : statement_(statement) {
    [[maybe_unused]] int place = 0;
    (bind(++place, values), ...);
  }
  ~StatementRun() { statement_.tryReset(); }
  StatementRun(const StatementRun&) = delete;
  StatementRun& operator=(const StatementRun&) = delete;

  /// Runs a statement that returns no rows. Gives the number of rows that it changed.
  int finish() { return statement_.exec(); }
  /// Goes to the next row; false: there is none.
  bool next() { return statement_.executeStep(); }
  /// Columns of this row count from 0. Views are good until `next`.
  [[nodiscard]] std::uint64_t number(int column) const {
    return static_cast<std::uint64_t>(statement_.getColumn(column).getInt64());
  }
  [[nodiscard]] std::string_view text(int column) const {
    const auto value = statement_.getColumn(column);
    return {static_cast<const char*>(value.getBlob()), static_cast<std::size_t>(value.getBytes())};
  }

 private:
  template <std::integral Number>
  void bind(int place, Number number) {
    statement_.bind(place, static_cast<std::int64_t>(number));
  }
  void bind(int place, std::string_view text) { statement_.bind(place, std::string(text)); }
  void bind(int place, const OptionalText& value) {
    value.text.empty() ? statement_.bind(place) : bind(place, value.text);
  }
  void bind(int place, const Blob& blob) {
    if (blob.bytes.empty()) return statement_.bind(place);
    statement_.bind(place, blob.bytes.data(), static_cast<int>(blob.bytes.size()));
  }

  SQLite::Statement& statement_;
};

}  // namespace sse::disk
