#pragma once

#include "memory/budget.h"
#include "memory/buffer_list.h"
#include "net/event_loop.h"
#include "net/socket_memory.h"

namespace sse::net {

/// One event loop's part in keeping the node within its memory limit. Owned by the loop's owner, and outlives the
/// loop's connections and streams. [loop]
struct LoopMemory {
  LoopMemory(memory::Budget& budget, EventLoop& loop) : budget(budget), buffers(budget, loop), sockets(budget, loop) {}

  memory::Budget& budget;
  memory::BufferList buffers;
  SocketMemory sockets;
};

}  // namespace sse::net
