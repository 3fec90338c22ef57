#include "shared/postgres/url_option.h"

#include <string>

namespace sse::postgres {
namespace {

Result<void> checkUrl(const std::string& text) {
  const auto url = Url::parse(text);
  return url ? Result<void>() : url.error();
}

}  // namespace

Result<void> UrlOption::configure(Host& host, const Settings& settings) {
  if (auto checked = checkUrl(settings.string(kUrlOption.key)); !checked) return checked;
  credential_ = std::make_unique<credentials::Credential>(host, settings, kUrlOption.key, checkUrl);
  return {};
}

Url UrlOption::read() { return *Url::parse(credential_->reread()); }

}  // namespace sse::postgres
