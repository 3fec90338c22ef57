#include "shared/credentials/credential.h"

#include <doctest/doctest.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

#include "sse/conformance/fake_host.h"
#include "sse/conformance/poll_loop.h"

using namespace sse;
using credentials::Credential;

namespace {

struct WithFile {
  conformance::PollLoop loop;
  conformance::FakeHost host{loop, "n1", "aaaaaaaa"};
  const std::string path = std::filesystem::temp_directory_path() / ("sse-credential-" + std::to_string(::getpid()));

  ~WithFile() { ::unlink(path.c_str()); }
  [[nodiscard]] Settings settings() const {
    return Settings(nlohmann::json{{"x.password", "first"}, {"x.password_file", path}}.dump());
  }
  void write(const std::string& text) const { std::ofstream(path) << text; }
  std::size_t warnings() { return host.log().lines("credential-file-unusable").size(); }
};

}  // namespace

TEST_CASE_FIXTURE(WithFile, "a credential follows its file, without the final line break") {
  Credential password(host, settings(), "x.password");
  CHECK(password.value() == "first");
  write("second\r\n");
  CHECK(password.reread() == "second");
  write("third \n\n");
  CHECK(password.reread() == "third \n");
  CHECK(warnings() == 0);
}

TEST_CASE_FIXTURE(WithFile, "a missing, empty or invalid file keeps the last good value, with one warning each") {
  const auto check = [](const std::string& value) -> Result<void> {
    if (value.ends_with('.')) return {};
    return invalid("expected a full stop");
  };
  Credential password(host, settings(), "x.password", check);
  CHECK(password.reread() == "first");
  CHECK(password.reread() == "first");
  CHECK(warnings() == 1);
  write("second.");
  CHECK(password.reread() == "second.");
  write("\n");
  CHECK(password.reread() == "second.");
  write("half-writ");
  CHECK(password.reread() == "second.");
  REQUIRE(warnings() == 3);
  const auto text = host.log().lines("credential-file-unusable").back().text;
  CHECK(text.starts_with("x.password_file: " + path + ": expected a full stop"));
  CHECK(text.find("half-writ") == std::string::npos);
}

TEST_CASE_FIXTURE(WithFile, "a pipe is never opened, because that could block") {
  Credential replaced(host, settings(), "x.password");
  REQUIRE(::mkfifo(path.c_str(), 0600) == 0);
  Credential from_pipe(host, settings(), "x.password");
  CHECK(from_pipe.reread() == "first");
  CHECK(warnings() == 0);
  CHECK(replaced.reread() == "first");
  CHECK(warnings() == 1);
}

TEST_CASE_FIXTURE(WithFile, "a credential without a file keeps its value") {
  for (const char* json : {R"({"x.password": "a", "x.password_file": null})", R"({"x.password": "a"})"}) {
    Credential password(host, Settings(json), "x.password");
    CHECK(password.reread() == "a");
  }
  CHECK(warnings() == 0);
}
