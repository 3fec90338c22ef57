#include "auth/jwt/bans.h"

#include <condition_variable>
#include <mutex>
#include <utility>

#include "sse/messages.h"

namespace sse::jwt {
namespace {

/// How many hex digits of the file's SHA-256 the digest metric holds: few enough for Prometheus to print it exactly.
constexpr std::size_t kDigestDigits = 12;

}  // namespace

Bans::Bans(Host& host)
    : host_(host),
      rows_(host.metrics().gauge("sse_jwt_deny_rows", "rows in the version of jwt.deny_file that is in force")),
      digest_(host.metrics().gauge("sse_jwt_deny_digest",
                                   "first 48 bits of the SHA-256 of the version of jwt.deny_file that is in force")),
      failing_(host.metrics().gauge("sse_jwt_deny_failing", "1 if jwt.deny_file is unreadable or invalid")) {}

Result<void> Bans::watch(const std::string& path) {
  if (path == path_) return {};
  DenyFile file(path, list_);
  auto version = path.empty() ? DenyFile::Version() : file.read();
  if (!version) return version.error();
  stop();
  path_ = path;
  install(std::move(*version));
  if (path.empty()) return {};
  watching_.emplace();
  thread_ = std::jthread([this, file = std::move(file), watching = watchOf(watching_)](
                             const std::stop_token& stop) mutable { pollUntilStopped(stop, file, watching); });
  return {};
}

void Bans::stop() {
  thread_ = {};
  watching_.reset();
  warnings_.clear();
}

bool Bans::denies(const Grant& grant, Time now) const {
  if (!has_rows_.load()) return false;
  const std::shared_lock lock(mutex_);
  return list_->denies(grant, now);
}

void Bans::pollUntilStopped(const std::stop_token& stop, DenyFile& file, const Lifetime::Watch& watching) {
  std::mutex mutex;
  std::condition_variable_any wake;
  std::unique_lock lock(mutex);
  while (!wake.wait_for(lock, stop, DenyFile::kPollInterval, [&stop] { return stop.stop_requested(); })) {
    auto change = file.poll(stop);
    if (!change) continue;
    host_.loop().post([this, watching, change = *std::move(change)]() mutable {
      if (watching.expired()) return;
      change ? install(std::move(*change)) : warn(change.error().text);
    });
  }
}

void Bans::install(DenyFile::Version version) {
  {
    const std::unique_lock lock(mutex_);
    list_.swap(version.list);
  }
  has_rows_.store(list_->rows() > 0);
  const auto added = version.revoked.size();
  if (added > 0) host_.bus().publish(CredentialsRevoked{std::move(version.revoked)});
  rows_.set(static_cast<std::int64_t>(list_->rows()));
  digest_.set(path_.empty() ? 0 : std::stoll(version.sha256.substr(0, kDigestDigits), nullptr, 16));
  failing_.set(0);
  warnings_.clear();
  if (path_.empty()) return;
  host_.log().write(
      Level::Info, "jwt-deny-loaded", "the deny file was loaded",
      {{"rows", std::to_string(list_->rows())}, {"new_bans", std::to_string(added)}, {"sha256", version.sha256}});
  if (list_->warning().empty()) return;
  host_.log().write(Level::Warning, "jwt-deny-ineffective", list_->warning());
  warnings_.tell(host_, {"jwt-deny-ineffective", list_->warning(), path_});
}

void Bans::warn(const std::string& problem) {
  const auto text = problem + "; the previous list remains in force";
  failing_.set(1);
  host_.log().write(Level::Warning, "jwt-deny-unreadable", text);
  warnings_.tell(host_, {"jwt-deny-unreadable", text, path_});
}

}  // namespace sse::jwt
