#include "filter/schema/schema_filter.h"

#include <mutex>
#include <string>
#include <utility>

#include "filter/schema/rules_file.h"
#include "filter/schema/strict_json.h"
#include "sse/config.h"
#include "sse/file.h"
#include "sse/host.h"

namespace sse::schema {
namespace {

constexpr std::size_t kMaxFileMib = 4;
constexpr std::size_t kMaxDataDepth = 32;

/// Writes the publisher's identity into the data first, so that each schema validates exactly what subscribers receive.
FilterResult stampAndValidate(const std::vector<const Rule*>& rules, const FilterEvent& event) {
  auto document = parseStrictly(event.data, {.max_depth = kMaxDataDepth});
  if (!document) return FilterResult::reject("data" + document.error().text);
  std::string stamped;
  std::string_view data = event.data;
  for (const auto* rule : rules) {
    if (!rule->stamp) continue;
    auto text = rule->stamp->apply(data, *document, event.identity);
    if (!text) return FilterResult::reject(text.error().text);
    stamped = std::move(*text);
    data = stamped;
  }
  for (const auto* rule : rules) {
    if (!rule->validator) continue;
    const auto valid = rule->validator->validate(*document, data.size());
    if (!valid) return FilterResult::reject("data" + valid.error().text);
  }
  if (data == event.data) return FilterResult::accept();
  if (!event.may_rewrite) return FilterResult::reject("data: this event cannot be stamped; publish an ordinary event");
  return FilterResult::rewrite(std::move(stamped));
}

}  // namespace

/// The node also calls this on a temporary instance before each reload, so `reload` need not repeat the warnings.
Result<void> SchemaFilter::configure(Host& host, std::string_view settings_json) {
  if (auto loaded = reload(settings_json); !loaded) return loaded;
  // The node adds this setting if none of its auth plugins can identify a client.
  const bool all_anonymous = Json::parse(settings_json).value("all_anonymous", false);
  const auto all = rules();
  for (std::size_t i = 0; i < all->size(); ++i) {
    const auto& rule = (*all)[i];
    const auto location = "schema.file: /rules/" + std::to_string(i);
    for (const auto& warning : rule.warnings)
      host.log().write(Level::Warning, "schema-not-enforced", location + warning);
    if (rule.stamp && all_anonymous) {
      host.log().write(Level::Warning, "schema-stamp-without-auth",
                       location +
                           "/stamp: a stamp needs an authenticated publisher, but with auth open all clients are "
                           "anonymous, so their events will be rejected; set auth to jwt, token or webhook");
    }
  }
  return {};
}

Result<void> SchemaFilter::reload(std::string_view settings_json) {
  const auto path = Settings(settings_json).string("schema.file");
  if (path.empty()) return invalid("schema.file: expected the path of a file with rules, got none");
  const auto text = readFile(path, kMaxFileMib);
  auto parsed = text ? parseRules(*text) : text.error();
  if (!parsed) {
    std::string problems;
    appendProblems(problems, "schema.file: " + path + ": ", parsed.error().text);
    return invalid(problems);
  }
  auto replacement = std::make_shared<const std::vector<Rule>>(std::move(*parsed));
  const std::unique_lock lock(mutex_);
  rules_.swap(replacement);
  return {};
}

std::shared_ptr<const std::vector<Rule>> SchemaFilter::rules() const {
  const std::shared_lock lock(mutex_);
  return rules_;
}

FilterResult SchemaFilter::check(const FilterEvent& event) {
  const auto all = rules();
  std::vector<const Rule*> covering;
  for (const auto& rule : *all) {
    if (!rule.covers(event)) continue;
    if (const auto admitted = rule.admits(event); !admitted) return FilterResult::reject(admitted.error().text);
    covering.push_back(&rule);
  }
  const bool has_data = event.type != FilterEvent::Type::Removal && event.type != FilterEvent::Type::RunStart;
  if (covering.empty() || !has_data) return FilterResult::accept();
  return stampAndValidate(covering, event);
}

}  // namespace sse::schema
