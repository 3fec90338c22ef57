#pragma once

#include <array>
#include <cstdio>
#include <cstdlib>
#include <doctest/doctest.h>
#include <filesystem>
#include <string>
#include <string_view>
#include <sys/wait.h>

#include "support/folders.h"

/// Runs sse-plugin-check on the test plugins of tests/fixtures/zoo.
namespace tool {

inline const std::string kTool = std::string(sse::folders::kBuilt) + "/bin/sse-plugin-check";
inline const std::string kZoo = std::string(sse::folders::kBuilt) + "/zoo/";

/// The exit status and the output of the tool.
struct Verdict {
  int status = -1;
  std::string text;
  [[nodiscard]] bool says(std::string_view part) const { return text.find(part) != std::string::npos; }
};

/// `environment` has assignments of the form NAME=VALUE.
inline Verdict runTool(const std::string& arguments, const std::string& environment = {}) {
  Verdict verdict;
  // NOLINTNEXTLINE(bugprone-command-processor): the tests write their arguments for a shell
  FILE* const output = ::popen((environment + " " + kTool + " " + arguments + " 2>&1").c_str(), "r");
  REQUIRE(output != nullptr);
  std::array<char, 4096> bytes;
  while (const auto size = std::fread(bytes.data(), 1, bytes.size(), output)) verdict.text.append(bytes.data(), size);
  verdict.status = ::pclose(output);
  if (WIFEXITED(verdict.status)) verdict.status = WEXITSTATUS(verdict.status);
  return verdict;
}

/// A broken plugin must fail this check with this finding.
inline void expectFailure(const std::string& plugin, std::string_view check, std::string_view finding,
                          const std::string& options = {}) {
  CAPTURE(plugin);
  CAPTURE(options);
  const auto verdict = runTool(kZoo + plugin + ".so " + options);
  CAPTURE(verdict.text);
  CHECK(verdict.status == 1);
  CHECK(verdict.says("FAIL  " + std::string(check)));
  CHECK(verdict.says(finding));
  CHECK(verdict.says(" failed\n"));
}

/// A temporary folder for a plugin's storage or source.
struct Scratch {
  Scratch() { REQUIRE(::mkdtemp(path.data()) != nullptr); }
  ~Scratch() { std::filesystem::remove_all(path); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;

  std::string path = std::filesystem::temp_directory_path() / "sse-plugin-check-XXXXXX";
};

/// The plugin must pass these checks, and none may be skipped.
inline void expectSuccess(const std::string& plugin, const std::string& options) {
  const auto verdict = runTool(kZoo + plugin + ".so " + options);
  CAPTURE(verdict.text);
  CHECK(verdict.status == 0);
  CHECK(!verdict.says("skip  "));
}

}  // namespace tool
