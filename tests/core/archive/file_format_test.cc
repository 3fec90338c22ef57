#include "archive/file_format.h"

#include <doctest/doctest.h>
#include <random>
#include <string>

#include "core/archive/sample_file.h"

namespace sse::archive {
namespace {

std::string problemOfFile(const std::string& text) {
  const auto decoded = decodeFile(text);
  return decoded ? "none" : decoded.error().text;
}

std::string problemOfRecord(const std::string& line) {
  const auto record = parseRecord(line);
  return record ? "none" : record.error().text;
}

TEST_CASE("every field of every type of record survives encoding") {
  const auto decoded = decodeFile(fileOf(sampleRecords()));
  REQUIRE(decoded.ok());
  CHECK(*decoded == sampleRecords());
}

TEST_CASE("a file is rejected wherever it is truncated") {
  const auto text = fileOf(sampleRecords());
  for (std::size_t size = 0; size < text.size(); ++size) CHECK_FALSE(decodeFile(text.substr(0, size)).ok());
}

TEST_CASE("a file is rejected whichever byte is changed") {
  const auto text = fileOf(sampleRecords());
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto damaged = text;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    CHECK_FALSE(decodeFile(damaged).ok());
  }
}

TEST_CASE("errors name the usual ways in which a file is damaged") {
  const auto text = fileOf(sampleRecords());
  auto newer = text;
  newer.replace(newer.find("\"version\":1"), 11, "\"version\":2");
  auto converted = text;
  converted.insert(converted.find('\n'), "\r");
  CHECK(problemOfFile("").find("empty") != std::string::npos);
  CHECK(problemOfFile("\x1f\x8b\x08").find("decompress") != std::string::npos);
  CHECK(problemOfFile(newer).find("version 1, got 2") != std::string::npos);
  CHECK(problemOfFile(converted).find("CRLF") != std::string::npos);
  CHECK(problemOfFile(text + text).find("line 13: expected the end of the file") == 0);
}

TEST_CASE("history cannot follow the values") {
  CHECK_FALSE(decodeFile(fileOf({sampleRecords().back(), sampleRecords().front()})).ok());
}

TEST_CASE("a record that could reach the wrong readers or forge lines of a stream is rejected") {
  for (const char* line : {
           R"({"type":"event","data":"x"})",
           R"({"type":"event","channels":[],"restricted":true})",
           R"({"type":"event","channels":["a"],"restricted":1})",
           R"({"type":"event","channels":["a"],"private":true})",
           R"({"type":"event","channels":["a","b"],"client":"c"})",
           R"({"type":"event","channels":["a","a"]})",
           R"({"type":"event","channels":["\u0003import"]})",
           R"({"type":"event","channels":["a"],"event":"x\ndata: y"})",
           R"({"type":"event","channels":["a"],"id":"1\nevent: y"})",
           R"({"type":"event","channels":["a"],"data_base64":"!"})",
           R"({"type":"run-chunk","channels":["a"],"restricted":true})",
           R"({"type":"run-start","channels":["a"],"about":"[1"})",
           R"({"type":"run-end","channels":["a"],"reason":"growing"})",
           R"({"type":"deletion","channels":[]})",
           R"({"type":"value","channels":["a"]})",
           R"({"type":"stream","channels":["a"]})",
       }) {
    CAPTURE(line);
    CHECK(problemOfRecord(line) != "none");
  }
  CHECK(problemOfRecord(R"({"type":"event","channels":["a"]})") == "none");
}

TEST_CASE("deep nesting is rejected without exhausting the stack") {
  CHECK_FALSE(parseRecord(R"({"channels":)" + std::string(200'000, '[') + std::string(200'000, ']') + "}").ok());
}

TEST_CASE("a mutated record is either rejected or encodes to a line that decodes to the same record") {
  std::mt19937 random(65);  // NOLINT(cert-msc51-cpp,bugprone-random-generator-seed): the test must be repeatable
  const auto samples = sampleRecords();
  const auto any_line = [&] { return lineOf(samples[random() % samples.size()]); };
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    auto line = any_line();
    const auto donor = any_line();
    line.replace(random() % line.size(), random() % 12, donor, random() % donor.size(), random() % 20);
    const auto record = parseRecord(line);
    if (!record) continue;
    ++accepted;
    const auto again = parseRecord(lineOf(*record));
    REQUIRE(again.ok());
    REQUIRE(*again == *record);
  }
  CHECK(accepted > 100);
}

}  // namespace
}  // namespace sse::archive
