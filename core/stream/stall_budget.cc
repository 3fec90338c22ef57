#include "stream/stall_budget.h"

#include <cstdint>
#include <utility>

namespace sse::stream {

StallBudget::Claim::Claim(StallBudget& budget, Session& session)
    : budget_(budget), place_(budget.order_.insert(budget.order_.end(), &session)) {}

StallBudget::Claim::~Claim() {
  set({}, buffer_ != nullptr);
  budget_.order_.erase(place_);
}

void StallBudget::Claim::set(Usage usage, bool is_in_node_budget) {
  const auto before = static_cast<std::int64_t>(budget_.used());
  budget_.private_bytes_ = budget_.private_bytes_ - usage_.private_bytes + usage.private_bytes;
  if (usage.partial) budget_.add(usage.partial);
  if (usage_.partial) budget_.remove(usage_.partial);
  if (usage.values != usage_.values) {
    if (usage.values) budget_.add(*usage.values);
    if (usage_.values) budget_.remove(*usage_.values);
  }
  usage_ = std::move(usage);
  budget_.gauge_.add(static_cast<std::int64_t>(budget_.used()) - before);

  const std::size_t entry_bytes = is_in_node_budget ? budget_.entry_bytes_ : 0;
  const std::size_t charged = std::exchange(budget_.charged_entry_bytes_, entry_bytes);
  budget_.buffers_.addShared(static_cast<std::int64_t>(entry_bytes) - static_cast<std::int64_t>(charged));
  if (!is_in_node_budget) return buffer_.reset();
  if (!buffer_) {
    buffer_ = std::make_unique<memory::Buffer>(budget_.buffers_,
                                               memory::Buffer::Callbacks{[this] { budget_.close_(**place_); }});
  }
  const std::size_t references = usage_.values ? usage_.values->capacity() * sizeof(channel::EntryRef) : 0;
  buffer_->set(memory::Use::Response, usage_.private_bytes + references);
}

void StallBudget::Claim::noteProgress(std::size_t bytes) {
  budget_.order_.splice(budget_.order_.end(), budget_.order_, place_);
  if (buffer_) buffer_->noteTransfer(bytes);
}

void StallBudget::add(const channel::EntryRef& entry) {
  if (++holders_[entry.get()] == 1) entry_bytes_ += entry->footprint();
}

void StallBudget::remove(const channel::EntryRef& entry) {
  const auto found = holders_.find(entry.get());
  if (--found->second > 0) return;
  holders_.erase(found);
  entry_bytes_ -= entry->footprint();
}

void StallBudget::add(const Entries& entries) {
  private_bytes_ += entries.capacity() * sizeof(channel::EntryRef);
  for (const auto& entry : entries) add(entry);
}

void StallBudget::remove(const Entries& entries) {
  private_bytes_ -= entries.capacity() * sizeof(channel::EntryRef);
  for (const auto& entry : entries) remove(entry);
}

}  // namespace sse::stream
