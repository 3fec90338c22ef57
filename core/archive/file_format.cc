#include "archive/file_format.h"

#include <algorithm>
#include <array>
#include <openssl/evp.h>
#include <utility>

#include "base/check.h"

namespace sse::archive {
namespace {

constexpr std::string_view kTrailerStart = R"({"type":"trailer",)";

}  // namespace

Checksum::Checksum() : digest_(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free) {
  SSE_CHECK(digest_ != nullptr && ::EVP_DigestInit_ex(digest_.get(), ::EVP_sha256(), nullptr) == 1);
}

void Checksum::add(std::string_view lines) {
  SSE_CHECK(::EVP_DigestUpdate(digest_.get(), lines.data(), lines.size()) == 1);
  lines_ += static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
}

std::string Checksum::trailer() const {
  const decltype(digest_) copy(::EVP_MD_CTX_new(), ::EVP_MD_CTX_free);
  std::array<unsigned char, 32> digest{};
  SSE_CHECK(copy != nullptr && ::EVP_MD_CTX_copy_ex(copy.get(), digest_.get()) == 1 &&
            ::EVP_DigestFinal_ex(copy.get(), digest.data(), nullptr) == 1);
  std::string line(kTrailerStart);
  line.append(R"("records":)").append(std::to_string(lines_ - 1)).append(R"(,"sha256":")");
  constexpr std::string_view kDigits = "0123456789abcdef";
  for (const auto byte : digest) line.append({kDigits[byte >> 4U], kDigits[byte & 15U]});
  return line.append("\"}\n");
}

Result<std::optional<Record>> Decoder::add(std::string_view line) {
  ++lines_;
  auto decoded = decode(line);
  if (!decoded) return invalid("line " + std::to_string(lines_) + ": " + decoded.error().text);
  return decoded;
}

Result<std::optional<Record>> Decoder::decode(std::string_view line) {
  const std::optional<Record> no_record;
  if (!trailer_.empty()) return invalid("expected the end of the file after its trailer");
  if (lines_ == 1) {
    auto header = parseHeader(line);
    if (!header) return header.error();
    header_ = *std::move(header);
  }
  if (!line.ends_with('\n')) return invalid("the file is truncated in the middle of this line");
  if (line.ends_with("\r\n")) {
    return invalid("expected a line feed, got CRLF; the file was converted as text, so copy it in binary mode");
  }
  if (line.starts_with(kTrailerStart)) {
    trailer_ = checksum_.trailer();
    if (line != trailer_) return invalid("the checksum does not match, so the file is damaged or was edited");
    return no_record;
  }
  checksum_.add(line);
  if (lines_ == 1) return no_record;
  auto record = parseRecord(line);
  if (!record) return record.error();
  const bool is_value = record->type == Record::Type::Value;
  if (has_values_ && !is_value) return invalid("expected only values after the first value");
  has_values_ = is_value;
  return std::optional(*std::move(record));
}

Result<void> Decoder::finish() const {
  if (lines_ == 0) return invalid("expected a file written by sse-cluster export, got an empty one");
  if (!trailer_.empty()) return {};
  return invalid("the file is truncated: expected a trailer after line " + std::to_string(lines_));
}

}  // namespace sse::archive
