#include <array>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <unistd.h>
#include <vector>

#include "sse/conformance/process.h"
#include "sse/conformance/suite.h"
#include "sse/loop.h"
#include "sse/units.h"

namespace {

using namespace sse::conformance;

constexpr int kUsage = 2;
constexpr const char* kHelp = R"(usage: sse-plugin-check PLUGIN.so [OPTION]...

Runs the conformance suite for the plugin's kind and prints one line per check.
Transports and inputs write to their storage or source, so give them one that holds no real data.

  --set KEY=VALUE       set a plugin option; {port} in the value is replaced by a free port
  --produce COMMAND     for an input: a shell command that adds one event to the source for each line of its
                        standard input, with that line as the event's data
  --event CHANNEL=DATA  for a filter: an event that it accepts from the user "alice"; may be repeated
  --only TEXT           run only the checks whose names contain TEXT
  --skip TEXT           skip the checks whose names contain TEXT; may be repeated
  --timeout TIME        how long to wait for an event log, an input or a discovery service (default: 30s)
  --patience TIME       timeout after which a check is considered hung (default: 2m)

A callback may take 50 ms, and stop 1 s. Set SSE_PLUGIN_CHECK_TIMING=off to lift these limits on a busy machine.

Exit status: 0 if no check failed, 1 if some failed, 2 for an invalid command line.
)";

struct Command {
  Subject subject;
  std::string only;
  std::vector<std::string> skips;
  sse::Duration patience{120'000};
};

/// The check under way and the counts so far, for whoever has to say the last words. Changed by the main thread only;
/// the watchdog reads it under the mutex, a signal handler without.
struct Progress {
  std::mutex mutex;
  std::condition_variable changed;
  std::array<char, 256> check{};
  std::size_t number = 0;
  std::size_t passed = 0;
  std::size_t failed = 0;
  bool ended = false;
};

Progress progress;

void say(const std::string& text) { (void)!::write(STDOUT_FILENO, text.data(), text.size()); }

/// The process cannot go on: the check under way has failed with this.
[[noreturn]] void lastWords(const char* finding) {
  std::array<char, 1024> text;
  const int size = std::snprintf(text.data(), text.size(), "FAIL  %s\n      %s\n%zu passed, %zu failed\n",
                                 progress.check.data(), finding, progress.passed, progress.failed + 1);
  (void)!::write(STDOUT_FILENO, text.data(), static_cast<std::size_t>(size));
  ::_exit(1);
}

extern "C" void onCrash(int signal) {
  std::array<char, 128> text;
  std::snprintf(text.data(), text.size(), "expected no crash, found signal %d; run it under a debugger or a sanitizer",
                signal);
  lastWords(text.data());
}

/// Ends the process when one check takes too long.
void watchOver(sse::Duration patience) {
  std::unique_lock lock(progress.mutex);
  while (!progress.ended) {
    const auto number = progress.number;
    const bool moved =
        progress.changed.wait_for(lock, patience, [number] { return progress.ended || progress.number != number; });
    if (!moved)
      lastWords("expected the plugin to return, found a call that hangs; add a timeout to whatever it waits for");
  }
}

void begun(std::string_view check) {
  const std::lock_guard lock(progress.mutex);
  const auto size = check.copy(progress.check.data(), progress.check.size() - 1);
  progress.check[size] = '\0';
  ++progress.number;
  progress.changed.notify_one();
}

void told(const Outcome& outcome) {
  const std::lock_guard lock(progress.mutex);
  if (outcome.verdict == Outcome::Verdict::Passed) {
    ++progress.passed;
    return say("ok    " + outcome.check + "\n");
  }
  if (outcome.verdict == Outcome::Verdict::Skipped) {
    return say("skip  " + outcome.check + ": " + outcome.findings.front() + "\n");
  }
  ++progress.failed;
  std::string text = "FAIL  " + outcome.check + "\n";
  for (const auto& finding : outcome.findings) text += "      " + finding + "\n";
  say(text);
}

/// Returns false for an unknown flag or an invalid value.
bool parseFlag(std::string_view flag, const std::string& value, Command& command) {
  const auto equals = value.find('=');
  const auto duration = sse::parseDuration(value);
  if (flag == "--set" && equals != std::string::npos) {
    command.subject.values[value.substr(0, equals)] = value.substr(equals + 1);
  } else if (flag == "--event" && equals != std::string::npos) {
    command.subject.samples.push_back({value.substr(0, equals), value.substr(equals + 1)});
  } else if (flag == "--produce") {
    command.subject.produce = value;
  } else if (flag == "--only") {
    command.only = value;
  } else if (flag == "--skip") {
    command.skips.push_back(value);
  } else if (flag == "--timeout" && duration) {
    command.subject.timeout = sse::Duration(*duration);
  } else if (flag == "--patience" && duration) {
    command.patience = sse::Duration(*duration);
  } else {
    return false;
  }
  return true;
}

bool parse(int argc, char** argv, Command& command) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    if (word.starts_with("-")) {
      ++i;
      if (i == argc || !parseFlag(word, argv[i], command)) return false;
    } else if (command.subject.file.empty()) {
      command.subject.file = word;
    } else {
      return false;
    }
  }
  return !command.subject.file.empty();
}

void checkFile(Report& report, Command& command) {
  auto& subject = command.subject;
  const bool opened = report.run("library: loads and exports a descriptor", [&](Check& check) {
    const auto descriptor = openPlugin(subject.file);
    if (!descriptor) return check.fail(descriptor.error().text);
    subject.descriptor = *descriptor;
  });
  report.only(command.only);
  for (const auto& part : command.skips) report.exclude(part);
  if (!opened) return;
  checkPlugin(report, subject);
  if (report.passed() + report.failed() + report.skipped() == 1) {
    say("skip  all other checks: --only matches none of their names\n");
  }
}

int run(Command& command) {
  std::thread watchdog(watchOver, command.patience);
  Report report(told, begun);
  checkFile(report, command);
  {
    const std::lock_guard lock(progress.mutex);
    progress.ended = true;
  }
  progress.changed.notify_one();
  watchdog.join();
  if (report.skipped() > 0)
    say("not checked: " + std::to_string(report.skipped()) + "; the lines that begin with \"skip\" say why\n");
  say(std::to_string(report.passed()) + " passed, " + std::to_string(report.failed()) + " failed\n");
  return report.failed() == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  Command command;
  if (!parse(argc, argv, command)) {
    std::fputs(kHelp, stderr);
    return kUsage;
  }
  // A sanitizer tells more about a crash itself.
  if (!kSanitized) {
    for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) std::signal(signal, onCrash);
  }
  return run(command);
}
