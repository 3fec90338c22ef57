#include "bench/peers.h"

#include <filesystem>
#include <fstream>

#include <nlohmann/json.hpp>

#include "bench/bearer.h"

namespace sse::bench {

namespace {

/// By default, Go programs run one thread per CPU.
const std::vector<std::string> kOneThread = {"/usr/bin/env", "GOMAXPROCS=1"};

std::vector<std::string> withOneThread(std::vector<std::string> command) {
  command.insert(command.begin(), kOneThread.begin(), kOneThread.end());
  return command;
}

}  // namespace

std::vector<std::string> mercureCommand(const std::string& program, const std::string& folder, uint16_t port,
                                        const MercureConfig& settings) {
  const std::string file = folder + "/Caddyfile";
  const std::string transport = settings.is_stored ? "bolt {\n      path " + folder + "/updates.db\n    }" : "local";
  const std::string verifier = " {\n        jwt \"" + std::string(kJwtSecret) + "\"\n      }\n";
  std::ofstream config(file);
  // The clients send no server name, so `default_sni` selects the certificate.
  config << "{\n  admin off\n  auto_https off\n  persist_config off\n  default_sni bench\n"
         << "  log {\n    level ERROR\n  }\n}\n"
         << (settings.has_tls ? "https://:" : "http://localhost:") << port << " {\n  bind 127.0.0.1\n";
  if (settings.has_tls) config << "  tls " << folder << "/tls.pem " << folder << "/tls.key\n";
  config << "  respond /readyz 200\n  mercure {\n    transport " << transport << "\n"
         << (settings.is_production ? "    heartbeat 0s\n    write_timeout 0s\n" : "    anonymous\n")
         << "    resource_identifier " << kMercureAudience << "\n    issuer " << kMercureIssuer << " {\n"
         << "      publisher" << verifier << "      subscriber" << verifier << "    }\n  }\n}\n";
  // Caddy would otherwise keep its own state in the user's home directory.
  return withOneThread({"XDG_DATA_HOME=" + folder, "XDG_CONFIG_HOME=" + folder, program, "run", "--config", file,
                        "--adapter", "caddyfile"});
}

std::vector<std::string> centrifugoCommand(const std::string& program, const std::string& folder, uint16_t port,
                                           const CentrifugoConfig& settings) {
  const std::string file = folder + "/centrifugo.json";
  nlohmann::json config = {
      {"http_server", {{"address", "127.0.0.1"}, {"port", port}}},
      {"log", {{"level", "error"}}},
      {"health", {{"enabled", true}, {"handler_prefix", "/readyz"}}},
      {"usage_stats", {{"disabled", true}}},
      {"http_api", {{"insecure", true}}},
      {"client", {{"insecure", true}}},
      {"uni_sse", {{"enabled", true}}},
  };
  if (!settings.redis.empty()) {
    config["engine"] = {{"type", "redis"}, {"redis", {{"address", "redis://" + settings.redis}}}};
  }
  if (settings.is_production) {
    config["http_api"] = {{"key", kJwtSecret}};
    config["client"] = {{"token", {{"hmac_secret_key", kJwtSecret}}}, {"ping_interval", "1h"}};
  }
  if (settings.has_tls) {
    config["http_server"]["tls"] = {
        {"enabled", true}, {"cert_pem", folder + "/tls.pem"}, {"key_pem", folder + "/tls.key"}};
  }
  std::ofstream(file) << config.dump(2);
  return withOneThread({program, "--config", file});
}

std::vector<std::string> referenceCommand(const std::string& installed, const std::string& folder, uint16_t port,
                                          bool stored) {
  const std::string file = folder + "/server.mjs";
  nlohmann::json options = {{"host", "127.0.0.1"}, {"port", port}};
  if (stored) options["dataDir"] = folder + "/streams";
  std::filesystem::create_directory_symlink(std::filesystem::absolute(installed) / "node_modules",
                                            folder + "/node_modules");
  std::ofstream(file) << "import { DurableStreamTestServer } from '@durable-streams/server';\n"
                      << "await new DurableStreamTestServer(" << options << ").start();\n";
  return {"/usr/bin/env", "node", file};
}

std::vector<std::string> electricCommand(const std::string& program, const std::string& folder, uint16_t port,
                                         bool stored) {
  return {program,
          "--host",
          "127.0.0.1",
          "--port",
          std::to_string(port),
          "--data-dir",
          folder + "/streams",
          "--durability",
          stored ? "wal" : "memory"};
}

}  // namespace sse::bench
