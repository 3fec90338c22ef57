#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sse::postgres {

/// The object IDs of PostgreSQL's built-in types, which are the same in every version.
enum class SqlType : std::uint16_t {
  Boolean = 16,
  Bytea = 17,
  Bigint = 20,
  Text = 25,
  ByteaArray = 1001,
  BigintArray = 1016,
};

/// A statement's parameter in PostgreSQL's binary format. A value type that any thread may use.
struct Parameter {
  SqlType type;
  std::optional<std::string> value = {};  ///< empty for NULL

  static Parameter boolean(bool value) { return {SqlType::Boolean, std::string(1, value ? '\1' : '\0')}; }
  static Parameter bytea(std::string_view value) { return {SqlType::Bytea, std::string(value)}; }
  static Parameter text(std::string_view value) { return {SqlType::Text, std::string(value)}; }
  static Parameter bigint(std::int64_t value);
};

/// Builds a parameter of type `bytea[]`.
class ByteaArray {
 public:
  void add(std::string_view value);
  void addNull();
  [[nodiscard]] Parameter parameter() const;

 private:
  std::string elements_;
  std::uint32_t count_ = 0;
};

/// Builds a parameter of type `bigint[]`.
class BigintArray {
 public:
  void add(std::int64_t value);
  [[nodiscard]] Parameter parameter() const;

 private:
  std::string elements_;
  std::uint32_t count_ = 0;
};

/// Quotes a name, such as that of a schema, which cannot be passed as a parameter.
std::string quoteIdentifier(std::string_view name);

}  // namespace sse::postgres
