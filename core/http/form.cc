#include "http/form.h"

#include <array>

#include "base/utf8.h"
#include "http/charset.h"
#include "http/uri.h"

namespace sse::http {
namespace {

constexpr std::string_view kFields[] = {"data", "event", "id", "retry", "_charset_"};
enum Field : std::size_t { kDataField, kEventField, kIdField, kRetryField, kCharsetField, kUnknownField };
using Values = std::array<std::optional<std::string>, kUnknownField>;

Field fieldOf(std::string_view name) {
  std::size_t field = 0;
  while (field < kUnknownField && kFields[field] != name) ++field;
  return static_cast<Field>(field);
}

/// Converts `value` to UTF-8 in place.
Result<void> convertField(Field field, std::string& value, std::string_view charset) {
  if (!charset.empty()) {
    auto converted = toUtf8(value, charset);
    if (!converted) return std::move(converted).error();
    value = std::move(converted).value();
  }
  if (base::validUtf8(value)) return {};
  return memberError(kFields[field], "expected UTF-8, or a _charset_ field that names another charset");
}

/// Collects the fields of a form and builds a PublishBody from them.
class Fields {
 public:
  void take(const std::string& name, std::string value) {
    const auto field = fieldOf(name);
    if (field == kUnknownField) return body_.ignore(name);
    if (values_[field] && outcome_) outcome_ = memberError(name, "specified more than once");
    values_[field] = std::move(value);
  }
  /// Validates the collected fields and returns the body, whose `data` points into `kept`.
  Result<PublishBody> finish(std::string_view charset, std::string& kept);

 private:
  PublishBody body_;
  Values values_;
  Result<void> outcome_;
};

Result<PublishBody> Fields::finish(std::string_view charset, std::string& kept) {
  if (!outcome_) return std::move(outcome_).error();
  if (values_[kCharsetField]) charset = *values_[kCharsetField];
  for (const auto field : {kDataField, kEventField, kIdField, kRetryField}) {
    auto& value = values_[field];
    if (!value || value->empty()) {
      value.reset();
    } else if (auto converted = convertField(field, *value, charset); !converted) {
      return std::move(converted).error();
    }
  }
  if (values_[kDataField]) {
    kept = *std::move(values_[kDataField]);
    body_.data = kept;
  }
  body_.event = std::move(values_[kEventField]);
  body_.id = std::move(values_[kIdField]);
  if (values_[kRetryField]) {
    if (auto set = body_.setRetry(*values_[kRetryField]); !set) return std::move(set).error();
  }
  if (auto complete = body_.checkComplete(); !complete) return std::move(complete).error();
  return std::move(body_);
}

/// Extracts the field name from a part's headers. Some clients omit the quotes.
std::string partName(std::string_view headers) {
  constexpr std::string_view kName = "; name=";
  const auto at = headers.find(kName);
  if (at == std::string_view::npos) return {};
  headers.remove_prefix(at + kName.size());
  if (!headers.starts_with('"')) return std::string(headers.substr(0, headers.find_first_of(";\r")));
  headers.remove_prefix(1);
  return std::string(headers.substr(0, headers.find('"')));
}

}  // namespace

bool isPublishForm(std::string_view text) {
  bool found = false;
  // "data" without '=' is plain text, not a field.
  forEachParam(text, [&](std::string_view name, std::string_view value) {
    found = found || (value.data() != nullptr && formDecode(name) == kFields[kDataField]);
  });
  return found;
}

bool isOtherForm(std::string_view text) {
  constexpr std::string_view kNames = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-.[]%";
  const auto equals = text.find_first_not_of(kNames);
  if (equals == 0 || equals == std::string_view::npos || text[equals] != '=') return false;
  // Rule out base64, whose '=' is trailing padding, and text with white space, which a form would escape.
  return equals + 1 < text.size() && text[equals + 1] != '=' && text.find_first_of(" \n") == std::string_view::npos;
}

Result<PublishBody> scanForm(std::string_view text, std::string_view charset, std::string& kept) {
  Fields fields;
  forEachParam(
      text, [&](std::string_view name, std::string_view value) { fields.take(formDecode(name), formDecode(value)); });
  return fields.finish(charset, kept);
}

Result<PublishBody> scanMultipart(std::string_view text, std::string_view charset, std::string& kept) {
  constexpr std::string_view kLine = "\r\n";
  constexpr std::string_view kEmptyLine = "\r\n\r\n";
  // The first line is the boundary, which some clients forget to name in Content-Type.
  const auto boundary = std::string(kLine) + std::string(text.substr(0, text.find(kLine)));
  text.remove_prefix(boundary.size() - kLine.size());
  Fields fields;
  while (text.starts_with(kLine)) {
    const auto head = text.find(kEmptyLine);
    const auto end = head == std::string_view::npos ? head : text.find(boundary, head + kEmptyLine.size());
    if (end == std::string_view::npos) break;
    const auto begin = head + kEmptyLine.size();
    fields.take(partName(text.substr(0, head)), std::string(text.substr(begin, end - begin)));
    text.remove_prefix(end + boundary.size());
  }
  if (boundary.starts_with("\r\n--") && text.starts_with("--")) return fields.finish(charset, kept);
  return Error{Code::InvalidArgument, "body: expected valid multipart/form-data, as sent by curl -F data=hello URL"};
}

}  // namespace sse::http
