#include "http/http2_memory.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <mutex>
#include <new>
#include <nghttp2/nghttp2.h>
#include <sys/mman.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace sse::http {
namespace {

constexpr std::size_t kPageSize = 4096;
constexpr std::size_t kSlotSize = 5 * kPageSize;

/// Provides slots of kSlotSize bytes whose pages are not resident. It maps many slots at once, because Linux limits the
/// number of mappings per process. A released slot occupies only address space. [any]
class SlotPool {
 public:
  /// The pool is never destroyed, because threads may still use it while the process exits.
  static SlotPool& instance() {
    static auto* const pool = new SlotPool;
    return *pool;
  }

  /// Returns null if no memory can be mapped, or if the system's pages are too large to save any.
  void* acquire() {
    if (!has_small_pages_) return nullptr;
    const std::lock_guard lock(mutex_);
    if (free_.empty() && !grow()) return nullptr;
    void* slot = free_.back();
    free_.pop_back();
    return slot;
  }

  void release(void* slot) {
    ::madvise(slot, kSlotSize, MADV_DONTNEED);
    const std::lock_guard lock(mutex_);
    free_.push_back(slot);
  }

 private:
  bool grow() {
    constexpr std::size_t kSlots = 256;
    void* region = ::mmap(nullptr, kSlots * kSlotSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (region == MAP_FAILED) return false;
    ::madvise(region, kSlots * kSlotSize, MADV_NOHUGEPAGE);  // a huge page would make the unused parts resident
    for (std::size_t i = 0; i < kSlots; ++i) free_.push_back(static_cast<std::byte*>(region) + i * kSlotSize);
    return true;
  }

  const bool has_small_pages_ = std::cmp_equal(::sysconf(_SC_PAGESIZE), kPageSize);
  std::mutex mutex_;
  std::vector<void*> free_;
};

/// The allocator of one session. It lives in a slot, together with the session's struct and its frame buffer, so that
/// one page holds both the struct and the used part of the buffer. All other allocations go to the heap.
///
/// The two are recognized by their sizes. If another version of nghttp2 uses other sizes, only the saving is lost.
/// The allocator releases its slot when its creator and all allocations are gone. [owner]
class SessionAllocator {  // NOLINT(cppcoreguidelines-pro-type-member-init): initializing would touch the pages
 public:
  nghttp2_mem functions() {
    return {this, [](std::size_t size, void* self) { return from(self).allocate(size); },
            [](void* block, void* self) { from(self).deallocate(block); },
            [](std::size_t count, std::size_t size, void* self) { return from(self).allocateZeroed(count, size); },
            [](void* block, std::size_t size, void* self) { return from(self).reallocate(block, size); }};
  }

  void dropReference() {
    if (--references_ == 0) SlotPool::instance().release(this);
  }

 private:
  static constexpr std::size_t kMinSession = 2 << 10;
  static constexpr std::size_t kMaxSession = 3 << 10;
  static constexpr std::size_t kMinFrameBuffer = 16 << 10;
  static constexpr std::size_t kMaxFrameBuffer = kMinFrameBuffer + 512;

  static SessionAllocator& from(void* self) { return *static_cast<SessionAllocator*>(self); }

  void* allocate(std::size_t size) {
    void* block = nullptr;
    if (size >= kMinSession && size <= kMaxSession && !std::exchange(session_used_, true)) {
      block = session_.data();
    } else if (size >= kMinFrameBuffer && size <= kMaxFrameBuffer && !std::exchange(frames_used_, true)) {
      block = frames_.data();
    } else {
      block = std::malloc(size);
    }
    if (block != nullptr) ++references_;
    return block;
  }

  void* allocateZeroed(std::size_t count, std::size_t size) {
    std::size_t total = 0;
    void* block = __builtin_mul_overflow(count, size, &total) ? nullptr : allocate(total);
    return block == nullptr ? nullptr : std::memset(block, 0, total);
  }

  void* reallocate(void* block, std::size_t size) {
    if (block == nullptr) return allocate(size);
    const std::size_t capacity = capacityInSlot(block);
    if (capacity == 0) return std::realloc(block, std::max<std::size_t>(size, 1));  // size 0 would free the block
    if (size <= capacity) return block;
    void* larger = std::malloc(size);
    return larger == nullptr ? nullptr : std::memcpy(larger, block, capacity);
  }

  void deallocate(void* block) {
    if (block == nullptr) return;
    if (capacityInSlot(block) == 0) std::free(block);
    dropReference();
  }

  /// Returns 0 for a block on the heap.
  std::size_t capacityInSlot(const void* block) const {
    if (block == session_.data()) return session_.size();
    return block == frames_.data() ? frames_.size() : 0;
  }

  std::size_t references_ = 1;  ///< one for the creator, and one for each allocation
  bool session_used_ = false;
  bool frames_used_ = false;
  alignas(std::max_align_t) std::array<std::byte, kMaxSession> session_;
  alignas(std::max_align_t) std::array<std::byte, kMaxFrameBuffer> frames_;
};

static_assert(sizeof(SessionAllocator) <= kSlotSize);

}  // namespace

nghttp2_session* newServerSession(const nghttp2_session_callbacks* callbacks, void* user,
                                  const nghttp2_option* options) {
  nghttp2_session* session = nullptr;
  void* slot = SlotPool::instance().acquire();
  if (slot == nullptr) return nghttp2_session_server_new2(&session, callbacks, user, options) == 0 ? session : nullptr;
  auto* allocator = new (slot) SessionAllocator;
  nghttp2_mem functions = allocator->functions();
  const int error = nghttp2_session_server_new3(&session, callbacks, user, options, &functions);
  allocator->dropReference();
  return error == 0 ? session : nullptr;
}

}  // namespace sse::http
