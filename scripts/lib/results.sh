# shellcheck shell=bash
# What became of tests, for scripts/test. The file $results has rows of four fields with tabs between them:
#   skipped  e2e/http/tls  1  no weak cipher is offered: no sslscan here
# They say what became of the tests, of which file, how many, and for people which and why.

export runner=$$

# A failure that is not written would not count.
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

# run_file NAME COMMAND...: runs a program with tests, adds its results, and shows one line about them. Its output goes
# to the log in one piece, as others run beside it.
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

# step COMMAND...: what tests depend on, such as a build. Its failure counts, whatever the suite does next.
step() {
  "$@" && return
  add_result failed "${suite:?}" 1 "a step failed: $*"
  return 1
}

# each_line CONCURRENCY COMMAND...: runs COMMAND, which calls run_file, with each line of the input, in their order.
each_line() {
  xargs --no-run-if-empty -P "$1" -n 1 bash -c '"$@"' bash "${@:2}"
  # 123: a file has failed, and has said so itself.
  case $? in 0 | 123) ;; *) step false "some files did not run" ;; esac
}

# skip_file NAME REASON
skip_file() { run_file "$1" echo "ok - all its tests # SKIP $2"; }

export -f run_file totals has_failed end_unwritten
