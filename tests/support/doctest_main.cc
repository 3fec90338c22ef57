#define DOCTEST_CONFIG_IMPLEMENT
#include <doctest/doctest.h>
#include <iostream>
#include <sys/resource.h>

namespace {

/// Names each skipped test with its `doctest::description`, as TAP does. doctest's own count says neither, and also has
/// the tests that a filter leaves to another entry of ctest.
class SkipListener final : public doctest::IReporter {
 public:
  explicit SkipListener(const doctest::ContextOptions& options) : quiet_(options.no_skipped_summary) {}

  void test_case_skipped(const doctest::TestCaseData& test) override {
    if (!test.m_skip || quiet_) return;
    std::cout << "ok - " << test.m_name << " # SKIP " << (test.m_description == nullptr ? "" : test.m_description)
              << '\n';
  }

  void report_query(const doctest::QueryData& /*query*/) override {}
  void test_run_start() override {}
  void test_run_end(const doctest::TestRunStats& /*stats*/) override {}
  void test_case_start(const doctest::TestCaseData& /*test*/) override {}
  void test_case_reenter(const doctest::TestCaseData& /*test*/) override {}
  void test_case_end(const doctest::CurrentTestCaseStats& /*stats*/) override {}
  void test_case_exception(const doctest::TestCaseException& /*exception*/) override {}
  void subcase_start(const doctest::SubcaseSignature& /*subcase*/) override {}
  void subcase_end() override {}
  void log_assert(const doctest::AssertData& /*assertion*/) override {}
  void log_message(const doctest::MessageData& /*message*/) override {}

 private:
  const bool quiet_;  ///< for the second entry of a program, so that no test counts twice
};

}  // namespace

REGISTER_LISTENER("skips", 1, SkipListener);

int main(int argc, char** argv) {
  // A login session may open only 1,024 files by default, and some tests need more. The node raises its limit too.
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
  return doctest::Context(argc, argv).run();
}
