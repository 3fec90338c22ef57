#include "shared/credentials/rereader.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "sse/file.h"

namespace sse::credentials {
namespace {

constexpr const char* kUnusable = "credential-file-unusable";
constexpr Duration kRetryInterval{1'000};
constexpr std::size_t kMaxFileMib = 16;

}  // namespace

Rereader::Rereader(Host& host, std::string option, Read read)
    : host_(host), option_(std::move(option)), read_(std::move(read)) {}

Rereader::~Rereader() { warnings_.clear(); }

void Rereader::reread() {
  const auto outcome = read_();
  if (outcome) {
    problem_.clear();
    retry_.cancel();
    return warnings_.clear();
  }
  retry_ = host_.loop().after(kRetryInterval, [this] { reread(); });
  if (std::exchange(problem_, outcome.error().text) == outcome.error().text) return;
  const auto text = problem_ + "; new connections use the previous value until the file is corrected";
  host_.log().write(Level::Warning, kUnusable, text);
  warnings_.tell(host_, {.id = kUnusable, .text = text, .about = option_});
}

Result<std::string> readRegularFile(const std::string& path) {
  std::error_code ignored;
  if (std::filesystem::is_other(path, ignored)) return invalid("expected a regular file, got a pipe or a device");
  return readFile(path, kMaxFileMib);
}

}  // namespace sse::credentials
