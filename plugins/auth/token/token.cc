#include "auth/token/token.h"

#include <Poco/SHA2Engine.h>
#include <algorithm>
#include <mutex>
#include <set>

#include <nlohmann/json.hpp>

#include "sse/config.h"
#include "sse/file.h"
#include "sse/form.h"
#include "sse/messages.h"
#include "sse/unix_time.h"

namespace sse::token {
namespace {

using nlohmann::json;
constexpr std::string_view kHashPrefix = "sha256:";
constexpr std::size_t kMaxName = 256;
constexpr const char* kExpected = R"(expected {"tokens": [{"name": …, "hash": …}, …]})";

std::optional<Hash> parseHash(std::string_view text) {
  Hash hash{};
  if (!text.starts_with(kHashPrefix)) return std::nullopt;
  text.remove_prefix(kHashPrefix.size());
  if (text.size() != 2 * hash.size()) return std::nullopt;
  for (std::size_t i = 0; i < hash.size(); ++i) {
    const int high = hexDigit(text[2 * i]);
    const int low = hexDigit(text[2 * i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    hash[i] = static_cast<unsigned char>(high * 16 + low);
  }
  return hash;
}

std::string textOf(const json& row, const char* member) {
  const auto found = row.find(member);
  return found != row.end() ? nameFrom(*found).value_or("") : std::string();
}

Result<void> checkMembers(const json& row) {
  static const std::set<std::string> known{"name",      "hash",  "certificate", "publish",
                                           "subscribe", "admin", "end",         "expires"};
  if (!row.is_object()) return invalid("expected an object");
  for (const auto& [name, value] : row.items()) {
    if (!known.contains(name)) return invalid('"' + name + "\" is not a valid token setting");
  }
  return {};
}

bool isName(const std::string& name) {
  if (name.empty() || name.size() > kMaxName) return false;
  return std::none_of(name.begin(), name.end(),
                      [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
}

bool isCertificateName(std::string_view name) {
  for (const std::string_view kind : {"DNS:", "URI:", "email:", "IP:"}) {
    if (name.starts_with(kind)) return name.size() > kind.size();
  }
  return name.find('=') != std::string_view::npos && name.front() != '=';
}

/// Everything but what the key is found by.
Result<Key> readKey(const json& row) {
  Key key;
  key.name = textOf(row, "name");
  if (!isName(key.name)) return invalid("name: expected 1 to 256 bytes without control characters");
  auto rights = Rights::read(row);
  if (!rights) return rights.error();
  if (row.contains("end") && !Rights::patternsFrom(row["end"])) return invalid("end: expected a list of patterns");
  key.rights = std::move(*rights);
  const auto expires = row.find("expires");
  if (expires != row.end() && !expires->is_null()) {
    key.expires = parseTime(textOf(row, "expires"));
    if (!key.expires)
      return invalid(
          "expires: expected a time with a time zone, such as 2027-01-31T12:00:00Z or 2027-01-31T13:00:00+01:00");
  }
  const Hash whole = hashOf(row.dump(-1, ' ', true, json::error_handler_t::replace));
  std::memcpy(&key.credential, whole.data(), sizeof key.credential);
  if (key.credential == 0) key.credential = 1;
  return key;
}

/// With comments, as configuration files. The library's own text would show what it has read, which may be a secret.
Result<json> parseJson(std::string_view text) {
  constexpr bool kThrows = true;
  constexpr bool kComments = true;
  const auto kept = withoutHashLines(text);
  try {
    return json::parse(kept, nullptr, kThrows, kComments);
  } catch (const json::parse_error& error) {
    const auto read = std::string_view(kept).substr(0, error.byte);
    const auto before = read.substr(0, read.size() - 1);
    const auto last = before.find_last_not_of(" \t\r\n");
    const bool comma = (read.ends_with('}') || read.ends_with(']')) && last != before.npos && before[last] == ',';
    return invalid("line " + std::to_string(1 + std::ranges::count(before, '\n')) + ": " +
                   (comma ? "expected a value; remove the comma before the bracket" : kExpected));
  } catch (const json::exception&) {
    return invalid(kExpected);
  }
}

using Verdict = Decision::Verdict;
constexpr std::size_t kMostMib = 64;

}  // namespace

Hash hashOf(std::string_view token) {
  Poco::SHA2Engine engine(Poco::SHA2Engine::SHA_256);
  engine.update(token.data(), token.size());
  const auto& digest = engine.digest();
  Hash hash{};
  std::copy_n(digest.begin(), hash.size(), hash.begin());
  return hash;
}

std::optional<Time> parseTime(std::string_view text) {
  const auto time = timeFrom(text);
  return time < Time() ? std::nullopt : time;
}

Result<KeyTable> KeyTable::parse(std::string_view text) {
  const auto parsed = parseJson(text);
  if (!parsed) return parsed.error();
  const auto& file = *parsed;
  const auto rows = file.is_object() ? file.find("tokens") : file.end();
  if (!file.is_object() || rows == file.end() || !rows->is_array()) {
    return invalid(kExpected);
  }
  KeyTable table;
  for (std::size_t i = 0; i < rows->size(); ++i) {
    const auto& row = (*rows)[i];
    const std::string where = "tokens[" + std::to_string(i) + "]: ";
    if (const auto checked = checkMembers(row); !checked) return invalid(where + checked.error().text);
    auto key = readKey(row);
    if (!key) return invalid(where + key.error().text);
    const auto added = table.add(textOf(row, "hash"), textOf(row, "certificate"), std::move(*key));
    if (!added) return invalid(where + added.error().text);
  }
  return table;
}

Result<void> KeyTable::add(const std::string& hash, const std::string& certificate, Key key) {
  if (!certificate.empty()) {
    if (!hash.empty()) return invalid("certificate: expected either certificate or hash, got both");
    if (!isCertificateName(certificate)) {
      return invalid(
          "certificate: expected a subject such as CN=name,O=place, or a name that starts with DNS:, URI:, email: or "
          "IP:, got \"" +
          certificate + '"');
    }
    if (certificates_.emplace(certificate, std::move(key)).second) return {};
    return invalid("certificate: duplicate of an earlier entry");
  }
  const auto parsed = parseHash(hash);
  if (!parsed)
    return invalid("hash: expected sha256: and 64 hexadecimal digits, as printed by `sse-cluster token new`");
  if (keys_.emplace(*parsed, std::move(key)).second) return {};
  return invalid("hash: duplicate of an earlier entry");
}

const Key* KeyTable::find(const ClientCertificate& certificate) const {
  for (const auto& name : certificate.names) {
    const auto found = certificates_.find(name);
    if (found != certificates_.end()) return &found->second;
  }
  return nullptr;
}

const Key* KeyTable::find(std::string_view token) const {
  const auto found = keys_.find(hashOf(token));
  return found == keys_.end() ? nullptr : &found->second;
}

std::vector<std::uint64_t> KeyTable::missingFrom(const KeyTable& later) const {
  std::set<std::uint64_t> kept;
  for (const auto& [hash, key] : later.keys_) kept.insert(key.credential);
  for (const auto& [name, key] : later.certificates_) kept.insert(key.credential);
  std::vector<std::uint64_t> missing;
  for (const auto& [hash, key] : keys_) {
    if (!kept.contains(key.credential)) missing.push_back(key.credential);
  }
  for (const auto& [name, key] : certificates_) {
    if (!kept.contains(key.credential)) missing.push_back(key.credential);
  }
  return missing;
}

Result<std::shared_ptr<const KeyTable>> Token::read(std::string_view settings_json) {
  const std::string file = Settings(settings_json).string("token.file");
  if (file.empty()) return Error{Code::InvalidArgument, "token.file: expected a file name, got none"};
  const auto text = readFile(file, kMostMib);
  if (!text) return Error{Code::InvalidArgument, "token.file: " + file + ": " + text.error().text};
  auto table = KeyTable::parse(*text);
  if (!table) return Error{Code::InvalidArgument, "token.file: " + file + ": " + table.error().text};
  return std::make_shared<const KeyTable>(std::move(*table));
}

Result<void> Token::configure(Host& host, std::string_view settings_json) {
  auto table = read(settings_json);
  if (!table) return table.error();
  host_ = &host;
  table_ = std::move(*table);
  return {};
}

Result<void> Token::start() {
  counters_ = std::make_unique<Counters>(host_->metrics());
  counters_->keys.set(static_cast<std::int64_t>(table_->size()));
  return {};
}

/// Streams of keys that are gone or changed are ended: those who may still subscribe come back.
Result<void> Token::reload(std::string_view settings_json) {
  auto fresh = read(settings_json);
  if (!fresh) return fresh.error();
  auto gone = table_->missingFrom(**fresh);
  {
    const std::unique_lock lock(mutex_);
    table_ = std::move(*fresh);
  }
  counters_->keys.set(static_cast<std::int64_t>(table_->size()));
  if (gone.empty()) return {};
  host_->log().write(Level::Info, "token-revoked", "keys were removed or changed",
                     {{"keys", std::to_string(gone.size())}});
  host_->bus().publish(CredentialsRevoked{std::move(gone)});
  return {};
}

std::shared_ptr<const KeyTable> Token::table() const {
  const std::shared_lock lock(mutex_);
  return table_;
}

Decision Token::unauthorized(const char* reason, Counter& counter) {
  counter.add();
  return {.verdict = Verdict::Unauthorized, .reason = reason, .challenge = kInvalidToken};
}

Decision Token::check(const AuthRequest& request, std::function<void(Decision)> /*answer*/) {
  const auto keys = table();
  if (request.token.empty()) return byCertificate(*keys, request);
  const Key* key = keys->find(request.token);
  if (key != nullptr) return decide(*key, request);
  if (!request.token.starts_with(kPrefix)) return {};
  return unauthorized("the token is not known", counters_->unknown);
}

/// Who brings a token is known by that alone. A certificate that no row names is left to the next plugin.
Decision Token::byCertificate(const KeyTable& keys, const AuthRequest& request) {
  if (request.certificate == nullptr || !request.authorization.empty() || request.blank) return {};
  const Key* key = keys.find(*request.certificate);
  if (key == nullptr) return {};
  const auto end = request.certificate->expires;
  if (std::chrono::system_clock::now() >= end) {
    return unauthorized("the certificate has expired", counters_->expired);
  }
  auto decision = decide(*key, request);
  if (decision.verdict == Verdict::Allow) decision.expires = std::min(end, decision.expires.value_or(end));
  return decision;
}

Decision Token::decide(const Key& key, const AuthRequest& request) {
  if (key.expires && std::chrono::system_clock::now() >= *key.expires) {
    auto expired = unauthorized("the key has expired", counters_->expired);
    expired.identity = key.name;
    return expired;
  }
  Decision decision;
  decision.identity = key.name;
  if (!key.rights.allows(request.action, request.channels, key.name)) {
    counters_->forbidden.add();
    decision.verdict = Verdict::Deny;
    decision.reason = "the key \"" + key.name +
                      "\" does not allow this: " + key.rights.missing(request.action, request.channels, key.name);
    decision.challenge = kInsufficientScope;
    return decision;
  }
  counters_->accepted.add();
  decision.verdict = Verdict::Allow;
  decision.expires = key.expires;
  decision.credential = key.credential;
  return decision;
}

}  // namespace sse::token
