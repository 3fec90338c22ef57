#include "transport/redis/scripts.h"

#include <string>

#include "transport/redis/embedded_lua.h"

namespace sse::redis {

std::string textOf(Script script) {
  switch (script) {
    case Script::Append: return lua::append;
    case Script::Poll: return lua::poll;
    case Script::Page: return lua::page;
    case Script::Last: return lua::last;
    case Script::Save: return lua::save;
    case Script::AppendBatch: return lua::append_batch;
    case Script::Read: return lua::read;
    case Script::Index: return lua::index;
    case Script::Erase: return lua::erase;
    case Script::Command: break;
  }
  return lua::command;
}

}  // namespace sse::redis
