#include "shared/log_index/block.h"

#include <doctest/doctest.h>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "support/log_block_checks.h"

using namespace sse::log_index;

namespace {

std::string sampleBlock(const Hasher& hasher, std::uint32_t events, bool has_records) {
  std::vector<Entry> entries;
  for (std::uint32_t i = 1; i <= events; ++i) {
    const Location location{100 + i, has_records ? 104 : 0U, has_records ? 50 * i : 0, has_records ? 50 : 0U,
                            i % 2 == 0};
    entries.push_back({i % 8 < 4 ? i % 8 : 0, location});
  }
  return encodeBlock(hasher, {100, 100 + events}, entries);
}

/// All locations of a sample block, or nothing if the decoder reports damage.
std::optional<std::vector<Location>> decodeAll(const Hasher& hasher, const std::string& block) {
  const auto directory = Directory::decode(hasher, block);
  if (!directory) return std::nullopt;
  std::vector<Slice> slices;
  for (Hash hash = 0; hash < 4; ++hash) directory->select(hash, directory->range(), Direction::Forward, 9999, slices);
  std::vector<Location> locations;
  for (const auto& slice : slices) {
    const auto bytes = slice.offset < block.size() ? block.substr(slice.offset, slice.size) : "";
    if (!decodeSlice(hasher, slice, bytes, locations)) return std::nullopt;
  }
  return locations;
}

}  // namespace

TEST_CASE("the stored hash and block format do not change") {
  const Hasher hasher("log");
  CHECK(hasher.channel("news") == 522276168);
  CHECK(hasher.checksum(sampleBlock(hasher, 600, false), 0) == 2736721578);
  CHECK(hasher.checksum(sampleBlock(hasher, 600, true), 0) == 991242539);
}

TEST_CASE("every flipped bit and every truncation of a block is detected") {
  const Hasher hasher("log");
  const auto block = sampleBlock(hasher, 20, true);
  REQUIRE(decodeAll(hasher, block).value().size() == 20);
  for (std::size_t bit = 0; bit < 8 * block.size(); ++bit) {
    auto damaged = block;
    damaged[bit / 8] = static_cast<char>(damaged[bit / 8] ^ (1 << (bit % 8)));
    REQUIRE(!decodeAll(hasher, damaged));
    REQUIRE(!decodeAll(hasher, block.substr(0, bit / 8)));
  }
}

TEST_CASE("a block of another log is rejected") {
  CHECK(!Directory::decode(Hasher("other"), sampleBlock(Hasher("log"), 20, false)));
}

TEST_CASE("a list is rejected if it comes from another block than the directory") {
  const Hasher hasher("log");
  const auto first = encodeBlock(hasher, {0, 8}, {{1, {.number = 3}}});
  const auto second = encodeBlock(hasher, {0, 9}, {{1, {.number = 4}}});
  const auto size = Directory::encodedSize(first).value();
  CHECK(!decodeAll(hasher, first.substr(0, size) + second.substr(size)));
}

TEST_CASE("randomly changed blocks with correct checksums are decoded safely") {
  const Hasher hasher("log", 2);
  const std::vector samples{sampleBlock(hasher, 12, false), sampleBlock(hasher, 12, true),
                            sampleBlock(hasher, 900, false)};
  for (unsigned seed = 0; seed < 6000; ++seed) {
    std::minstd_rand random(seed + 1);
    auto block = samples[seed % samples.size()];
    for (auto changes = 1 + random() % 3; changes > 0; --changes) {
      const auto end = random() % 2 == 0 ? block.size() : 80;
      block[random() % end] = static_cast<char>(random() % 2 == 0 ? random() : random() % 4);
    }
    if (random() % 10 == 0) block.resize(random() % block.size());
    CAPTURE(seed);
    REQUIRE(checks::decodesSafely(hasher, block));
  }
}
