#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <string>
#include <unistd.h>
#include <utility>
#include <vector>

#include "command/commands.h"
#include "command/own_node.h"
#include "config/cli.h"
#include "config/describe.h"
#include "config/man.h"
#include "kernel/file_watch.h"
#include "kernel/node.h"
#include "kernel/plugin_list.h"
#include "kernel/plugin_set.h"
#include "kernel/setup.h"
#include "kernel/signal_loop.h"
#include "net/authorities.h"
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

int printOutput(const std::string& text) {
  std::fputs(text.c_str(), stdout);
  return kOk;
}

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

/// Prints the lines to try when the node is ready for the first time.
std::function<void(std::uint16_t)> welcome(const config::Values& values, observe::LogSink& sink) {
  return [&values, &sink, printed = false](std::uint16_t port) mutable {
    if (std::exchange(printed, true)) return;
    sink.flush();  // they are the last thing on the screen
    printOutput(command::linesToTry(values, port));
    std::fflush(stdout);
  };
}

/// `start` and `dev`.
int start(const config::CommandLine& line) {
  kernel::SignalLoop::blockSignals();
  std::optional<pid_t> parent = ::getppid();
  const bool stops_with_terminal = line.command == "dev" && kernel::SignalLoop::hasTerminal();
  Preparation ready(line, false);
  if (!ready.problems.empty()) {
    tellFailure(ready, ready.problems);
    return kConfig;
  }
  const auto& values = ready.setup.values;
  if (!values.boolean("node.stop_with_parent")) parent.reset();
  kernel::FileWatch files(values.list("reload.watch"));
  const auto on_ready = line.command == "dev" ? welcome(values, ready.sink) : nullptr;
  kernel::Node node({values, ready.sink, ready.metrics, ready.plugins, SSE_VERSION, on_ready});
  if (const auto started = node.start(); !started) {
    tellFailure(ready, {started.error().text});
    return ended(node, ready.sink, started.error().code == Code::System ? kSystem : kConfig);
  }
  kernel::SignalLoop signals({node, line, ready.catalogue, *ready.log, std::move(files), parent, stops_with_terminal});
  if (!signals.run()) std::_Exit(kSystem);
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
  if (format == "text") return printOutput(config::describeText(registry));
  if (format == "json") return printOutput(config::describeJson(registry));
  if (format == "markdown") return printOutput(config::describeMarkdown(registry));
  if (format == "schema") return printOutput(config::describeSchema(registry));
  if (format == "man") return printOutput(config::manPage(registry, SSE_VERSION, date()));
  return complain({"--format: expected text, json, markdown, schema or man, got \"" + format + "\""});
}

int plugins(const config::CommandLine& line) {
  const auto catalogue = kernel::catalogueOf(kernel::inputOf(line));
  if (line.positional.empty()) return printOutput(kernel::listPlugins(catalogue));
  const auto described = kernel::describePlugin(catalogue, line.positional.front());
  if (!described) return complain({described.error().text});
  return printOutput(*described);
}

int help(const config::CommandLine& line) {
  const auto name = line.positional.empty() ? "" : line.positional.front();
  if (!name.empty() && config::findCommand(name) == nullptr) return complain({config::unknownCommand(name).text});
  return printOutput(config::helpText(name));
}

int run(const std::vector<std::string>& arguments) {
  const auto line = config::parseCommandLine(arguments);
  if (!line) return complain({line.error().text});
  if (line->version || line->command == "version") return printOutput("sse-cluster " SSE_VERSION "\n");
  if (line->help) return printOutput(config::helpText(line->command));
  struct Row {
    const char* command;
    int (*run)(const config::CommandLine&);
  };
  static constexpr Row kCommands[] = {{"start", start},
                                      {"dev", start},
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
  sse::net::findSystemAuthorities();
  try {
    return run(std::vector<std::string>(argv + 1, argv + argc));
  } catch (const std::exception& error) {
    std::fprintf(stderr, "sse-cluster: %s\n", error.what());
    return kSystem;
  }
}
