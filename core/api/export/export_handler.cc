#include "api/export/export_handler.h"

#include <string>
#include <utility>
#include <vector>

#include "api/admin/page_maker.h"
#include "http/uri.h"

namespace sse::api {

void ExportHandler::exportAll(const Request& request) const {
  parts_.audit.watch(AuditAction::Export, request, "all");
  if (parts_.errors.forbidForeign(request)) return;
  parts_.authorizer.authorize(request, {Action::Admin}, [this](const Request& as_admin, const Decision&) {
    parts_.authorizer.authorize(as_admin, {Action::Subscribe}, [this](const Request& allowed, const Decision& caller) {
      readPage(allowed, caller, std::nullopt);
    });
  });
}

void ExportHandler::listChannels(const Request& request) const {
  const auto match = http::param(request.head.query, "match");
  parts_.audit.watch(AuditAction::Export, request, "names of " + (match ? match->value_or("") : ""));
  if (parts_.errors.forbidForeign(request)) return;
  const auto pattern = match ? ChannelPattern::wildcard(match->value_or("")) : match.error();
  if (!pattern) return parts_.errors.problem(request, http::kInvalidParameter, "match: " + pattern.error().text);
  const auto list = [this, pattern = *pattern](const Request& allowed, const Decision& caller) {
    readPage(allowed, caller, pattern);
  };
  if (pattern->beginning().empty()) return parts_.authorizer.authorize(request, {Action::Admin}, list);
  // Check the permission on all channels first, because only some auth plugins understand a request for a prefix.
  const auto prefix = std::string(kEveryChannel) + pattern->beginning();
  parts_.authorizer.decide(request, {Action::Admin}, [this, list, prefix](const Request& kept, const Decision& all) {
    if (all.verdict == Decision::Verdict::Allow) return list(kept, all);
    if (all.verdict == Decision::Verdict::Unavailable) return parts_.authorizer.refuse(kept, all);
    const std::string_view channels = prefix;
    parts_.authorizer.authorize(kept, {Action::Admin, {&channels, 1}}, list);
  });
}

void ExportHandler::readPage(const Request& request, const Decision& caller,
                             std::optional<ChannelPattern> pattern) const {
  const auto cursor = http::param(request.head.query, "cursor");
  if (!cursor) return parts_.errors.problem(request, http::kInvalidParameter, cursor.error().text);
  // Respond to HEAD without reading. Otherwise, it would start a scan or consume a page that the client never receives.
  if (request.head.method == http::Method::Head) {
    return request.connection.respond(200, "application/x-ndjson", "", kPrivateLines);
  }
  if (cursor->value_or("").empty()) {
    const auto scope = pattern ? "names of " + std::string(ChannelPattern::shown(pattern->name())) : "all";
    parts_.audit.record(AuditAction::Export, request, caller, scope);
  } else if (auto* audited = AuditedRequest::of(request.connection)) {
    audited->start(caller.identity);
  }
  const auto ticket = parts_.waiting.keep(request);
  parts_.scans->read({std::move(pattern), cursor->value_or("")}, [this, ticket](Result<Scans::Page> page) {
    parts_.loop.post([this, ticket, page = std::move(page)] {
      parts_.waiting.goOn(ticket, [&](const Request& kept) { respond(kept, page); });
    });
  });
}

void ExportHandler::respond(const Request& request, const Result<Scans::Page>& page) const {
  if (!page) {
    const auto& [code, text] = page.error();
    if (code == Code::Unavailable) return parts_.errors.retryLater(request, 503, text);
    if (code == Code::LimitReached) return parts_.errors.retryLater(request, 429, text);
    return parts_.errors.problem(request, code == Code::NotFound ? 404 : 409, text);
  }
  auto* audited = AuditedRequest::of(request.connection);
  if (audited != nullptr && !page->cursor.empty()) audited->deferOutcome();
  const auto percent = std::to_string(page->status.percent);
  const auto streams = std::to_string(page->status.durable_streams);
  const auto evicted = std::to_string(page->status.evicted_percent.value_or(0));
  std::vector<http::Header> headers(std::begin(kPrivateLines), std::end(kPrivateLines));
  headers.push_back({"Export-Progress", percent});
  if (!page->cursor.empty()) headers.push_back({"Export-Cursor", page->cursor});
  if (page->status.durable_streams > 0) headers.push_back({"Export-Durable-Streams", streams});
  if (page->status.evicted_percent) headers.push_back({"Export-Evicted", evicted});
  if (page->values_incomplete) headers.push_back({"Export-Values-Incomplete", "true"});
  if (page->values_uncertain) headers.push_back({"Export-Values-Uncertain", "true"});
  request.connection.respond(200, "application/x-ndjson", page->text, headers);
}

}  // namespace sse::api
