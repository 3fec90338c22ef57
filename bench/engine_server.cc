#include "bench/engine_server.h"

#include <filesystem>
#include <stdexcept>
#include <system_error>
#include <unistd.h>
#include <vector>

#include "bench/server.h"
#include "bench/sockets.h"

namespace sse::bench {

namespace {

std::vector<std::string> commandOf(Engine engine, const std::string& folder, uint16_t port, const char* sync,
                                   const char* nats) {
  const std::string number = std::to_string(port);
  if (nats == nullptr) nats = "nats-server";
  if (engine == Engine::Nats) return {"/usr/bin/env", nats, "-a", "127.0.0.1", "-p", number, "-js", "-sd", folder};
  return {"/usr/bin/env", "redis-server", "--bind", "127.0.0.1",    "--port", number,          "--dir",
          folder,         "--save",       "",       "--appendonly", "yes",    "--appendfsync", sync};
}

bool listens(uint16_t port) {
  try {
    closeHard(connectTo(port));
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace

EngineServer::EngineServer(Engine engine, int cpu, const char* sync, const char* nats,
                           const std::vector<std::string>& options)
    : engine_(engine), port_(freePort()), folder_(makeFolder()) {
  auto command = commandOf(engine, folder_, port_, sync, nats);
  command.insert(command.end(), options.begin(), options.end());
  process_ = std::make_unique<Process>(command, cpu, folder_ + "/output");
  for (int tries = 0; !listens(port_); ++tries) {
    if (tries == 200) throw std::runtime_error("the storage server did not start; see " + folder_ + "/output");
    usleep(50'000);
  }
  process_->refresh();
}

EngineServer::~EngineServer() {
  process_.reset();
  std::error_code ignored;
  std::filesystem::remove_all(folder_, ignored);
}

}  // namespace sse::bench
