#include "bench/versions.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <stdexcept>
#include <string_view>
#include <unistd.h>

#include "bench/log_cluster.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

constexpr useconds_t kExitPollUs = 5'000;
constexpr int kResponseSeconds = 10;

std::string contentsOf(const std::filesystem::path& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string outputOf(const std::string& program, const char* argument, int cpu) {
  const TemporaryFolder folder;
  const std::string output = folder.path() + "/output";
  Process process({"/usr/bin/env", program, argument}, cpu, output);
  while (process.alive()) usleep(kExitPollUs);
  return contentsOf(output);
}

/// The version that follows `label` in `text`, without a leading "v" or build metadata. Empty if there is none.
std::string versionAfter(std::string_view label, std::string_view text) {
  const size_t found = text.find(label);
  if (found == std::string_view::npos) return {};
  text.remove_prefix(found + label.size());
  if (text.starts_with('v')) text.remove_prefix(1);
  if (text.find_first_of("0123456789") != 0) return {};
  return std::string(text.substr(0, text.find_first_of(" +\"\r\n")));
}

/// A text that should contain a server's version.
struct VersionSource {
  std::string description;
  std::string_view label;  ///< what precedes the version
  std::string text;
};

VersionSource versionSourceOf(ServerKind kind, const Programs& programs, int cpu) {
  const auto command = [cpu](const std::string& program, const char* argument, std::string_view label) {
    return VersionSource{"the output of " + program + " " + argument, label, outputOf(program, argument, cpu)};
  };
  const auto file = [](const std::filesystem::path& path, std::string_view label) {
    return VersionSource{path.string(), label, contentsOf(path)};
  };
  switch (kind) {
    case ServerKind::Ours:
    case ServerKind::Hub:
    case ServerKind::Durable: return command(programs.ours, "--version", "sse-cluster ");
    case ServerKind::Previous: return command(programs.previous + "/bin/sse-cluster", "--version", "sse-cluster ");
    case ServerKind::Mercure: return command(programs.mercure, "version", "Mercure.rocks ");
    case ServerKind::Centrifugo: return command(programs.centrifugo, "version", "Centrifugo ");
    case ServerKind::Reference:
      return file(programs.reference + "/node_modules/@durable-streams/server/package.json", R"("version": ")");
    case ServerKind::Electric:
      // `cargo install` puts executables in ROOT/bin, and lists their crates in ROOT/.crates.toml.
      return file(std::filesystem::canonical(programs.electric).parent_path().parent_path() / ".crates.toml",
                  "\"durable-streams ");
    case ServerKind::Nchan: {
      const Server server(kind, programs, cpu);
      return {"nginx's response to /version", "nchan ",
              askOnce(server.port(), "GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n", kResponseSeconds)};
    }
    case ServerKind::Floor: break;
  }
  return {};
}

std::string natsVersion(const char* program, int cpu) {
  return versionAfter("nats-server: ", outputOf(program != nullptr ? program : "nats-server", "--version", cpu));
}

}  // namespace

std::string Versions::of(ServerKind kind) const {
  const auto found = servers.find(kind);
  return found != servers.end() ? found->second : "";
}

Versions versionsOf(const Programs& programs, int cpu) {
  Versions versions;
  for (const ServerKind kind : kServerKinds) {
    if (kind == ServerKind::Floor || !programs.has(kind)) continue;
    const VersionSource source = versionSourceOf(kind, programs, cpu);
    versions.servers[kind] = versionAfter(source.label, source.text);
    if (versions.servers[kind].empty()) {
      throw std::runtime_error(std::string(nameOf(kind)) + ": expected a version after '" + std::string(source.label) +
                               "' in " + source.description + "; install it as bench/README.md describes");
    }
  }
  versions.redis = versionAfter(" v=", outputOf("redis-server", "--version", cpu));
  versions.nats = natsVersion(nullptr, cpu);
  versions.values_nats = natsVersion(std::getenv("SSE_NATS_SERVER"), cpu);
  return versions;
}

}  // namespace sse::bench
