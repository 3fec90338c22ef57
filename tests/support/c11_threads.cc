// The C11 thread functions that librdkafka calls, implemented with POSIX threads for ThreadSanitizer builds.
//
// glibc's own versions bypass the functions that ThreadSanitizer intercepts. It then misses librdkafka's locks, and
// crashes in the first thread that librdkafka starts. In glibc, each C11 type has the layout of its POSIX counterpart.
#include <cerrno>
#include <cstdint>
#include <memory>
#include <pthread.h>
#include <threads.h>

namespace {

struct ThreadStart {
  thrd_start_t function;
  void* argument;
};

void* runThread(void* pointer) {
  const std::unique_ptr<ThreadStart> start(static_cast<ThreadStart*>(pointer));
  const std::intptr_t result = start->function(start->argument);
  return reinterpret_cast<void*>(result);  // NOLINT(performance-no-int-to-ptr)
}

int toC11(int error) {
  if (error == 0) return thrd_success;
  return error == ETIMEDOUT ? thrd_timedout : thrd_error;
}

pthread_mutex_t* toPosix(mtx_t* mutex) { return reinterpret_cast<pthread_mutex_t*>(mutex); }
pthread_cond_t* toPosix(cnd_t* condition) { return reinterpret_cast<pthread_cond_t*>(condition); }

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): glibc's parameters have reserved names
extern "C" {

int thrd_create(thrd_t* thread, thrd_start_t function, void* argument) {
  auto* const start = new ThreadStart{function, argument};
  const int error = pthread_create(thread, nullptr, runThread, start);
  if (error != 0) delete start;
  return toC11(error);
}

int thrd_join(thrd_t thread, int* result) {
  void* returned = nullptr;
  const int error = pthread_join(thread, &returned);
  if (result != nullptr) *result = static_cast<int>(reinterpret_cast<std::intptr_t>(returned));
  return toC11(error);
}

void call_once(once_flag* flag, void (*function)()) { pthread_once(reinterpret_cast<pthread_once_t*>(flag), function); }

int mtx_init(mtx_t* mutex, int type) {
  pthread_mutexattr_t attributes;
  pthread_mutexattr_init(&attributes);
  if ((type & mtx_recursive) != 0) pthread_mutexattr_settype(&attributes, PTHREAD_MUTEX_RECURSIVE);
  const int error = pthread_mutex_init(toPosix(mutex), &attributes);
  pthread_mutexattr_destroy(&attributes);
  return toC11(error);
}

void mtx_destroy(mtx_t* mutex) { pthread_mutex_destroy(toPosix(mutex)); }
int mtx_lock(mtx_t* mutex) { return toC11(pthread_mutex_lock(toPosix(mutex))); }
int mtx_unlock(mtx_t* mutex) { return toC11(pthread_mutex_unlock(toPosix(mutex))); }

int cnd_init(cnd_t* condition) { return toC11(pthread_cond_init(toPosix(condition), nullptr)); }

void cnd_destroy(cnd_t* condition) { pthread_cond_destroy(toPosix(condition)); }

int cnd_signal(cnd_t* condition) { return toC11(pthread_cond_signal(toPosix(condition))); }

int cnd_broadcast(cnd_t* condition) { return toC11(pthread_cond_broadcast(toPosix(condition))); }

int cnd_wait(cnd_t* condition, mtx_t* mutex) { return toC11(pthread_cond_wait(toPosix(condition), toPosix(mutex))); }

int cnd_timedwait(cnd_t* condition, mtx_t* mutex, const timespec* deadline) {
  return toC11(pthread_cond_timedwait(toPosix(condition), toPosix(mutex), deadline));
}

}  // extern "C"
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
