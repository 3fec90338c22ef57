#pragma once

#include <functional>
#include <span>
#include <string_view>
#include <vector>

#include "sse/auth.h"

namespace sse::access {

/// The auth plugins in the order of configuration: the first that recognises the credentials decides. Shared, immutable
/// after start. If no plugin decides, the answer is Unauthorized, with the challenge of each plugin that was asked.
///
/// A plugin may let clients in without a look at their credentials. Behind other plugins that counts only for requests
/// without credentials: a bad token is refused. It does not count for a stream under a client id, which belongs to the
/// identity of that name.
///
/// One plugin, `everybody`, may say what is open to all clients. It is asked apart from the order. Example: everybody
/// may read `news`, and a token gives the right to read `room`. Then a client with that token may read `news` and
/// `room` on one stream, and a client with a bad token is refused for `news` as well.
///
/// A plugin that does not judge ending is asked with Action::Publish in place of Action::End.
class AuthChain {
 public:
  /// `everybody` is one of `plugins`, or nullptr. It answers at once.
  explicit AuthChain(std::vector<Auth*> plugins, Auth* everybody = nullptr);

  using Answer = std::function<void(Decision)>;

  /// Decides at once, or says Later and calls `answer` from any thread. `others` is the same question without an
  /// `Authorization` that may be meant for a proxy: it is asked if no plugin decides on `request`. [any]
  Decision check(const AuthRequest& request, const Answer& answer, const AuthRequest* others = nullptr) const;
  /// Whose token it is, as Auth::identify says. Abstain: no plugin tells. [any]
  Decision identify(const AuthRequest& request, const Answer& answer) const;
  /// Those of `channels` that are not open to all clients, for which credentials are needed. [any]
  [[nodiscard]] std::vector<std::string_view> closed(const AuthRequest& request) const;
  /// Turns the answer that a plugin gave later into the final decision: no other plugin is asked after it. [any]
  static Decision settled(Decision decision);

 private:
  /// Abstain: no plugin has decided.
  [[nodiscard]] Decision ask(const AuthRequest& request, const Answer& answer) const;
  /// Goes on from `plugin`, which has abstained by `decision`.
  [[nodiscard]] Decision askOthers(const AuthRequest& request, const Answer& answer, Decision decision,
                                   std::vector<Auth*>::const_iterator plugin) const;
  /// What `check` says if all plugins have abstained.
  [[nodiscard]] Decision undecided(const AuthRequest& request, Decision decision) const;
  /// As `ask`, for those channels of the request that are not open to all clients.
  [[nodiscard]] Decision askOfRest(const AuthRequest& request, const Answer& answer) const;
  /// The same if all channels are open to all clients: then a missing right refuses nothing.
  [[nodiscard]] Decision askOfPublic(const AuthRequest& request, const Answer& answer) const;
  [[nodiscard]] bool isPublic(AuthRequest request, std::span<const std::string_view> channels) const;

  std::vector<Auth*> plugins_;  ///< but for `everybody_`
  Auth* everybody_;             ///< nullptr: none, or the only one
};

/// A refusal as an error. [any]
[[nodiscard]] Error errorOf(const Decision& refusal);

}  // namespace sse::access
