#pragma once

#include <mutex>

/// Annotations for Clang's thread safety analysis. They declare which lock guards a member, and which lock a function
/// requires. Clang rejects code that does not hold the lock. With GCC, the macros expand to nothing.
#ifdef __clang__
#define SSE_THREAD_SAFETY(note) __attribute__((note))
#else
#define SSE_THREAD_SAFETY(note)
#endif
#define SSE_GUARDED_BY(lock) SSE_THREAD_SAFETY(guarded_by(lock))
#define SSE_REQUIRES(lock) SSE_THREAD_SAFETY(requires_capability(lock))
#define SSE_ACQUIRE(lock) SSE_THREAD_SAFETY(acquire_capability(lock))
#define SSE_RELEASE() SSE_THREAD_SAFETY(release_capability())

namespace sse::base {

/// A std::mutex with thread safety annotations.
class SSE_THREAD_SAFETY(capability("mutex")) Mutex {
 public:
  void lock() SSE_THREAD_SAFETY(acquire_capability()) { mutex_.lock(); }
  void unlock() SSE_THREAD_SAFETY(release_capability()) { mutex_.unlock(); }

 private:
  std::mutex mutex_;
};

/// Holds a Mutex from here to the end of the block.
class SSE_THREAD_SAFETY(scoped_lockable) Lock {
 public:
  explicit Lock(Mutex& mutex) SSE_ACQUIRE(mutex) : mutex_(mutex) { mutex_.lock(); }
  ~Lock() SSE_RELEASE() { mutex_.unlock(); }
  Lock(const Lock&) = delete;
  Lock& operator=(const Lock&) = delete;

 private:
  Mutex& mutex_;
};

}  // namespace sse::base
