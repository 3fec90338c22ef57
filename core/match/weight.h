#pragma once

#include <cstddef>
#include <string_view>

namespace sse::match {

/// How slow a match of an expression can be, which RE2 has accepted. Nearly all weigh 0. [any]
///
/// RE2 builds each state of its automaton when a name first needs it, so with few states a match soon costs next to
/// nothing. But `.*a.{20}` has to remember which of the last 20 bytes were `a`. That is a million states, and each byte
/// of each new name builds one. Such an expression weighs 16, and 1 for each character or class: this one 38.
[[nodiscard]] std::size_t weightOf(std::string_view expression);

}  // namespace sse::match
