#include "presence/reader_lists.h"

#include <algorithm>
#include <utility>

namespace sse::presence {
namespace {

constexpr std::size_t kWordBits = 64;

std::uint64_t wordAt(const std::vector<std::uint64_t>& bits, std::size_t word) {
  return word < bits.size() ? bits[word] : 0;
}

bool hasBit(const std::vector<std::uint64_t>& bits, std::size_t index) {
  return (wordAt(bits, index / kWordBits) >> (index % kWordBits) & 1) != 0;
}

void setBit(std::vector<std::uint64_t>& bits, std::size_t index, bool value) {
  if (hasBit(bits, index) == value) return;
  bits.resize(std::max(bits.size(), index / kWordBits + 1));
  bits[index / kWordBits] ^= std::uint64_t{1} << (index % kWordBits);
}

void addBits(std::vector<std::uint64_t>& bits, const std::vector<std::uint64_t>& more) {
  bits.resize(std::max(bits.size(), more.size()));
  for (std::size_t word = 0; word < more.size(); ++word) bits[word] |= more[word];
}

}  // namespace

void ReaderLists::replace(Reader reader, const std::vector<PresentClient>& clients) {
  makeRoom(clients.size());
  lists_[reader] = {.clients = bitsOf(clients)};
  settled_ = false;
}

void ReaderLists::apply(Reader reader, const ParsedMove& move, bool may_be_dropped) {
  makeRoom(1);
  const auto found = lists_.find(reader);
  if (found == lists_.end() || found->second.outdated) return;
  List& list = found->second;
  const auto index = indexOf(move.client);
  if (may_be_dropped && hasBit(list.clients, index) != move.joined) return invalidate(reader);
  setBit(list.clients, index, move.joined);
  setBit(list.wrong, index, false);
  settled_ = false;
}

void ReaderLists::invalidate(Reader reader) {
  lists_[reader] = {.outdated = true};
  settled_ = false;
}

void ReaderLists::compare(const std::vector<PresentClient>& clients) {
  makeRoom(clients.size());
  const Bits expected = bitsOf(clients);
  Bits used = expected;
  settled_ = true;
  for (auto& [reader, list] : lists_) {
    if (!list.outdated) compareOne(list, expected);
    addBits(used, list.clients);
    settled_ = settled_ && !list.outdated && list.wrong.empty();
  }
  releaseIndexesExcept(used);
}

void ReaderLists::compareOne(List& list, const Bits& expected) {
  Bits wrong;
  for (std::size_t word = 0; word < std::max(list.clients.size(), expected.size()); ++word) {
    const auto difference = wordAt(list.clients, word) ^ wordAt(expected, word);
    if (difference == 0) continue;
    if ((difference & wordAt(list.wrong, word)) != 0) {
      list = {.outdated = true};
      return;
    }
    wrong.resize(word + 1);
    wrong[word] = difference;
  }
  list.wrong = std::move(wrong);
}

std::vector<ReaderLists::Reader> ReaderLists::outdated() const {
  std::vector<Reader> found;
  for (const auto& [reader, list] : lists_) {
    if (list.outdated) found.push_back(reader);
  }
  return found;
}

void ReaderLists::makeRoom(std::size_t count) {
  if (indexes_.size() + count <= kMaxClients) return;
  for (auto& [reader, list] : lists_) list = {.outdated = true};
  indexes_.clear();
  free_indexes_.clear();
  settled_ = false;
}

std::size_t ReaderLists::indexOf(const std::string& client) {
  // If no index is free, the indexes 0 to size - 1 are all in use, so the size is the next one.
  const auto next = free_indexes_.empty() ? indexes_.size() : free_indexes_.back();
  const auto [entry, added] = indexes_.try_emplace(client, next);
  if (added && !free_indexes_.empty()) free_indexes_.pop_back();
  return entry->second;
}

ReaderLists::Bits ReaderLists::bitsOf(const std::vector<PresentClient>& clients) {
  Bits bits;
  for (const auto& client : clients) setBit(bits, indexOf(client.client), true);
  return bits;
}

void ReaderLists::releaseIndexesExcept(const Bits& used) {
  std::erase_if(indexes_, [&](const auto& entry) {
    if (hasBit(used, entry.second)) return false;
    free_indexes_.push_back(entry.second);
    return true;
  });
}

}  // namespace sse::presence
