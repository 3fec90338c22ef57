#include "http/http2_request.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

namespace sse::http {
namespace {

/// Whether `text` may stand in a line of a head: anything that ends a line there would begin another header.
bool isOneLine(std::string_view text) {
  return std::ranges::none_of(text, [](unsigned char c) { return (c < 0x20 && c != '\t') || c == 0x7f; });
}

bool isOneWord(std::string_view text) { return isOneLine(text) && text.find_first_of(" \t") == std::string_view::npos; }

}  // namespace

void Http2Request::refuse(int status, std::string_view detail) {
  if (problem_.status == 0) http::refuse(problem_, status, detail);
  std::string().swap(body_);
}

void Http2Request::addField(std::string_view name, std::string_view value, std::size_t limit) {
  list_size_ += name.size() + value.size() + 32;
  if (list_size_ > limit) {
    return refuse(431, "headers: expected at most " + std::to_string(limit) + " bytes (limits.headers)");
  }
  const bool pseudo = !name.empty() && name.front() == ':';
  if (!isOneLine(value) || (pseudo && !isOneWord(value))) return refuse(400, "headers: unexpected bytes in a value");
  if (name == ":method") {
    method_ = value;
  } else if (name == ":path") {
    path_ = value;
  } else if (name == ":authority") {
    authority_ = value;
  } else if (name == "cookie") {
    // RFC 9113 8.2.3: crumbs of one header.
    cookie_.append(cookie_.empty() ? "" : "; ").append(value);
  } else if (!pseudo && !(name == "host" && !authority_.empty())) {
    if (name == "content-length") takeLength(value);
    has_host_ = has_host_ || name == "host";
    expects_continue_ = expects_continue_ || (name == "expect" && !value.empty());
    fields_.append(name).append(": ").append(value).append("\r\n");
  }
}

/// The parser of heads judges what is no number.
void Http2Request::takeLength(std::string_view value) {
  has_length_ = true;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), length_);
  if (error == std::errc::result_out_of_range) length_ = std::numeric_limits<std::uint64_t>::max();
}

std::string Http2Request::firstLines() const {
  std::string head = method_ + " " + path_ + " HTTP/1.1\r\n";
  if (!has_host_) head.append("host: ").append(authority_).append("\r\n");
  if (!cookie_.empty()) head.append("cookie: ").append(cookie_).append("\r\n");
  return head;
}

void Http2Request::endFields(std::size_t limit) {
  fields_ended_ = true;
  if (length_ > limit && !in_pieces_) refuse(413, tooLarge(limit, std::to_string(length_)));
  fields_.insert(0, firstLines());
}

bool Http2Request::addPiece(std::string_view bytes) {
  const bool first = pieces_.empty();
  pieces_ += bytes;
  return first;
}

void Http2Request::addBody(std::string_view bytes, std::size_t limit) {
  if (problem_.status != 0) return;
  if (body_.size() + bytes.size() > limit) {
    return refuse(413, tooLarge(limit, "more"));
  }
  // Growing by doubling would need up to twice the memory of the body. Beyond the first window, it has a reservation.
  constexpr std::size_t kFirstWindow = 64 << 10;
  if (body_.size() >= kFirstWindow && length_ > body_.capacity() && length_ <= limit) body_.reserve(length_);
  body_ += bytes;
}

std::string Http2Request::takeText() {
  std::string text = std::move(fields_);
  const bool tells = !body_.empty() || method_ == "POST";
  if (!has_length_ && tells) text += "content-length: " + std::to_string(body_.size()) + "\r\n";
  text += "\r\n";
  text += body_;
  std::string().swap(body_);
  return text;
}

}  // namespace sse::http
