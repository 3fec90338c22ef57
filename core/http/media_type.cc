#include "http/media_type.h"

#include <algorithm>
#include <utility>

#include "http/types.h"

namespace sse::http {
namespace {

constexpr std::pair<std::string_view, MediaType> kTypes[] = {
    {"application/json", MediaType::Json},
    {"text/plain", MediaType::Text},
    {"application/x-www-form-urlencoded", MediaType::Form},
    {"application/x-ndjson", MediaType::Ndjson},
    {"application/ndjson", MediaType::Ndjson},
    {"application/jsonl", MediaType::Ndjson},
    {"multipart/form-data", MediaType::Multipart},
    {"text/html", MediaType::Html},
    {"text/vnd.turbo-stream.html", MediaType::Html},
    {"text/event-stream", MediaType::EventStream},
};

/// Without the "x-" that some have in front.
constexpr std::string_view kCodings[] = {"gzip",          "deflate", "br",   "zstd", "compress", "snappy",
                                         "snappy-framed", "lz4",     "lzma", "xz",   "bzip2"};

std::string_view trimmed(std::string_view text) {
  const auto is_space = [](char c) { return c == ' ' || c == '\t'; };
  while (!text.empty() && is_space(text.back())) text.remove_suffix(1);
  while (!text.empty() && is_space(text.front())) text.remove_prefix(1);
  return text;
}

/// Takes what stands before the next `separator` off `text`.
std::string_view takePart(std::string_view& text, char separator) {
  const auto part = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return trimmed(part);
}

}  // namespace

MediaType mediaType(std::string_view content_type) {
  if (content_type.empty()) return MediaType::None;
  if (content_type == "application/json") return MediaType::Json;  // most publishes
  const auto type = trimmed(content_type.substr(0, content_type.find(';')));
  for (const auto& [name, media] : kTypes) {
    // Nearly all clients write it like this.
    if (type == name || sameWithoutCase(type, name)) return media;
  }
  return MediaType::Other;
}

std::string_view charsetOf(std::string_view content_type) {
  const auto parameters = content_type.find(';');
  if (parameters == std::string_view::npos) return {};
  content_type.remove_prefix(parameters + 1);
  while (!content_type.empty()) {
    auto value = takePart(content_type, ';');
    if (!sameWithoutCase(takePart(value, '='), "charset")) continue;
    value = trimmed(value);
    if (value.size() >= 2 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
    return sameWithoutCase(value, "utf-8") || sameWithoutCase(value, "utf8") ? std::string_view() : value;
  }
  return {};
}

std::string_view codingOf(std::string_view content_encoding) {
  while (!content_encoding.empty()) {
    const auto coding = takePart(content_encoding, ',');
    const auto name = sameWithoutCase(coding.substr(0, 2), "x-") ? coding.substr(2) : coding;
    const auto is_name = [name](std::string_view known) { return sameWithoutCase(name, known); };
    if (std::ranges::any_of(kCodings, is_name)) return coding;
  }
  return {};
}

bool acceptsGzip(std::string_view accept_encoding) {
  while (!accept_encoding.empty()) {
    auto weight = takePart(accept_encoding, ',');
    if (!sameWithoutCase(takePart(weight, ';'), "gzip")) continue;
    return weight.empty() || weight.find_first_of("123456789") != std::string_view::npos;
  }
  return false;
}

}  // namespace sse::http
