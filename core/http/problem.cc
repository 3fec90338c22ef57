#include "http/problem.h"

#include "base/json_text.h"
#include "http/response.h"

namespace sse::http {
namespace {

const ProblemCode& generalCodeFor(int status) {
  switch (status) {
    case 401: return kUnauthenticated;
    case 403: return kForbidden;
    case 404:
    case 410: return kNotFound;
    case 405: return kMethodNotAllowed;
    case 408: return kRequestTimeout;
    case 409:
    case 412: return kConflict;
    case 413: return kTooLarge;
    case 415: return kUnsupportedMediaType;
    case 429: return kLimitReached;
    case 501:
    case 505: return kNotImplemented;
    case 502:
    case 503:
    case 504: return kUnavailable;
    case 507: return kStorageFull;
    default: return status < 500 ? kBadRequest : kInternalError;
  }
}

}  // namespace

ProblemCode::ProblemCode(int http_status) : status(http_status), name(generalCodeFor(http_status).name) {}

std::string problemJson(const ProblemCode& code, std::string_view detail) {
  std::string out = R"({"title":)";
  base::appendJsonString(out, reasonPhrase(code.status));
  out.append(R"(,"status":)").append(std::to_string(code.status));
  out.append(R"(,"code":")").append(code.name).append(R"(","detail":)");
  base::appendJsonString(out, detail);
  out += '}';
  return out;
}

}  // namespace sse::http
