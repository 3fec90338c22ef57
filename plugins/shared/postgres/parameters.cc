#include "shared/postgres/parameters.h"

#include <utility>

namespace sse::postgres {
namespace {

void appendInt32(std::string& out, std::uint32_t value) {
  for (const unsigned shift : {24U, 16U, 8U, 0U}) out += static_cast<char>(value >> shift);
}

void appendInt64(std::string& out, std::int64_t value) {
  appendInt32(out, static_cast<std::uint32_t>(static_cast<std::uint64_t>(value) >> 32U));
  appendInt32(out, static_cast<std::uint32_t>(value));
}

std::string arrayHeader(SqlType element, std::uint32_t count) {
  std::string out;
  appendInt32(out, 1);  // dimensions
  appendInt32(out, 1);  // may contain NULL
  appendInt32(out, static_cast<std::uint32_t>(element));
  appendInt32(out, count);
  appendInt32(out, 1);  // the first index
  return out;
}

}  // namespace

Parameter Parameter::bigint(std::int64_t value) {
  std::string bytes;
  appendInt64(bytes, value);
  return {SqlType::Bigint, std::move(bytes)};
}

void ByteaArray::add(std::string_view value) {
  appendInt32(elements_, static_cast<std::uint32_t>(value.size()));
  elements_ += value;
  ++count_;
}

void ByteaArray::addNull() {
  appendInt32(elements_, UINT32_MAX);  // a length of -1
  ++count_;
}

Parameter ByteaArray::parameter() const {
  return {SqlType::ByteaArray, arrayHeader(SqlType::Bytea, count_) + elements_};
}

void BigintArray::add(std::int64_t value) {
  appendInt32(elements_, sizeof value);
  appendInt64(elements_, value);
  ++count_;
}

Parameter BigintArray::parameter() const {
  return {SqlType::BigintArray, arrayHeader(SqlType::Bigint, count_) + elements_};
}

std::string quoteIdentifier(std::string_view name) {
  std::string out = "\"";
  for (const char each : name) out.append(each == '"' ? 2 : 1, each);
  return out + "\"";
}

}  // namespace sse::postgres
