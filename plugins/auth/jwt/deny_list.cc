#include "auth/jwt/deny_list.h"

#include <algorithm>
#include <tuple>

#include "auth/jwt/deny_mistakes.h"
#include "auth/jwt/deny_rows.h"

namespace sse::jwt {

Result<DenyList> DenyList::parse(std::string_view text, const std::stop_token& stop) {
  DenyList list;
  DenyMistakes mistakes;
  const auto read = readDenyRows(text, [&](const DenyRow& row) {
    list.entries_.push_back({credentialOf(row.identity), static_cast<std::uint32_t>(list.identities_.size()),
                             static_cast<std::uint32_t>(row.identity.size()), row.issued_before, row.until});
    list.identities_ += row.identity;
    mistakes.check(row);
    return !stop.stop_requested();
  });
  if (!read) return read.error();
  list.rows_ = list.entries_.size();
  list.warning_ = mistakes.warning();
  list.sortAndRemoveRedundant();
  return list;
}

std::string_view DenyList::identityOf(const Entry& entry) const {
  return std::string_view(identities_).substr(entry.offset, entry.size);
}

bool DenyList::precedes(const Entry& mine, const DenyList& other, const Entry& theirs) const {
  if (mine.credential != theirs.credential) return mine.credential < theirs.credential;
  if (const auto order = identityOf(mine).compare(other.identityOf(theirs)); order != 0) return order < 0;
  return std::tie(mine.issued_before, mine.until) > std::tie(theirs.issued_before, theirs.until);
}

void DenyList::sortAndRemoveRedundant() {
  std::ranges::sort(entries_, [this](const Entry& a, const Entry& b) { return precedes(a, *this, b); });
  // Remove each entry that a wider ban of the same user covers. An application may append a row at each logout, and
  // lookups would otherwise scan all rows of such a user.
  const auto covers_next = [this](const Entry& kept, const Entry& next) {
    return kept.credential == next.credential && kept.until >= next.until && identityOf(kept) == identityOf(next);
  };
  std::size_t kept = 0;
  for (const auto& entry : entries_) {
    if (kept == 0 || !covers_next(entries_[kept - 1], entry)) entries_[kept++] = entry;
  }
  entries_.resize(kept);
  entries_.shrink_to_fit();
  identities_.shrink_to_fit();
}

bool DenyList::denies(const Grant& grant, Time now) const {
  auto entry = std::ranges::lower_bound(entries_, grant.credential, {}, &Entry::credential);
  for (; entry != entries_.end() && entry->credential == grant.credential; ++entry) {
    if (now < entry->until && grant.issued < entry->issued_before && identityOf(*entry) == grant.identity) return true;
  }
  return false;
}

std::vector<std::uint64_t> DenyList::addedSince(const DenyList& before, Time now) const {
  std::vector<std::uint64_t> added;
  auto old = before.entries_.begin();
  for (const auto& entry : entries_) {
    while (old != before.entries_.end() && before.precedes(*old, *this, entry)) ++old;
    const bool is_new = old == before.entries_.end() || precedes(entry, before, *old);
    if (is_new && now < entry.until) added.push_back(entry.credential);
  }
  return added;
}

}  // namespace sse::jwt
