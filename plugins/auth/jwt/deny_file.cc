#include "auth/jwt/deny_file.h"

#include <array>
#include <openssl/sha.h>
#include <sys/stat.h>
#include <utility>

#include "sse/file.h"

namespace sse::jwt {
namespace {

/// Returns a text that changes when the file is written, replaced or removed, or when its permissions change.
std::string stampOf(const std::string& path) {
  struct stat state{};
  if (::stat(path.c_str(), &state) != 0) return "missing";
  return std::to_string(state.st_dev) + ":" + std::to_string(state.st_ino) + ":" + std::to_string(state.st_size) + ":" +
         std::to_string(state.st_ctim.tv_sec) + "." + std::to_string(state.st_ctim.tv_nsec);
}

Result<std::string> readRegularFile(const std::string& path) {
  struct stat state{};
  // Opening a pipe could block forever.
  if (::stat(path.c_str(), &state) == 0 && !S_ISREG(state.st_mode)) return invalid("expected a regular file");
  return readFile(path, DenyFile::kMaxMib);
}

std::string sha256Hex(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
  std::string hex;
  for (const auto byte : digest) hex.append(1, kDigits[byte / 16]).append(1, kDigits[byte % 16]);
  return hex;
}

}  // namespace

DenyFile::DenyFile(std::string path, std::shared_ptr<const DenyList> current)
    : path_(std::move(path)), list_(std::move(current)) {}

Result<DenyFile::Version> DenyFile::read(const std::stop_token& stop) {
  const auto failed = [this](const std::string& why) { return invalid("jwt.deny_file: " + path_ + ": " + why); };
  // Record the file's metadata first, so that the next poll notices a write that overlaps this read.
  stamp_ = stampOf(path_);
  const auto text = readRegularFile(path_);
  if (!text) return failed(text.error().text);
  std::vector<std::uint64_t> revoked;
  if (auto sha256 = sha256Hex(*text); sha256 != sha256_) {
    sha256_ = std::move(sha256);
    auto list = DenyList::parse(*text, stop);
    parse_problem_ = list ? "" : list.error().text;
    if (list) {
      revoked = list->addedSince(*list_, std::chrono::system_clock::now());
      list_ = std::make_shared<const DenyList>(std::move(*list));
    }
  }
  if (!parse_problem_.empty()) return failed(parse_problem_);
  return Version{list_, sha256_, std::move(revoked)};
}

std::optional<Result<DenyFile::Version>> DenyFile::poll(const std::stop_token& stop) {
  unchanged_polls_ = stampOf(path_) == stamp_ ? unchanged_polls_ + 1 : 0;
  // Two cases need another read although the metadata is unchanged. File times are coarse, so a second write can go
  // unnoticed: read once more when the file has settled. An error such as EMFILE can clear while the file stays the
  // same: retry periodically.
  const bool read_again =
      unchanged_polls_ == kSettlingPolls || (!problem_.empty() && unchanged_polls_ % kSettlingPolls == 0);
  if (unchanged_polls_ == 0 || read_again) {
    const auto before = list_;
    auto version = read(stop);
    problem_ = version ? "" : version.error().text;
    if (version) {
      failed_polls_ = 0;
      const bool recovered = !std::exchange(reported_problem_, {}).empty();
      if (recovered || list_ != before) return version;
    }
  }
  if (problem_.empty() || ++failed_polls_ <= kSettlingPolls || problem_ == reported_problem_) return std::nullopt;
  reported_problem_ = problem_;
  return Result<Version>(invalid(problem_));
}

}  // namespace sse::jwt
