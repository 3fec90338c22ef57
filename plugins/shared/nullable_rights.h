#pragma once

#include <nlohmann/json.hpp>

#include "sse/result.h"
#include "sse/rights.h"

namespace sse {

/// Like Rights::read, but a list that is null grants nothing, instead of being an error. Go, Java and C# serialize a
/// list that was never set as null. [any]
inline Result<Rights> readNullableRights(const nlohmann::json& object) {
  auto rights = Rights::read(object);
  if (rights || !object.is_object()) return rights;
  auto lists = nlohmann::json::object();
  for (const char* name : {"publish", "subscribe", "admin", "end"}) {
    const auto list = object.find(name);
    if (list == object.end() || list->is_null()) continue;
    // Copying an arbitrary value would recurse as deeply as it is nested, so `false` stands for any invalid one.
    lists[name] = Rights::patternsFrom(*list) ? *list : nlohmann::json(false);
  }
  return Rights::read(lists);
}

}  // namespace sse
