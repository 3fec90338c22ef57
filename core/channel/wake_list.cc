#include "channel/wake_list.h"

namespace sse::channel {

void WakeList::mark(StoredLog& log, std::uint64_t position) {
  std::uint64_t fresh = log.loops.readers & ~log.loops.notified;
  log.loops.notified |= fresh;
  while (fresh != 0) {
    const auto loop = static_cast<unsigned>(__builtin_ctzll(fresh));
    fresh &= fresh - 1;
    if (news_[loop].empty()) to_wake_ |= std::uint64_t{1} << loop;
    news_[loop].push_back({&log, position});
  }
}

void WakeList::forget(StoredLog& log, unsigned loop) {
  const std::uint64_t bit = std::uint64_t{1} << loop;
  log.loops.readers &= ~bit;
  if ((log.loops.notified & bit) == 0) return;
  log.loops.notified &= ~bit;
  std::erase_if(news_[loop], [&log](const News& news) { return news.log == &log; });
}

}  // namespace sse::channel
