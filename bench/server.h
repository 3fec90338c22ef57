#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bench/dialect.h"
#include "bench/process.h"

namespace sse::bench {

/// A new folder among the temporary ones. The caller removes it.
std::string makeFolder();

/// Where the programs under test are.
struct Programs {
  std::string floor;
  std::string nginx = "/usr/sbin/nginx";
  std::string nchan_module = "/usr/lib/nginx/modules/ngx_nchan_module.so";
  std::string ours;
  std::string plugins;
  std::string previous;             ///< the build directory of an earlier version; empty: not measured
  std::string mercure;              ///< empty: not measured
  std::string centrifugo;           ///< the same
  std::string electric;             ///< the same
  std::string reference;            ///< the same; a folder in which npm has installed @durable-streams/server
  std::string transport = "relay";  ///< of our nodes: relay, disk, nats or redis
  std::string engine;               ///< HOST:PORT of the server for nats or redis; Centrifugo uses that for redis too

  /// Whether the program for this kind is there to be run.
  bool has(ServerKind kind) const;
};

/// Whom a node of ours is to find, and how.
struct Neighbours {
  std::vector<uint16_t> peers = {};  ///< HTTP ports, by a fixed list
  bool gossips = false;
  uint16_t join = 0;        ///< a gossip port; 0: it is the first
  std::string trusts = {};  ///< the certificate of the peers that speak TLS; empty: they do not
};

/// What a node of ours asks of its clients: nothing, TLS, or a token signed with kJwtSecret. Or a server that keeps its
/// events in a file, and answers a publish when the event is there. Or a node of ours that tells who reads a channel.
/// The last two configure a server for the rows production-*.
enum class Front : uint8_t { Plain, Tls, Jwt, Stored, Present, Production, ProductionTls };

/// The flags of a node in the rows production-*.
std::vector<std::string> productionFlags();

/// A server under test with a folder for its files, both gone with this object. It listens on a free port of 127.0.0.1,
/// has one thread that serves connections, and logs no request.
class Server {
 public:
  /// Starts it and waits until it answers. Throws std::runtime_error with the end of its output if it does not.
  Server(ServerKind kind, const Programs& programs, int cpu) : Server(kind, programs, cpu, Neighbours()) {}
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  /// Another node of ours on the same CPU that reads this one's events, by TLS where this one speaks it.
  std::unique_ptr<Server> follower() const;
  /// Another node of ours that finds nodes by gossip, through the member at this gossip port, if any. It runs on the
  /// same CPU, unless one is named.
  std::unique_ptr<Server> gossiper(uint16_t join, std::optional<int> cpu = {}) const;

  /// Another node of ours on the same CPU whose port speaks TLS.
  std::unique_ptr<Server> secured() const;
  /// Another node of ours on the same CPU, alone like this one. `flags` are added to its command line.
  std::unique_ptr<Server> twin(std::vector<std::string> flags = {}) const;
  /// Like the above, but the new node of this build has the given kind: Ours, Hub or Durable.
  std::unique_ptr<Server> twin(ServerKind kind, std::vector<std::string> flags) const;
  /// Another node of ours on the same CPU that asks for a token.
  std::unique_ptr<Server> guarded() const;
  /// Another server of the same kind on the same CPU that keeps its events in a file: ours, Mercure, or one of Durable
  /// Streams. Only a node of ours gets `flags`.
  std::unique_ptr<Server> storing(std::vector<std::string> flags = {}) const;

  /// Another node of ours on the same CPU that tells who reads a channel.
  std::unique_ptr<Server> telling() const;

  /// Another server of the same kind on the same CPU, configured for the rows production-*. Only a node of ours gets
  /// `flags`.
  std::unique_ptr<Server> production(bool has_tls, std::vector<std::string> flags = {}) const;

  ServerKind kind() const { return kind_; }
  const Programs& programs() const { return programs_; }
  /// The time from starting the process until it was ready.
  double startupSeconds() const { return startup_seconds_; }
  int cpu() const { return cpu_; }
  uint16_t port() const { return port_; }
  uint16_t gossipPort() const { return gossip_port_; }
  /// Where /metrics is to be had without TLS.
  uint16_t healthPort() const { return health_port_; }
  Process& process() { return *process_; }

  /// The last lines the server wrote.
  std::string output() const;

 private:
  Server(ServerKind kind, const Programs& programs, int cpu, Neighbours neighbours, Front front = Front::Plain,
         std::vector<std::string> flags = {});
  std::vector<std::string> prepare() const;
  std::vector<std::string> ourCommand() const;
  std::string path(const char* name) const { return folder_ + "/" + name; }
  bool hasTls() const { return front_ == Front::Tls || front_ == Front::ProductionTls; }
  void awaitAnswer();

  ServerKind kind_;
  Programs programs_;
  int cpu_;
  Neighbours neighbours_;
  uint16_t port_;
  uint16_t gossip_port_;
  Front front_;
  std::vector<std::string> flags_;
  uint16_t health_port_;
  std::string folder_;
  std::unique_ptr<Process> process_;
  double startup_seconds_ = 0;
};

}  // namespace sse::bench
