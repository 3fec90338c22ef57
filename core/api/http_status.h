#pragma once

#include "http/problem.h"
#include "sse/result.h"

namespace sse::api {

/// The status of HTTP for a kind of error. The only such map. [any]
inline int httpStatus(Code code) {
  switch (code) {
    case Code::InvalidArgument: return 400;
    case Code::Unauthenticated: return 401;
    case Code::PermissionDenied: return 403;
    case Code::NotFound: return 404;
    case Code::AlreadyExists: return 409;
    case Code::Conflict: return 422;
    case Code::TooLarge: return 413;
    case Code::Unsupported: return 415;
    case Code::LimitReached: return 429;
    case Code::Unavailable:
    case Code::Timeout:
    case Code::System: return 503;
    case Code::Internal: return 500;
  }
  return 500;
}

/// Returns the status and code for an error. `if_invalid` applies to Code::InvalidArgument, and says which part of the
/// request is at fault. [any]
inline http::ProblemCode problemCodeOf(const Error& error, const http::ProblemCode& if_invalid = http::kBadRequest) {
  if (error.code == Code::InvalidArgument) return if_invalid;
  if (error.code == Code::Conflict) return http::kKeyReused;
  return httpStatus(error.code);
}

}  // namespace sse::api
