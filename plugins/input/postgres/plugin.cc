#include <memory>
#include <string>
#include <string_view>

#include "input/postgres/database.h"
#include "input/postgres/url.h"
#include "shared/credentials/credential.h"
#include "sse/config.h"
#include "sse/descriptor.h"
#include "sse/input.h"

namespace sse::postgres {
namespace {

constexpr Option kOptions[] = {
    {.key = "postgres.url",
     .type = OptionType::String,
     .default_text = nullptr,
     .help = "libpq connection string of the database that contains the tables from postgres.sql, such as "
             "postgresql://user:password@host/name",
     .secret = true,
     .reload = true},
};

Result<void> checkUrl(const std::string& text) {
  const auto url = Url::parse(text);
  return url ? Result<void>() : url.error();
}

class Postgres final : public Input {
 public:
  Result<void> configure(Host& host, std::string_view settings_json) override {
    host_ = &host;
    const Settings settings(settings_json);
    if (auto checked = checkUrl(settings.string("postgres.url")); !checked) return checked;
    url_ = std::make_unique<credentials::Credential>(host, settings, "postgres.url", checkUrl);
    return {};
  }

  Result<void> start() override {
    database_ = std::make_unique<Database>(*host_, [this] { return *Url::parse(url_->reread()); });
    return {};
  }

  Result<void> reload(std::string_view settings_json) override {
    if (auto configured = configure(*host_, settings_json); !configured) return configured;
    database_->followUrl();
    return {};
  }

  void stop() override {
    if (database_) database_->end();
    database_.reset();
    url_.reset();
  }

 private:
  Host* host_ = nullptr;
  std::unique_ptr<credentials::Credential> url_;
  std::unique_ptr<Database> database_;
};

}  // namespace
}  // namespace sse::postgres

SSE_DEFINE_PLUGIN(sse::postgres::Postgres, sse::Kind::Input, "postgres", "0.3.0",
                  "publishes events from committed PostgreSQL transactions", sse::postgres::kOptions);
