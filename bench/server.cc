#include "bench/server.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <system_error>
#include <unistd.h>

#include <nlohmann/json.hpp>

#include "bench/bearer.h"
#include "bench/peers.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr int kStartSeconds = 300;  // a node may have to migrate a large event log

std::string nginxConfig(const std::string& folder, uint16_t port, const std::string& module, bool has_tls) {
  std::string text = "load_module " + module + ";\ndaemon off;\nworker_processes 1;\nworker_rlimit_nofile 20000;\n";
  if (geteuid() == 0) text += "user root;\n";
  text += "pid " + folder + "/nginx.pid;\nerror_log stderr error;\n";
  // More than there can be descriptors: nginx closes waiting connections when the last sixteenth of these is in use.
  text += "events { worker_connections 24000; use epoll; multi_accept on; }\nhttp {\n  access_log off;\n";
  for (const char* kind : {"client_body", "proxy", "fastcgi", "uwsgi", "scgi"}) {
    text += std::string("  ") + kind + "_temp_path " + folder + "/" + kind + ";\n";
  }
  text += R"(  tcp_nodelay on;
  keepalive_timeout 1h;
  keepalive_requests 1000000000;
  nchan_shared_memory_size 2048M;
  nchan_message_buffer_length 1000;
  nchan_message_timeout 10m;
  nchan_store_messages on;
  server {
)";
  text += "    listen 127.0.0.1:" + std::to_string(port) + (has_tls ? " ssl http2" : "") + " backlog=4096;\n";
  if (has_tls) text += "    ssl_protocols TLSv1.3;\n    ssl_certificate tls.pem;\n    ssl_certificate_key tls.key;\n";
  text += R"(    location = /readyz { return 200; }
    location = /version { return 200 "nchan $nchan_version"; }
    location ~ ^/subscribe/(.+)$ {
      nchan_subscriber eventsource;
      nchan_subscriber_first_message newest;
      nchan_channel_id $1;
    }
    location ~ ^/publish/(.+)$ { nchan_publisher; nchan_channel_id $1; client_body_buffer_size 64k; }
    location ~ ^/user/(.+)$ {
      nchan_subscriber eventsource;
      nchan_subscriber_first_message newest;
      nchan_channel_id $1 all;
    }
  }
}
)";
  return text;
}

nlohmann::json gossipConfig(uint16_t gossip_port, uint16_t join) {
  nlohmann::json config = {{"bind", "127.0.0.1"}, {"port", gossip_port}};
  if (join != 0) config["hosts"] = {"127.0.0.1:" + std::to_string(join)};
  return config;
}

std::string ourConfig(uint16_t port, uint16_t gossip_port, const std::string& plugins, const Neighbours& neighbours) {
  nlohmann::json config = {
      {"node", {{"name", "bench-" + std::to_string(port)}}},
      {"http", {{"address", "127.0.0.1"}, {"port", port}, {"threads", 1}}},
      {"discovery", {neighbours.gossips ? "gossip" : "hosts"}},
      {"transport", "relay"},
      {"auth", {"open"}},
  };
  if (neighbours.gossips) config["gossip"] = gossipConfig(gossip_port, neighbours.join);
  for (const uint16_t peer : neighbours.peers) config["hosts"]["peers"].push_back("127.0.0.1:" + std::to_string(peer));
  if (!neighbours.trusts.empty()) config["relay"] = {{"ca_file", neighbours.trusts}, {"server_name", "bench"}};
  if (!plugins.empty()) config["plugins"]["path"] = {plugins};
  return config.dump(2);
}

void makeCertificate(const std::string& certificate, const std::string& key) {
  const std::string command =
      "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN=bench -addext "
      "subjectAltName=DNS:bench -out " +
      certificate + " -keyout " + key + " 2>/dev/null";
  if (std::system(command.c_str()) != 0) throw std::runtime_error("tls: openssl failed to create a certificate");
}

bool answers(ServerKind kind, uint16_t port, bool port_has_tls) {
  const bool paths_are_streams = kind == ServerKind::Reference || kind == ServerKind::Electric;
  try {
    const std::string response = askOnce(port, "GET /readyz HTTP/1.1\r\nHost: localhost\r\n\r\n", 1);
    if (port_has_tls) return response.starts_with("HTTP/1.");  // an error that says to use TLS
    return response.starts_with(paths_are_streams ? "HTTP/1.1 404" : "HTTP/1.1 200");
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace

std::string makeFolder() {
  std::string folder = (std::filesystem::temp_directory_path() / "sse-bench-XXXXXX").string();
  if (mkdtemp(folder.data()) == nullptr) throw std::system_error(errno, std::generic_category(), "mkdtemp " + folder);
  return folder;
}

std::vector<std::string> productionFlags() {
  // Heartbeats would be sent during the turns of other servers. The backend's spare connections must stay open.
  return {"--auth", "jwt", "--jwt.secret", std::string(kJwtSecret), "--stream.heartbeat=1h", "--limits.idle_time=1h"};
}

bool Programs::has(ServerKind kind) const {
  const auto executable = [](const std::string& path) { return access(path.c_str(), X_OK) == 0; };
  switch (kind) {
    case ServerKind::Floor: return executable(floor);
    case ServerKind::Nchan: return executable(nginx) && access(nchan_module.c_str(), R_OK) == 0;
    case ServerKind::Ours:
    case ServerKind::Durable: return executable(ours);
    case ServerKind::Hub: return executable(ours) && executable(mercure);  // beside which it is measured
    case ServerKind::Mercure: return executable(mercure);
    case ServerKind::Centrifugo: return executable(centrifugo);
    case ServerKind::Reference: return !reference.empty();
    case ServerKind::Electric: return executable(electric);
    case ServerKind::Previous: return !previous.empty();
  }
  return false;
}

Server::Server(ServerKind kind, const Programs& programs, int cpu, Neighbours neighbours, Front front,
               std::vector<std::string> flags)
    : kind_(kind),
      programs_(programs),
      cpu_(cpu),
      neighbours_(std::move(neighbours)),
      port_(freePort()),
      gossip_port_(freePort()),
      front_(front),
      flags_(std::move(flags)),
      health_port_(hasTls() && isSseCluster(kind) ? freePort() : port_),
      folder_(makeFolder()) {
  if (kind == ServerKind::Previous) {
    programs_.ours = programs_.previous + "/bin/sse-cluster";
    programs_.plugins = programs_.previous + "/plugins";
  }
  try {
    const auto command = prepare();
    const int64_t started = nowNs();
    process_ = std::make_unique<Process>(command, cpu, path("output"));
    awaitAnswer();
    startup_seconds_ = static_cast<double>(nowNs() - started) / 1e9;
    process_->refresh();
  } catch (...) {
    process_.reset();
    std::filesystem::remove_all(folder_);
    throw;
  }
}

Server::~Server() {
  process_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

std::unique_ptr<Server> Server::follower() const {
  Neighbours neighbours{.peers = {port_}};
  if (front_ == Front::Tls) neighbours.trusts = path("tls.pem");
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu_, std::move(neighbours), front_));
}

std::unique_ptr<Server> Server::gossiper(uint16_t join, std::optional<int> cpu) const {
  const Neighbours neighbours{.gossips = true, .join = join};
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu.value_or(cpu_), neighbours));
}

std::unique_ptr<Server> Server::secured() const {
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu_, Neighbours(), Front::Tls));
}

std::unique_ptr<Server> Server::twin(std::vector<std::string> flags) const { return twin(kind_, std::move(flags)); }

std::unique_ptr<Server> Server::twin(ServerKind kind, std::vector<std::string> flags) const {
  return std::unique_ptr<Server>(new Server(kind, programs_, cpu_, Neighbours(), Front::Plain, std::move(flags)));
}

std::unique_ptr<Server> Server::guarded() const {
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu_, Neighbours(), Front::Jwt));
}

std::unique_ptr<Server> Server::storing(std::vector<std::string> flags) const {
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu_, Neighbours(), Front::Stored, std::move(flags)));
}

std::unique_ptr<Server> Server::telling() const {
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu_, Neighbours(), Front::Present));
}

std::unique_ptr<Server> Server::production(bool has_tls, std::vector<std::string> flags) const {
  for (std::string& flag : productionFlags()) flags.push_back(std::move(flag));
  const Front front = has_tls ? Front::ProductionTls : Front::Production;
  return std::unique_ptr<Server>(new Server(kind_, programs_, cpu_, Neighbours(), front, std::move(flags)));
}

std::vector<std::string> Server::ourCommand() const {
  std::ofstream(path("config.json")) << ourConfig(port_, gossip_port_, programs_.plugins, neighbours_);
  std::vector<std::string> command = {programs_.ours, "start", "--config", path("config.json")};
  std::vector<std::string> more;
  if (front_ == Front::Jwt || kind_ == ServerKind::Hub) {
    more = {"--auth", "jwt", "--jwt.secret", std::string(kJwtSecret)};
  }
  if (kind_ == ServerKind::Hub) {
    more.insert(more.end(), {"--protocol", "mercure", "--mercure.anonymous", "true", "--mercure.audience",
                             std::string(kMercureAudience)});
  }
  if (kind_ == ServerKind::Durable) more = {"--protocol", "durable"};
  if (front_ == Front::Stored || programs_.transport == "disk") {
    command.insert(command.end(), {"--transport", "disk", "--disk.path", folder_});
  } else if (!programs_.engine.empty()) {
    const std::string& transport = programs_.transport;
    command.insert(command.end(), {"--transport", transport, "--" + transport + ".servers", programs_.engine});
  }
  if (front_ == Front::Present) more = {"--presence.channels", "*"};
  if (hasTls()) {
    more = {"--tls.certificate", path("tls.pem"), "--tls.key",
            path("tls.key"),     "--admin.port",  std::to_string(health_port_)};
  }
  command.insert(command.end(), more.begin(), more.end());
  command.insert(command.end(), flags_.begin(), flags_.end());
  return command;
}

std::vector<std::string> Server::prepare() const {
  if (hasTls()) makeCertificate(path("tls.pem"), path("tls.key"));
  const bool is_production = front_ == Front::Production || front_ == Front::ProductionTls;
  switch (kind_) {
    case ServerKind::Floor: return {programs_.floor, std::to_string(port_)};
    case ServerKind::Nchan:
      std::ofstream(path("nginx.conf")) << nginxConfig(folder_, port_, programs_.nchan_module, hasTls());
      return {programs_.nginx, "-p", folder_, "-e", "stderr", "-c", path("nginx.conf")};
    case ServerKind::Ours:
    case ServerKind::Durable:
    case ServerKind::Previous:
    case ServerKind::Hub: return ourCommand();
    case ServerKind::Mercure:
      return mercureCommand(
          programs_.mercure, folder_, port_,
          {.is_stored = front_ == Front::Stored, .is_production = is_production, .has_tls = hasTls()});
    case ServerKind::Centrifugo:
      return centrifugoCommand(programs_.centrifugo, folder_, port_,
                               {.redis = programs_.engine, .is_production = is_production, .has_tls = hasTls()});
    case ServerKind::Reference: return referenceCommand(programs_.reference, folder_, port_, front_ == Front::Stored);
    case ServerKind::Electric: return electricCommand(programs_.electric, folder_, port_, front_ == Front::Stored);
  }
  return {};
}

void Server::awaitAnswer() {
  const int64_t limit = nowNs() + int64_t{kStartSeconds} * 1'000'000'000;
  while (!answers(kind_, health_port_, hasTls() && health_port_ == port_)) {
    if (!process_->alive() || nowNs() > limit) {
      throw std::runtime_error(std::string(nameOf(kind_)) + ": did not become ready; its output:\n" + output());
    }
    usleep(5'000);
  }
}

std::string Server::output() const {
  std::ifstream file(path("output"));
  std::string text((std::istreambuf_iterator<char>(file)), {});
  constexpr size_t kTail = 2000;
  return text.size() > kTail ? text.substr(text.size() - kTail) : text;
}

}  // namespace sse::bench
