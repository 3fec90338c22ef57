# shellcheck shell=bash
# Records test results for scripts/test. Each row of the file $results has four tab-separated fields:
#   skipped  e2e/http/tls  1  no weak cipher is offered: no sslscan here
# The fields are the outcome, the test file, the number of tests, and a description with test names or reasons.

export runner=$$

# Aborts the test run if a result cannot be written, because an unrecorded failure would go unnoticed.
end_unwritten() {
  echo "test: cannot write ${results:?}; is the disk full?" >&3
  kill -TERM "$runner"
}

# add_result passed|failed|skipped FILE COUNT [TEXT]
add_result() { printf '%s\t%s\t%s\t%s\n' "$1" "$2" "$3" "${4:-}" >>"${results:?}" || end_unwritten; }

# totals RESULTS...
totals() {
  awk -F '\t' '{ sum[$1] += $3 }
    END { printf "%d passed, %d failed, %d skipped\n", sum["passed"], sum["failed"], sum["skipped"] }' "$@"
}

has_failed() { grep -q '^failed' "$@"; }

# list_results failed|skipped RESULTS...
list_results() { awk -F '\t' -v kind="$1" '$1 == kind { print kind " in " $2 ": " $4 }' "${@:2}"; }

# run_file NAME COMMAND...: runs a test program, records its results, and prints a one-line summary. Its output is
# written to the log all at once, because other programs run concurrently.
run_file() {
  local name=$1 begin=$SECONDS printed status rows
  printed=$("${@:2}" 2>&1 3>&-)
  status=$?
  rows=$(awk -v file="$name" -v status="$status" -v allowed="${CI:+tests/skips.txt}" -f scripts/lib/results.awk <<<"$printed")
  {
    flock 9
    printf '%s\n' "$printed"
    printf '%s\n' "$rows" >&9 || end_unwritten
    echo "   $name: $(totals - <<<"$rows") ($((SECONDS - begin)) s)" >&3
  } 9>>"${results:?}"
  ! has_failed - <<<"$rows"
}

# step COMMAND...: runs a prerequisite of tests, such as a build. A failure is recorded even if the suite continues.
step() {
  "$@" && return
  add_result failed "${suite:?}" 1 "a step failed: $*"
  return 1
}

# each_line CONCURRENCY COMMAND...: starts COMMAND for each input line, in order. COMMAND must call run_file.
each_line() {
  xargs --no-run-if-empty -P "$1" -n 1 bash -c '"$@"' bash "${@:2}"
  # xargs returns 123 if a test file failed, which run_file has already recorded.
  case $? in 0 | 123) ;; *) step false "some files did not run" ;; esac
}

# skip_file NAME REASON
skip_file() { run_file "$1" echo "ok - all its tests # SKIP $2"; }

export -f run_file totals has_failed end_unwritten
