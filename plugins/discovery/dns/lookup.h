#pragma once

#include <ares.h>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "discovery/dns/answer.h"
#include "discovery/dns/target.h"
#include "sse/loop.h"
#include "sse/result.h"

namespace sse::dns {

/// Types of records (RFC 1035, RFC 3596, RFC 2782).
enum class Type : std::uint8_t { A = 1, Aaaa = 28, Srv = 33 };

/// The outcome of one question.
struct Reply {
  enum class Kind : std::uint8_t {
    Records,  ///< there are some, of the type asked for
    Nothing,  ///< the server says that there are none, or not even such a name
    Refused,  ///< servers cannot be reached or answer with a failure or with garbage
    Silent    ///< no server answered in time
  } kind = Kind::Silent;
  Answer answer;     ///< where Nothing, only its TTL counts
  std::string text;  ///< for people, where not Records
};

/// How long servers are waited for: the first try, doubled with each round over all servers.
struct Patience {
  Duration first{500};
  int tries = 4;
};

/// The system's settings for completing a relative name; see resolv.conf(5).
struct SearchList {
  std::vector<std::string> domains;
  int ndots = 1;
};

/// Reads the search list from the C library, which reports only the first six domains. [control]
SearchList searchListOfLibc();

/// Asks DNS servers by c-ares, whose sockets and time limits are put into a loop: UDP with EDNS of 1,232 bytes, TCP
/// where an answer was cut. Servers and search list of the system are read anew by each resolver, so that their changes
/// are followed. Owned by a lookup, lives on the control thread; made, used and freed there.
class Resolver {
 public:
  using Callback = std::function<void(Reply)>;

  /// Reads the system's configuration and opens nothing; fails where c-ares cannot work at all. The library itself is
  /// set up by the plugin. [control]
  static Result<std::unique_ptr<Resolver>> make(Loop& loop, const std::optional<Server>& server, Patience patience);

  /// What was asked and is not answered yet ends without a call.
  ~Resolver();
  Resolver(const Resolver&) = delete;
  Resolver& operator=(const Resolver&) = delete;

  /// Asks for records of `name` as it is. `callback` comes once, later, never inside this call; it may ask on, and may
  /// not free the resolver. [control]
  void ask(const std::string& name, Type type, Callback callback);

  /// The names to ask for `name`: those of the system's search list, or just this one where a server was given.
  /// [control]
  [[nodiscard]] std::vector<std::string> candidates(const std::string& name) const;

 private:
  struct Question;

  Resolver(Loop& loop, bool system) : loop_(loop), system_(system) {}
  Result<void> open(Patience patience);
  Result<void> use(const Server& server);
  static void onSocket(void* self, ares_socket_t fd, int readable, int writable);
  static void onReply(void* question, int status, int timeouts, unsigned char* message, int length);
  void process(ares_socket_t readable, ares_socket_t writable);
  void arm();

  Loop& loop_;
  const bool system_;
  ares_channel channel_ = nullptr;
  std::map<ares_socket_t, Registration> watches_;
  std::deque<std::pair<Callback, Reply>> replies_;  // come, not told yet
  Registration timer_;
};

/// What a name stands for. IPv4 addresses where there are any, else IPv6 ones: a node with both is one node.
struct Place {
  std::string name;                    ///< the one asked for, or the target of a service record
  std::uint16_t port = 0;              ///< of the service record; 0: none told
  std::vector<std::string> addresses;  ///< numeric, sorted, each once
  bool failed = false;                 ///< its addresses could not be had this time
};

/// Which name had records the last time, and of which kind. Empty: none ever had.
struct Known {
  std::string name;         ///< in the form that was asked for
  bool by_service = false;  ///< it had service records, so that without an answer about them nobody can tell
};

/// What a lookup has found out.
struct Outcome {
  enum class Kind : std::uint8_t {
    Services,   ///< `places` are the targets of the service records; none: the service is decidedly not available
    Addresses,  ///< `places` is the name itself
    Nothing,    ///< working servers know no such records
    Failed      ///< nobody can tell
  } kind = Kind::Failed;
  std::string name;  ///< the form of the name that has the records
  std::vector<Place> places;
  std::optional<std::chrono::seconds> ttl;  ///< how long all of it holds, where that was told
  std::string problem;                      ///< for people, where Nothing, Failed or a place failed
  bool cut = false;                         ///< there were more records than are read
};

/// Asks once for all there is of a name: service and address records of its name at the same time, then addresses of
/// the services' targets that did not come along; the next name of the search list where there is nothing. Owned by
/// the plugin, lives on the control thread.
class Lookup {
 public:
  using Done = std::function<void(Outcome)>;

  /// `names`: the name in all the forms to try, in their order, at least one. Where the one that is `known` fails, none
  /// of the others takes its place: it may be anybody's. Unless it is known to have service records, address records
  /// count where that question fails: some servers cannot answer it.
  Lookup(std::unique_ptr<Resolver> resolver, std::vector<std::string> names, std::string service, Known known,
         Done done);

  /// Asks. `done` comes once, later, unless the lookup is freed before; it may not free the lookup. [control]
  void start() { askName(); }

 private:
  /// Both questions for the addresses of a name.
  struct Pair {
    Reply a;
    Reply aaaa;
    int left = 2;
  };
  enum class Verdict : std::uint8_t { Addresses, Nothing, Failed };

  void askName();
  void answered();
  void takeServices();
  void askTargets();
  void finishTargets();
  void finish(Outcome::Kind kind);
  void hold(const Answer& answer);
  Verdict read(const Pair& pair, Place& place);
  [[nodiscard]] const std::string& name() const { return names_[tried_]; }

  const std::unique_ptr<Resolver> resolver_;
  const std::vector<std::string> names_;
  const std::string service_;
  const Known known_;
  const Done done_;
  std::size_t tried_ = 0;    // of names_, the one asked now
  bool any_failed_ = false;  // for one of names_ nobody can tell
  int left_ = 0;             // questions about the name not answered yet
  Reply srv_;
  Pair own_;
  std::map<std::string, Pair> targets_;  // of service records, by name
  std::vector<std::string> open_;        // targets to ask for
  std::size_t in_flight_ = 0;            // targets asked for and not answered
  Outcome outcome_;
};

}  // namespace sse::dns
