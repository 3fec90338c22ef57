#include "shared/postgres/rows.h"

#include "sse/units.h"

namespace sse::postgres {

bool Rows::has(int row, const char* column) const {
  return PQgetisnull(result_.get(), row, PQfnumber(result_.get(), column)) == 0;
}

std::string_view Rows::bytes(int row, const char* column) const {
  const int index = PQfnumber(result_.get(), column);
  if (PQgetisnull(result_.get(), row, index) != 0) return {};
  return {PQgetvalue(result_.get(), row, index), static_cast<std::size_t>(PQgetlength(result_.get(), row, index))};
}

std::int64_t Rows::integer(int row, const char* column) const {
  const auto value = bytes(row, column);
  if (value.empty()) return 0;
  if (PQbinaryTuples(result_.get()) == 0) return parseNumber<std::int64_t>(value).value_or(0);
  const bool negative = static_cast<unsigned char>(value.front()) >= 0x80;
  std::uint64_t bits = negative ? UINT64_MAX : 0;
  for (const char byte : value) bits = (bits << 8U) | static_cast<unsigned char>(byte);
  return static_cast<std::int64_t>(bits);
}

bool Rows::isTrue(int row, const char* column) const {
  return bytes(row, column) == (PQbinaryTuples(result_.get()) == 0 ? "t" : "\1");
}

}  // namespace sse::postgres
