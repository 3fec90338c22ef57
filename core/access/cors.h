#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "http/head.h"

namespace sse::access {

/// Which pages of other origins may use this node (WHATWG Fetch 3.2). Immutable after start.
struct Cors {
  bool enabled = false;
  std::vector<std::string> origins;  ///< none: every origin may read, without credentials

  /// Whether pages of `origin` may read answers. [any]
  [[nodiscard]] bool allows(std::string_view origin) const;
  /// Whether the request comes from a page of another origin that `origins` does not list. Such a page may change
  /// nothing here, whatever credentials it brings. Sec-Fetch-Site, which the browser sets, counts before Host, which
  /// proxies change. [any]
  [[nodiscard]] bool foreign(const http::Head& head) const;
  /// Whether the request comes from a page of a listed origin. `<img>` and `<script>` tell that by `Referer` alone,
  /// which a page can hide and not forge. [any]
  [[nodiscard]] bool fromListed(const http::Head& head) const;
  /// Why a page of another origin may not do this, and which options let it: the text of a refusal. [any]
  [[nodiscard]] std::string refusal(const http::Head& head) const;
  /// The same for an answer that the browser hides from the page; empty: the page may read it. [any]
  [[nodiscard]] std::string hidden(const http::Head& head) const;
  /// Appends the header lines for the answer to a request, each with CRLF; none if CORS is off. [any]
  void addLines(const http::Head& head, std::string& out) const;
  /// The same for the answer to a preflight. [any]
  [[nodiscard]] std::string preflightLines(const http::Head& head, std::string_view allow) const;

 private:
  [[nodiscard]] bool listed(std::string_view origin) const;
  /// How to let the pages of `origin` in.
  [[nodiscard]] std::string advice(std::string_view origin) const;
};

/// A text for each configured origin that no browser would send (RFC 6454 6.2: scheme://host[:port] in lower case,
/// without the scheme's own port). [any]
[[nodiscard]] std::vector<std::string> wrongOrigins(const std::vector<std::string>& origins);

}  // namespace sse::access
