# Converts a test program's output to the rows that scripts/lib/results.sh describes. It parses Node's TAP, doctest and
# sse-plugin-check, with or without ctest's line prefix. A program that prints no totals counts as one test. Variables:
#   file     the program's display name
#   status   its exit status; 77 means that it cannot run here, and its last line gives the reason
#   allowed  an optional file of patterns; a skipped test whose reason matches none of them counts as failed

function row(kind, count, text) { printf "%s\t%s\t%d\t%s\n", kind, file, count, text }

function is_allowed(reason,    pattern, found) {
  if (allowed == "") return 1
  while ((getline pattern < allowed) > 0) {
    if (pattern !~ /^(#|$)/ && reason ~ pattern) found = 1
  }
  close(allowed)
  return found
}

function skip(test, reason) {
  skipped++
  if (reason == "") reason = "no reason was given"
  if (is_allowed(reason)) row("skipped", 1, test ": " reason)
  else row("failed", 1, test ": CI skips no test for this reason: " reason)
}

function name_failure(test) {
  if (test in named || length(names) > 400) return
  named[test] = 1
  names = names (names == "" ? "" : "; ") test
}

{
  sub(/^[0-9]+: /, "")
  gsub(/\t/, " ")
}

/^ *ok .* # SKIP/ {
  at = index($0, " # SKIP")
  test = substr($0, 1, at - 1)
  sub(/^ *ok [0-9]* *- /, "", test)
  skip(test, substr($0, at + 8))
}

# sse-plugin-check: "skip  KIND: CHECK: REASON"
/^skip  / {
  at = match($0, /: [^:]*$/)
  skip(substr($0, 7, at - 7), "it does not apply: " substr($0, at + 2))
}

/^ *not ok |^FAIL  |^TEST CASE: / {
  test = $0
  sub(/^ *not ok [0-9]* *- |^FAIL  |^TEST CASE: */, "", test)
  name_failure(test)
}

/^\[doctest\] test cases:|^[0-9]+ passed, [0-9]+ failed$/ {
  counted = 1
  for (i = 2; i <= NF; i++) {
    if ($i ~ /^passed/) passed += $(i - 1)
    if ($i == "failed") failed += $(i - 1)
  }
}

# Node reports no failure for a file without tests, or for a failed test that has a TAP directive.
/^ok [0-9]+ - .*\.mjs$/ { row("failed", 1, "it has no test, or ended before them") }
/^ *not ok .* # [A-Z]+/ { failed++ }

/^# pass [0-9]+$/ {
  counted = 1
  passed += $3
}

/^# (fail|cancelled) [0-9]+$/ { failed += $3 }

NF { last = $0 }

END {
  if (status == 77 && !skipped) skip("all its tests", last)
  if (!counted && !skipped && status == 0) passed = 1
  if (passed) row("passed", passed, "")
  if (failed) row("failed", failed, names)
  else if (status != 0 && !(status == 77 && skipped)) row("failed", 1, "it ended with status " status)
  else if (!passed && !skipped) row("failed", 1, "no test ran")
}
