#include <array>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sse/config.h"
#include "sse/credentials.h"
#include "sse/sdk.h"
#include "users.h"

namespace basic {
namespace {

using Verdict = sse::Decision::Verdict;
using SharedUsers = std::shared_ptr<const Users>;

constexpr std::array kOptions = {
    sse::Option{.key = "basic.file",
                .type = sse::OptionType::String,
                .default_text = nullptr,
                .help = "JSON file of users, with their password hashes and permissions",
                .reload = true},
};

/// Creates a decision with a challenge that makes a browser prompt for a user name and password.
sse::Decision decision(Verdict verdict, const char* reason = "") {
  sse::Decision made;
  made.verdict = verdict;
  made.reason = reason;
  made.challenge = R"(Basic realm="sse-cluster", charset="UTF-8")";
  return made;
}

/// A copy of the request fields that a worker needs. The request itself is valid only until `check` returns.
struct Question {
  std::string authorization;
  sse::Action action;
  std::vector<std::string> channels;
};

/// Verifies the password, and then the user's permission for the requested action. [worker]
sse::Decision decide(const Users& users, const Question& question) {
  const auto login = parseLogin(question.authorization);
  const User* const user = login ? find(users, *login) : nullptr;
  if (user == nullptr) return decision(Verdict::Unauthorized, "wrong user name or password");
  const std::vector<std::string_view> channels(question.channels.begin(), question.channels.end());
  if (!user->rights.allows(question.action, channels, login->name)) {
    return decision(Verdict::Deny, "the user does not have this permission");
  }
  auto made = decision(Verdict::Allow);
  made.identity = login->name;
  made.credential = user->credential;
  return made;
}

class BasicAuth final : public sse::Auth {
 public:
  sse::Result<void> configure(sse::Host& host, std::string_view settings_json) override {
    host_ = &host;
    return load(settings_json);
  }

  sse::Result<void> start() override { return {}; }

  void stop() override {}

  [[nodiscard]] bool judgesPatterns() const override { return true; }

  sse::Decision check(const sse::AuthRequest& request, std::function<void(sse::Decision)> answer) override {
    if (!sse::sameWithoutCase(sse::authSchemeOf(request.authorization), "Basic")) return decision(Verdict::Abstain);
    Question question{std::string(request.authorization), request.action, {}};
    question.channels.assign(request.channels.begin(), request.channels.end());
    auto made = std::make_shared<sse::Decision>(decision(Verdict::Unavailable, "too many password checks are queued"));
    auto work = [users = users(), question = std::move(question), made] { *made = decide(*users, question); };
    auto done = [made, answer = std::move(answer)] { answer(std::move(*made)); };
    host_->loop().post([host = host_, work = std::move(work), done = std::move(done)] { host->offload(work, done); });
    return decision(Verdict::Later);
  }

  sse::Result<void> reload(std::string_view settings_json) override {
    const auto before = users();
    if (const auto loaded = load(settings_json); !loaded) return loaded;
    const auto now = users();
    sse::CredentialsRevoked revoked;
    for (const auto& [name, user] : *before) {
      const auto same = now->find(name);
      if (same == now->end() || same->second.credential != user.credential) {
        revoked.credentials.push_back(user.credential);
      }
    }
    if (!revoked.credentials.empty()) host_->bus().publish(std::move(revoked));
    return {};
  }

 private:
  sse::Result<void> load(std::string_view settings_json) {
    const auto path = sse::Settings(settings_json).string("basic.file");
    if (path.empty()) {
      return sse::Error{sse::Code::InvalidArgument, "basic.file: expected the name of a file, got none"};
    }
    auto read = readUsers(path);
    if (!read) return sse::Error{sse::Code::InvalidArgument, "basic.file: " + read.error().text};
    const std::lock_guard lock(mutex_);
    users_ = std::make_shared<const Users>(*std::move(read));
    return {};
  }

  SharedUsers users() const {
    const std::lock_guard lock(mutex_);
    return users_;
  }

  sse::Host* host_ = nullptr;
  mutable std::mutex mutex_;  ///< guards `users_`, which many threads read and `reload` replaces
  SharedUsers users_;
};

}  // namespace
}  // namespace basic

SSE_DEFINE_PLUGIN(basic::BasicAuth, sse::Kind::Auth, "basic", "1.0.0", "authenticates users by name and password",
                  basic::kOptions);
