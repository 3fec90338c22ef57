// Preloaded into each test file to make process.exit() a failure. Node's test runner passes a file that exits with
// status 0, even if some of its tests have not run.
if (process.env.NODE_TEST_CONTEXT) {
  const exit = process.exit;
  process.exit = (code) => exit(code || process.exitCode || 1);
}
