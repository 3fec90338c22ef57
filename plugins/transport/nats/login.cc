#include "transport/nats/login.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "sse/url.h"

namespace sse::nats {
namespace {

constexpr std::string_view kPlainScheme = "nats://";
constexpr std::string_view kTlsScheme = "tls://";
constexpr const char* kRejected = "credential-rejected";
constexpr Duration kRetestInterval{5'000};

/// Converts "[token@]host[:port]", with or without a scheme, to the URL that the library expects.
Result<std::string> serverUrlOf(const std::string& text) {
  std::string_view address = text;
  for (const auto scheme : {kPlainScheme, kTlsScheme}) {
    if (address.starts_with(scheme)) address.remove_prefix(scheme.size());
  }
  const auto at = address.rfind('@');
  const std::string token_prefix(address.substr(0, at == std::string_view::npos ? 0 : at + 1));
  address.remove_prefix(token_prefix.size());
  // Only some versions of the library decode percent escapes.
  const bool is_supported =
      token_prefix.find_first_of(":%") == std::string::npos && address.find('=') == std::string_view::npos;
  Url url{.port = 4222};
  if (!is_supported || !takeHostAndPort(address, url))
    return invalid("nats.servers: expected host:port, such as \"nats-1:4222\", got \"" + text + "\"");
  const auto host = url.host.find(':') == std::string::npos ? url.host : "[" + url.host + "]";
  return std::string(kPlainScheme) + token_prefix + host + ":" + std::to_string(url.port);
}

bool mayHaveCredentials(const std::string& server) { return server.find_first_of("@=") != std::string::npos; }

bool hasTlsServer(const Settings& settings) {
  return std::ranges::any_of(settings.list("nats.servers"),
                             [](const std::string& server) { return server.starts_with(kTlsScheme); });
}

constexpr std::string_view kSeedMarker = "BEGIN USER NKEY SEED";
constexpr const char* kNotCreds = "expected the contents of a .creds file, with a JWT and a seed";

/// The seed is the last part of a .creds file, so a file with a complete seed has been written in full.
Result<void> checkCreds(const std::string& text) {
  constexpr std::size_t kSeedLength = 58;
  const auto seed = text.find("SU", text.find('\n', text.find(kSeedMarker)));
  if (seed != std::string::npos && text.size() - seed >= kSeedLength) return {};
  return invalid(kNotCreds);
}

/// Concatenates the credentials into one string, which callers compare to detect a change.
std::string identityOf(const Access& access) {
  std::string identity = access.tls ? "tls" : "plain";
  for (const auto* part :
       {&access.user, &access.password, &access.token, &access.credentials, &access.ca, &access.client_certificate}) {
    identity.append(*part).push_back('\0');
  }
  return identity;
}

}  // namespace

Result<std::unique_ptr<Login>> Login::create(Host& host, const Settings& settings) {
  Access access;
  for (const auto& text : settings.list("nats.servers")) {
    const auto server = serverUrlOf(text);
    // Check the whole list before quoting any item, because a password with a comma is split into several items.
    if (!server && std::ranges::any_of(settings.list("nats.servers"), mayHaveCredentials)) {
      return invalid(
          "nats.servers: expected host:port, got credentials or parameters; use nats.user and nats.password, or "
          "nats.token");
    }
    if (!server) return server.error();
    access.servers.push_back(*server);
  }
  if (access.servers.empty()) return invalid("nats.servers: expected at least one server, got none");
  access.name = "sse-cluster " + host.node().name;
  access.tls = hasTlsServer(settings);
  auto login = std::make_unique<Login>(host, std::move(access));
  if (const auto configured = login->configure(settings); !configured) return configured.error();
  return login;
}

Login::Login(Host& host, Access access) : host_(host), access_(std::move(access)) {}

Login::~Login() { warnings_.clear(); }

std::vector<std::string> Login::servers() const {
  auto urls = access_.servers;
  for (auto& url : urls) {
    if (const auto at = url.rfind('@'); at != std::string::npos) url.replace(0, at + 1, kPlainScheme);
  }
  return urls;
}

/// Changes nothing on failure.
Result<void> Login::configure(const Settings& settings) {
  // On a reload, require a complete seed, so that a partly written file cannot replace working credentials. At startup
  // the seed's marker is enough, and the server reports a bad seed.
  const auto creds = settings.string("nats.credentials");
  const bool is_valid = secrets_ ? checkCreds(creds).ok() : creds.find(kSeedMarker) != std::string::npos;
  if (!creds.empty() && !is_valid) return invalid(std::string("nats.credentials: ") + kNotCreds);
  // A change to nats.servers needs a restart, so a tls:// server that a reload adds must not enable TLS for the current
  // servers. If TLS is already enabled, such a server keeps it enabled.
  const bool has_files = settings.has("nats.ca_file") || settings.has("nats.client_certificate");
  if (access_.tls || has_files || (tls_ && hasTlsServer(settings))) {
    auto files = credentials::TlsFiles::load(host_, {.options = "nats",
                                                     .ca_file = settings.string("nats.ca_file"),
                                                     .client_certificate = settings.string("nats.client_certificate"),
                                                     .client_key = settings.string("nats.client_key")});
    if (!files) return files.error();
    // Reject a CA file whose contents were not read, because the library would silently use the system trust store.
    if (settings.has("nats.ca_file") && (*files)->contents().ca.empty())
      return invalid("nats.ca_file: expected a regular file of at most 16MiB");
    tls_ = std::move(*files);
  } else {
    tls_.reset();
  }
  access_.user = settings.string("nats.user");
  secrets_ = std::make_unique<Secrets>(host_, settings);
  return {};
}

Login::Secrets::Secrets(Host& host, const Settings& settings)
    : password(host, settings, "nats.password"),
      token(host, settings, "nats.token"),
      creds(host, settings, "nats.credentials", checkCreds) {}

Access Login::reread() {
  auto access = access_;
  access.password = secrets_->password.reread();
  access.token = secrets_->token.reread();
  access.credentials = secrets_->creds.reread();
  if (tls_) {
    tls_->reread();
    access.tls = true;
    access.ca = tls_->contents().ca;
    access.client_certificate = tls_->contents().certificate;
    access.client_key = tls_->contents().key;
  }
  return access;
}

Access Login::forNewConnection() {
  cancelTest();
  auto access = reread();
  in_use_ = identityOf(access);
  return access;
}

/// Logs `credential-accepted`, which operators wait for during a rotation. `onTested` usually logs it, but an unrelated
/// reconnect can use the new credentials before their test has succeeded.
void Login::onConnected() {
  const auto before = std::exchange(accepted_, in_use_);
  if (!before.empty() && before != in_use_)
    host_.log().write(Level::Info, "credential-accepted", "NATS has accepted the new credentials");
}

/// The list of avoided servers grows until one of them fails again, and then starts over. The servers are thus tried in
/// turn, and one that has lost contact with its cluster is not retried too soon.
void Login::avoid(const std::string& server) {
  if (std::ranges::count(access_.avoided, server) > 0) access_.avoided.clear();
  access_.avoided.push_back(server);
}

Result<void> Login::reload(const Settings& settings) {
  if (auto configured = configure(settings); !configured) return configured;
  cancelTest();
  test();
  return {};
}

void Login::test() {
  auto access = reread();
  auto identity = identityOf(access);
  if (identity == in_use_) return cancelTest();
  testing_.emplace();
  const auto outcome =
      std::make_shared<Result<void>>(Error{Code::Unavailable, "too many calls are waiting for a worker thread"});
  host_.offload(
      [access = std::move(access), outcome] {
        const auto connection = Connection::open(access);
        *outcome = connection ? Result<void>() : connection.error();
      },
      [this, outcome, identity = std::move(identity), testing = watchOf(testing_)] {
        if (!testing.expired()) onTested(identity, *outcome);
      });
}

void Login::onTested(const std::string& identity, const Result<void>& outcome) {
  if (outcome) {
    accepted_ = identity;
    needs_reconnect_ = true;
    return host_.log().write(Level::Info, "credential-accepted", "NATS has accepted the new credentials; reconnecting");
  }
  retry_ = host_.loop().after(kRetestInterval, [this] { test(); });
  if (std::exchange(has_warned_, true)) return;
  const auto text =
      "cannot connect to NATS with the new credentials, so the node depends on its existing connection: " +
      outcome.error().text;
  host_.log().write(Level::Warning, kRejected, text);
  warnings_.tell(host_, {.id = kRejected, .text = text, .about = "nats"});
}

void Login::cancelTest() {
  needs_reconnect_ = has_warned_ = false;
  testing_.reset();
  retry_.cancel();
  warnings_.clear();
}

}  // namespace sse::nats
