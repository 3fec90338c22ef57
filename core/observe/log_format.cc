#include "observe/log_format.h"

#include <array>
#include <cstddef>
#include <cstdio>
#include <ctime>
#include <sys/stat.h>

#include "base/check.h"
#include "base/json_text.h"

namespace sse::observe {
namespace {

constexpr std::array<std::string_view, 4> kLevels = {"debug", "info", "warning", "error"};
constexpr std::array<std::string_view, 4> kSeverities = {"DEBUG", "INFO", "WARNING", "ERROR"};  // Google Cloud Logging
constexpr std::array<std::string_view, 4> kPriorities = {"<7>", "<6>", "<4>", "<3>"};           // syslog(3)

void appendControl(std::string& out, unsigned code) {
  std::array<char, 8> text{};
  std::snprintf(text.data(), text.size(), "\\u%04x", code);
  out += text.data();
}

std::string jsonString(std::string_view text) { return '"' + escaped(text) + '"'; }

/// A value that can stand in a text line without quotes.
bool plain(std::string_view value) {
  return !value.empty() &&
         value.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.,:/@%+*~[]") ==
             std::string_view::npos;
}

/// Behind the time, if any.
std::string textLine(const LogRecord& record) {
  std::string line(levelName(record.level));
  line.append(" ").append(escaped(record.component));
  if (!record.id.empty()) line.append(" ").append(escaped(record.id));
  line.append(": ").append(escaped(record.text));
  for (const auto& [key, value] : record.fields) {
    line.append(" ").append(escaped(key)).append("=").append(plain(value) ? value : jsonString(value));
  }
  return line;
}

std::string jsonLine(const LogRecord& record) {
  std::string line = R"({"time":")" + isoTime(record.time) + R"(","level":")";
  line.append(levelName(record.level)).append(R"(","component":)").append(jsonString(record.component));
  if (!record.id.empty()) line.append(R"(,"id":)").append(jsonString(record.id));
  line.append(R"(,"text":)").append(jsonString(record.text));
  if (!record.fields.empty()) {
    std::string separator = R"(,"fields":{)";
    for (const auto& [key, value] : record.fields) {
      line.append(separator).append(jsonString(key)).append(":").append(jsonString(value));
      separator = ",";
    }
    line += '}';
  }
  line.append(R"(,"severity":")").append(kSeverities.at(static_cast<std::size_t>(record.level)));
  return line + "\"}";
}

}  // namespace

std::string isoTime(std::chrono::system_clock::time_point time) {
  const auto ms = std::chrono::floor<std::chrono::milliseconds>(time).time_since_epoch().count();
  const auto part = static_cast<int>(((ms % 1000) + 1000) % 1000);
  const auto seconds = static_cast<std::time_t>((ms - part) / 1000);
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  std::array<char, 64> text{};
  const auto length = std::strftime(text.data(), text.size(), "%Y-%m-%dT%H:%M:%S", &utc);
  std::snprintf(text.data() + length, text.size() - length, ".%03dZ", part);
  return text.data();
}

std::string_view levelName(Level level) { return kLevels.at(static_cast<std::size_t>(level)); }

Level levelOf(std::string_view word) {
  std::size_t found = 0;
  while (found < kLevels.size() && kLevels[found] != word) ++found;
  SSE_CHECK(found < kLevels.size());
  return static_cast<Level>(found);
}

std::string escaped(std::string_view text) {
  std::string json;
  base::appendJsonString(json, text);
  std::string out;
  out.reserve(json.size());
  for (std::size_t i = 1; i + 1 < json.size(); ++i) {
    // JSON allows C1 controls (U+0080 to U+009F), but terminals obey them.
    const auto next = static_cast<unsigned char>(json[i + 1]);
    if (json[i] == '\xC2' && next < 0xA0) {
      appendControl(out, next);
      ++i;
    } else {
      out += json[i];
    }
  }
  return out;
}

LogFormat formatFor(LogFormat format, int fd, const char* journal_stream) {
  struct stat stream{};
  if (journal_stream == nullptr || ::fstat(fd, &stream) != 0) return format;
  if (journal_stream != std::to_string(stream.st_dev) + ":" + std::to_string(stream.st_ino)) return format;
  return format == LogFormat::Json ? LogFormat::JournalJson : LogFormat::JournalText;
}

std::string formatLine(LogFormat format, const LogRecord& record) {
  const std::string priority(kPriorities.at(static_cast<std::size_t>(record.level)));
  switch (format) {
    case LogFormat::Json: return jsonLine(record);
    case LogFormat::JournalJson: return priority + jsonLine(record);
    case LogFormat::JournalText: return priority + textLine(record);
    case LogFormat::Text: break;
  }
  return isoTime(record.time) + " " + textLine(record);
}

}  // namespace sse::observe
