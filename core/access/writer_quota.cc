#include "access/writer_quota.h"

namespace sse::access {

void WriterQuota::set(const Limits& limits) {
  const std::lock_guard lock(mutex_);
  limits_ = limits;
}

std::unique_ptr<WriterQuota::Place> WriterQuota::enter(const std::string& who, std::size_t max_writers) {
  const std::lock_guard lock(mutex_);
  Use& use = uses_[who];
  if (use.writers >= limits_.writers || use.writers >= max_writers) return nullptr;
  ++use.writers;
  return std::make_unique<Place>(*this, who);
}

WriterQuota::Place::~Place() {
  const std::lock_guard lock(quota_.mutex_);
  const auto use = quota_.uses_.find(who_);
  quota_.bytes_ -= bytes_;
  use->second.bytes -= bytes_;
  if (--use->second.writers == 0) quota_.uses_.erase(use);
}

bool WriterQuota::Place::resize(std::size_t bytes) {
  if (bytes == bytes_) return true;
  const std::lock_guard lock(quota_.mutex_);
  Use& use = quota_.uses_.at(who_);
  const std::size_t of_all = quota_.bytes_ - bytes_ + bytes;
  const std::size_t own = use.bytes - bytes_ + bytes;
  const bool asks = bytes > bytes_ && own > kMinShare;
  if (asks && (of_all > quota_.limits_.bytes || own > quota_.limits_.bytes / 2)) return false;
  quota_.bytes_ = of_all;
  use.bytes = own;
  bytes_ = bytes;
  return true;
}

}  // namespace sse::access
