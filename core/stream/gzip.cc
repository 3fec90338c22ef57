#include "stream/gzip.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <mutex>

#define ZLIB_CONST
#include <zlib.h>

#include "base/check.h"
#include "base/utf8.h"
#include "channel/position.h"
#include "sse/file.h"

namespace sse::stream {
namespace {

constexpr std::size_t kMaxExamples = 4096;  ///< in bytes; every client decompresses the examples with each event
constexpr std::size_t kWindow = 32768;      ///< maximum distance of a DEFLATE back-reference, in bytes

const Bytef* bytesOf(std::string_view text) { return reinterpret_cast<const Bytef*>(text.data()); }

std::uint32_t crcAfter(std::uint32_t crc, std::string_view text) {
  return static_cast<std::uint32_t>(crc32_z(crc, bytesOf(text), text.size()));
}

void addNumber(std::string& out, std::size_t number, int bytes) {
  for (int i = 0; i < bytes; ++i) out += static_cast<char>(number >> (8 * i));
}

/// Appends `text` as stored (uncompressed) blocks. RFC 1951 3.2.4.
void addStored(std::string& out, std::string_view text) {
  for (std::string_view part; !(part = text.substr(0, UINT16_MAX)).empty(); text.remove_prefix(part.size())) {
    out += '\0';
    addNumber(out, part.size(), 2);
    addNumber(out, ~part.size(), 2);
    out += part;
  }
}

/// Writes the DEFLATE blocks that follow stored blocks. Using zlib would cost several µs per heartbeat and stream.
class Bits {
 public:
  explicit Bits(std::string& out) : out_(out) {}

  /// Writes a block that copies `size` bytes, at least 3, from `distance` bytes earlier. RFC 1951 3.2.5 and 3.2.6.
  Bits& repeat(unsigned size, unsigned distance) {
    constexpr unsigned kFixedCodes = 0b010;
    put(kFixedCodes, 3);
    while (size > 0) {
      const unsigned length = size > 257 ? std::min(257U, size - 3) : size;
      const auto [symbol, more] = split(length - 3, 2);
      symbol < 23 ? code(1 + symbol, 7) : code(0xc0 + symbol - 23, 8);
      put(length - 3, more);
      const auto [far, further] = split(distance - 1, 1);
      code(far, 5);
      put(distance - 1, further);
      size -= length;
    }
    code(0, 7);
    return *this;
  }

  /// Writes an empty stored block, which ends on a byte boundary. Go's client returns no data until it receives one.
  void sync() {
    put(0, 3);
    out_.append("\0\0\xff\xff", 4);
  }

 private:
  /// Returns the symbol index for a length or distance, and the number of extra bits that follow the symbol.
  static std::pair<unsigned, unsigned> split(unsigned value, unsigned bits) {
    const unsigned more = std::max<unsigned>(std::bit_width(value), bits + 1) - bits - 1;
    return {(more << bits) + (value >> more), more};
  }
  void put(unsigned value, unsigned bits) {
    for (unsigned i = 0; i < bits; ++i, ++count_) {
      if (count_ % 8 == 0) out_ += '\0';
      out_.back() = static_cast<char>(out_.back() | (((value >> i) & 1) << (count_ % 8)));
    }
  }
  void code(unsigned value, unsigned bits) {
    while (bits > 0) put(value >> --bits, 1);
  }

  std::string& out_;
  unsigned count_ = 0;
};

/// Wraps zlib's compressor, which needs 260 KB. Each thread that compresses has one.
class Deflater {
 public:
  Deflater() { SSE_CHECK(deflateInit2(&z_, Z_DEFAULT_COMPRESSION, Z_DEFLATED, -MAX_WBITS, 8, 0) == Z_OK); }
  ~Deflater() { deflateEnd(&z_); }
  Deflater(const Deflater&) = delete;
  Deflater& operator=(const Deflater&) = delete;

  /// Compresses `text` for a client whose stream so far ends with `before`.
  static std::string run(std::string_view text, std::string_view before) {
    thread_local Deflater deflater;
    z_stream& z = deflater.z_;
    deflateReset(&z);
    if (!before.empty()) deflateSetDictionary(&z, bytesOf(before), static_cast<uInt>(before.size()));
    constexpr std::size_t kForSync = 16;
    std::string out(deflateBound(&z, text.size()) + kForSync, '\0');
    z.next_in = bytesOf(text);
    z.avail_in = static_cast<uInt>(text.size());
    z.next_out = reinterpret_cast<Bytef*>(out.data());
    z.avail_out = static_cast<uInt>(out.size());
    SSE_CHECK(deflate(&z, Z_SYNC_FLUSH) == Z_OK && z.avail_out > 0);
    out.resize(out.size() - z.avail_out);
    return out;
  }

 private:
  z_stream z_{};
};

Packed packedOf(std::string_view text, std::string_view bytes, std::int64_t appended_at) {
  return {channel::Entry::makeFrame(bytes, appended_at), static_cast<std::uint32_t>(text.size()), crcAfter(0, text),
          static_cast<std::uint32_t>(crc32_combine_gen(static_cast<z_off_t>(text.size())))};
}

std::string commentOf(std::string_view examples, Tag tag) {
  if (examples.empty()) return {};
  return ": dictionary id: " + channel::identityText({tag, 1}) + std::string(examples) + "\n";
}

}  // namespace

void GzipState::add(const Packed& packed) {
  crc = static_cast<std::uint32_t>(crc32_combine_op(crc, packed.crc, packed.shift));
  size += packed.size;
  dictionary = packed.leaves;
}

std::string GzipState::trailer() const {
  std::string out("\x03\0", 2);  // the last block, empty
  addNumber(out, crc, 4);
  addNumber(out, size, 4);
  return out;
}

Result<std::string> readDictionary(const std::string& path) {
  if (path.empty()) return std::string();
  auto text = readFile(path, 1);
  if (!text) return invalid(path + " " + text.error().text);
  if (text->size() > kMaxExamples) {
    return invalid(path + ": expected at most " + std::to_string(kMaxExamples) + " bytes, got " +
                   std::to_string(text->size()) + "; keep one short example for each kind of event");
  }
  if (!base::validUtf8(*text) || text->find('\0') != std::string::npos) {
    return invalid(path + ": expected text, such as the data of an event; save the file as UTF-8");
  }
  std::ranges::replace_if(*text, [](unsigned char c) { return c < ' '; }, ' ');
  return text->empty() ? *text : " data: " + *text;
}

struct Packer::Forms {
  channel::EntryRef entry;  ///< keeps the entry alive, because its address is the cache key
  std::atomic<bool> wanted_compressed = false;
  std::array<std::once_flag, 2> made;
  std::array<Packed, 2> packed;  ///< the uncompressed form at index 0, the compressed form at index 1
};

Packer::Packer(std::string_view examples, Tag tag, std::uint32_t min_readers, Metrics& metrics, std::size_t max_kept)
    : comment_(commentOf(examples, tag)),
      min_readers_(min_readers),
      max_kept_(std::min(max_kept, kMaxKept)),
      compressed_(
          metrics.counter("sse_stream_packed_total", "events encoded for gzip streams", {{"as", "compressed"}})),
      stored_(metrics.counter("sse_stream_packed_total", "events encoded for gzip streams", {{"as", "stored"}})) {
  if (comment_.empty()) return;
  static std::atomic<std::uint32_t> dictionaries = 0;
  dictionary_ = packedOf(comment_, Deflater::run(comment_, {}), 0);
  dictionary_.leaves = ++dictionaries;
}

std::shared_ptr<Packer::Forms> Packer::formsOf(const channel::EntryRef& entry, bool plain) {
  const auto weight = [](const channel::EntryRef& each) { return 3 * each->footprint() + sizeof(Forms); };
  const auto key = reinterpret_cast<std::uintptr_t>(entry.get()) | (plain ? 1U : 0U);
  const base::Lock lock(mutex_);
  const auto [found, added] = kept_.try_emplace(key);
  if (!added) return found->second;
  auto forms = found->second = std::make_shared<Forms>();
  forms->entry = entry;
  order_.push_back(key);
  for (bytes_ += weight(entry); bytes_ > max_kept_ && order_.size() > 1; order_.pop_front()) {
    bytes_ -= weight(kept_.extract(order_.front()).mapped()->entry);
  }
  return forms;
}

std::shared_ptr<const Packed> Packer::pack(const channel::EntryRef& entry, bool plain, std::uint32_t readers) {
  const auto forms = formsOf(entry, plain && entry->hasPlainBlock());
  if (readers >= min_readers_) forms->wanted_compressed = true;
  const bool compress = forms->wanted_compressed;
  Packed& packed = forms->packed[compress ? 1 : 0];
  std::call_once(forms->made[compress ? 1 : 0], [&] {
    const auto block = plain ? entry->plainBlock() : entry->block();
    (compress ? compressed_ : stored_).add();
    if (compress) {
      const auto text = std::string(block) + comment_;
      packed = packedOf(text, Deflater::run(text, comment_), entry->appendedAt());
      packed.needs = packed.leaves = dictionary_.leaves;
    } else {
      std::string bytes;
      addStored(bytes, block);
      Bits(bytes).sync();
      packed = packedOf(block, bytes, entry->appendedAt());
    }
  });
  return {forms, &packed};
}

std::string Packer::wrap(std::string_view lines, GzipState& state) const {
  const auto distance = lines.size() + comment_.size();
  const bool repeats = state.dictionary != 0 && state.dictionary == dictionary_.leaves && distance <= kWindow;
  state = {crcAfter(state.crc, lines), static_cast<std::uint32_t>(state.size + lines.size())};
  std::string out;
  addStored(out, lines);
  Bits bits(out);
  if (repeats) {
    bits.repeat(dictionary_.size, static_cast<unsigned>(distance));
    state.add(dictionary_);
  }
  bits.sync();
  return out;
}

}  // namespace sse::stream
