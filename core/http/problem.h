#pragma once

#include <string>
#include <string_view>

/// Error responses in the format of RFC 9457. All functions: [any]
namespace sse::http {

inline constexpr std::string_view kProblemType = "application/problem+json";

/// The HTTP status of an error, and the `code` field that identifies it for programs.
struct ProblemCode {
  constexpr ProblemCode(int http_status, std::string_view code_name) : status(http_status), name(code_name) {}
  /// Uses the general code for `http_status`, so a status is accepted wherever an error needs no specific code.
  ProblemCode(int http_status);  // NOLINT(google-explicit-constructor)

  int status;
  std::string_view name;
};

// Every code that the node returns. Clients depend on these names: never rename one or change its meaning. A test
// compares this table with docs/http.md and core/web/openapi.json.
inline constexpr ProblemCode kBadRequest{400, "bad-request"};
inline constexpr ProblemCode kInvalidParameter{400, "invalid-parameter"};
inline constexpr ProblemCode kInvalidBody{400, "invalid-body"};
inline constexpr ProblemCode kEventRejected{400, "event-rejected"};
inline constexpr ProblemCode kUnauthenticated{401, "unauthenticated"};
inline constexpr ProblemCode kForbidden{403, "forbidden"};
inline constexpr ProblemCode kNotFound{404, "not-found"};
inline constexpr ProblemCode kMethodNotAllowed{405, "method-not-allowed"};
inline constexpr ProblemCode kRequestTimeout{408, "request-timeout"};
inline constexpr ProblemCode kConflict{409, "conflict"};
inline constexpr ProblemCode kOffsetMismatch{409, "offset-mismatch"};
inline constexpr ProblemCode kRunEnded{409, "run-ended"};
inline constexpr ProblemCode kNewRequired{409, "new-required"};
inline constexpr ProblemCode kTooLarge{413, "too-large"};
inline constexpr ProblemCode kUnsupportedMediaType{415, "unsupported-media-type"};
inline constexpr ProblemCode kKeyReused{422, "key-reused"};
inline constexpr ProblemCode kLimitReached{429, "limit-reached"};
inline constexpr ProblemCode kInternalError{500, "internal-error"};
inline constexpr ProblemCode kNotImplemented{501, "not-implemented"};
inline constexpr ProblemCode kUnavailable{503, "unavailable"};
inline constexpr ProblemCode kDeadlinePassed{503, "deadline-passed"};
inline constexpr ProblemCode kStorageFull{507, "storage-full"};

/// Returns the body of an error response: a JSON object with `title`, `status`, `code` and `detail`.
[[nodiscard]] std::string problemJson(const ProblemCode& code, std::string_view detail);

}  // namespace sse::http
