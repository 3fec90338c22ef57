#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace sse::match {

/// The parts of a URL that the URL Pattern standard compares, in its order.
enum class Part : std::uint8_t { Protocol, Username, Password, Hostname, Port, Pathname, Search, Hash };
inline constexpr std::size_t kParts = 8;

/// A URL parsed according to the WHATWG URL standard. Each part is in canonical form and excludes its delimiter:
/// `https`, not `https:`.
struct Url {
  std::array<std::string, kParts> parts;
  bool opaque = false;  ///< the path has no segments, as in `mailto:me@example.com`

  [[nodiscard]] std::string& operator[](Part part) { return parts[static_cast<std::size_t>(part)]; }
  [[nodiscard]] const std::string& operator[](Part part) const { return parts[static_cast<std::size_t>(part)]; }
};

/// Parses an absolute URL, or one relative to `base`. Returns nullopt if it is invalid or its host is not ASCII. [any]
[[nodiscard]] std::optional<Url> parseUrl(std::string_view text, const Url* base = nullptr);

/// Returns true for the protocols that the URL standard calls *special*: http, https, ws, wss, ftp and file. Their URLs
/// have a host and a path with segments. [any]
[[nodiscard]] bool isSpecial(std::string_view protocol);
/// Returns the protocol's default port, or an empty string if it has none. [any]
[[nodiscard]] std::string_view usualPort(std::string_view protocol);

/// Canonicalizes `text` as the given part of a URL with `protocol`. An empty protocol is treated as special, and a path
/// may be partial. Returns nullopt if `text` is not valid in that part. [any]
[[nodiscard]] std::optional<std::string> canonical(Part part, std::string_view text, std::string_view protocol);

}  // namespace sse::match
