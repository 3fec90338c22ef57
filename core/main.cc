#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <iostream>
#include <memory>
#include <poll.h>
#include <string>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <unistd.h>
#include <vector>

#include "base/fd.h"
#include "command/commands.h"
#include "config/cli.h"
#include "config/describe.h"
#include "config/man.h"
#include "kernel/file_watch.h"
#include "kernel/node.h"
#include "kernel/plugin_list.h"
#include "kernel/plugin_set.h"
#include "kernel/setup.h"
#include "net/openssl_exit.h"
#include "observe/log_sink.h"
#include "observe/metric_registry.h"
#include "setup/node_summary.h"

namespace {

using namespace sse;
using command::complain;
using command::kConfig;
using command::kOk;
using command::kSystem;

constexpr int kWatchMilliseconds = 1000;

/// Signals are blocked before the first thread, so that only this thread sees them.
sigset_t blockSignals() {
  sigset_t signals;
  sigemptyset(&signals);
  for (const int signal : {SIGTERM, SIGINT, SIGHUP}) sigaddset(&signals, signal);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  return signals;
}

/// Waits for signals until the node is gone. A second request to end ends at once. A change of watched files is a
/// request to reload.
class Watch {
 public:
  Watch(kernel::Node& node, const config::CommandLine& line, const kernel::PluginCatalogue& catalogue, Logger& log,
        kernel::FileWatch files)
      : node_(node),
        line_(line),
        catalogue_(catalogue),
        log_(log),
        files_(std::move(files)),
        gone_(::eventfd(0, EFD_CLOEXEC)) {
    for (const auto& path : files_.missing()) {
      log_.write(Level::Warning, "watch-missing",
                 "reload.watch: " + path + ": no such file or folder; it is taken when it comes");
    }
  }

  void run(const sigset_t& signals) {
    const base::Fd source(::signalfd(-1, &signals, SFD_CLOEXEC));
    pollfd wait[] = {{source.get(), POLLIN, 0}, {gone_.get(), POLLIN, 0}};
    while (true) {
      const int events = ::poll(wait, 2, files_.empty() ? -1 : kWatchMilliseconds);
      if (events == 0 && files_.changed()) reload();
      if (events <= 0) continue;
      if (wait[1].revents != 0) return;
      signalfd_siginfo info{};
      if (::read(source.get(), &info, sizeof info) != sizeof info) continue;
      if (info.ssi_signo == SIGHUP) {
        reload();
      } else if (leaving_) {
        std::_Exit(kSystem);
      } else {
        leave();
      }
    }
  }

 private:
  void leave() {
    leaving_ = true;
    node_.drain([fd = gone_.get()] {
      const std::uint64_t one = 1;
      [[maybe_unused]] const auto written = ::write(fd, &one, sizeof one);
    });
  }

  void reload() {
    if (line_.config && !std::filesystem::is_regular_file(*line_.config)) {
      return node_.refuseReload({*line_.config + ": expected a file, got what can be read once; " +
                                 "restart the node to change its configuration"});
    }
    auto setup = kernel::readSetup(kernel::inputOf(line_), catalogue_);
    if (!setup.errors.empty()) return node_.refuseReload(std::move(setup.errors));
    node_.reload(std::move(setup.values));
  }

  kernel::Node& node_;
  const config::CommandLine& line_;
  const kernel::PluginCatalogue& catalogue_;
  Logger& log_;
  kernel::FileWatch files_;
  base::Fd gone_;
  bool leaving_ = false;
};

[[noreturn]] void endHanging(std::string_view /*owner*/) { std::_Exit(kSystem); }

observe::LogFormat logFormat(const config::Values& values) {
  const bool json = values.string("log.format") == "json";
  return observe::formatFor(json ? observe::LogFormat::Json : observe::LogFormat::Text, STDERR_FILENO,
                            std::getenv("JOURNAL_STREAM"));
}

/// Everything up to the node, for `start` and `check` alike, with all that is wrong with it.
struct Preparation {
  Preparation(const config::CommandLine& line, bool quiet) : Preparation(kernel::inputOf(line), quiet) {}

  Preparation(const config::Input& input, bool quiet)
      : catalogue(kernel::catalogueOf(input)),
        setup(kernel::readSetup(input, catalogue)),
        sink(std::cerr, logFormat(setup.values),
             quiet ? Level::Warning : observe::levelOf(setup.values.string("log.level")), metrics),
        log(sink.logger("kernel")),
        plugins(*log, endHanging),
        problems(setup.errors) {
    for (const auto& warning : setup.warnings) log->write(Level::Warning, "variable-passed-over", warning);
    for (auto& problem : plugins.open(catalogue, kernel::choiceOf(setup.values))) {
      problems.push_back(std::move(problem));
    }
  }

  const kernel::PluginCatalogue catalogue;
  const kernel::Setup setup;
  observe::MetricRegistry metrics;
  observe::LogSink sink;
  const std::unique_ptr<Logger> log;
  kernel::PluginSet plugins;
  std::vector<std::string> problems;
};

/// Threads that were left behind would see what they use taken down around them.
int ended(const kernel::Node& node, observe::LogSink& sink, int status) {
  if (!node.leftBehind()) return status;
  sink.flush();
  std::_Exit(status);
}

/// Tells why there is no node, in lines for people or, where that is asked for, in those that a log is made of.
void tellFailure(Preparation& ready, const std::vector<std::string>& problems) {
  if (logFormat(ready.setup.values) == observe::LogFormat::Text) {
    ready.sink.flush();
    complain(problems);
  } else {
    for (const auto& problem : problems) ready.log->write(Level::Error, "start-failed", problem);
    ready.sink.flush();
  }
}

int start(const config::CommandLine& line) {
  const sigset_t signals = blockSignals();
  Preparation ready(line, false);
  if (!ready.problems.empty()) return tellFailure(ready, ready.problems), kConfig;
  kernel::FileWatch files(ready.setup.values.list("reload.watch"));
  kernel::Node node({ready.setup.values, ready.sink, ready.metrics, ready.plugins, SSE_VERSION});
  if (const auto started = node.start(); !started) {
    tellFailure(ready, {started.error().text});
    return ended(node, ready.sink, started.error().code == Code::System ? kSystem : kConfig);
  }
  Watch watch(node, line, ready.catalogue, *ready.log, std::move(files));
  watch.run(signals);
  node.stop();
  ready.log->write(Level::Info, "stopped", "stopped");
  return ended(node, ready.sink, kOk);
}

int check(const config::CommandLine& line) {
  Preparation ready(line, true);
  if (!ready.problems.empty()) return complain(ready.problems);
  kernel::Node node({ready.setup.values, ready.sink, ready.metrics, ready.plugins, SSE_VERSION});
  if (const auto checked = node.check(); !checked) return complain({checked.error().text});
  ready.sink.flush();  // its warnings come before the verdict
  std::puts("configuration and plugins are good");
  std::puts(setup::summaryOf(ready.setup.values).c_str());
  return kOk;
}

/// The day of SOURCE_DATE_EPOCH, so that a page can be made again as it was; else today.
std::string date() {
  const char* fixed = std::getenv("SOURCE_DATE_EPOCH");
  const std::time_t seconds = fixed == nullptr ? std::time(nullptr) : std::strtoll(fixed, nullptr, 10);
  std::tm day{};
  ::gmtime_r(&seconds, &day);
  char text[16];
  return {text, std::strftime(text, sizeof text, "%Y-%m-%d", &day)};
}

int options(const config::CommandLine& line) {
  config::Registry registry;
  kernel::addCoreTables(registry);
  kernel::addPluginTables(registry, kernel::catalogueOf(kernel::inputOf(line)));
  if (!line.positional.empty()) {
    const auto& name = line.positional.front();
    auto section = registry.section(name);
    if (section.rows().empty()) {
      const auto best = registry.suggestion(name);
      return complain({"options: expected a section as http or relay, or a key, got \"" + name + "\"" +
                       (best.empty() ? "" : "; did you mean " + best + "?")});
    }
    registry = std::move(section);
  }
  const auto found = line.command_flags.find("format");
  const std::string format = found == line.command_flags.end() ? "text" : found->second;
  if (format == "text") return std::fputs(config::describeText(registry).c_str(), stdout), kOk;
  if (format == "json") return std::fputs(config::describeJson(registry).c_str(), stdout), kOk;
  if (format == "markdown") return std::fputs(config::describeMarkdown(registry).c_str(), stdout), kOk;
  if (format == "schema") return std::fputs(config::describeSchema(registry).c_str(), stdout), kOk;
  if (format == "man") return std::fputs(config::manPage(registry, SSE_VERSION, date()).c_str(), stdout), kOk;
  return complain({"--format: expected text, json, markdown, schema or man, got \"" + format + "\""});
}

int plugins(const config::CommandLine& line) {
  const auto catalogue = kernel::catalogueOf(kernel::inputOf(line));
  if (line.positional.empty()) return std::fputs(kernel::listPlugins(catalogue).c_str(), stdout), kOk;
  const auto described = kernel::describePlugin(catalogue, line.positional.front());
  if (!described) return complain({described.error().text});
  return std::fputs(described->c_str(), stdout), kOk;
}

int help(const config::CommandLine& line) {
  const auto name = line.positional.empty() ? "" : line.positional.front();
  if (!name.empty() && config::findCommand(name) == nullptr) return complain({config::unknownCommand(name).text});
  return std::fputs(config::helpText(name).c_str(), stdout), kOk;
}

int run(const std::vector<std::string>& arguments) {
  const auto line = config::parseCommandLine(arguments);
  if (!line) return complain({line.error().text});
  if (line->version || line->command == "version") return std::puts("sse-cluster " SSE_VERSION), kOk;
  if (line->help) return std::fputs(config::helpText(line->command).c_str(), stdout), kOk;
  struct Row {
    const char* command;
    int (*run)(const config::CommandLine&);
  };
  static constexpr Row kCommands[] = {{"start", start},
                                      {"check", check},
                                      {"options", options},
                                      {"plugins", plugins},
                                      {"publish", command::publish},
                                      {"subscribe", command::subscribe},
                                      {"probe", command::probe},
                                      {"token", command::token},
                                      {"help", help}};
  for (const auto& row : kCommands) {
    if (line->command == row.command) return row.run(*line);
  }
  return complain({config::helpText()});
}

}  // namespace

int main(int argc, char** argv) {
  sse::net::keepOpenSslAtExit();
  try {
    return run(std::vector<std::string>(argv + 1, argv + argc));
  } catch (const std::exception& error) {
    std::fprintf(stderr, "sse-cluster: %s\n", error.what());
    return kSystem;
  }
}
