# shellcheck shell=bash
# Functions that the suites in scripts/lib/suites.sh use to build, select test files, and run them concurrently.

: "${jobs:?}" "${logs:?}" "${ci_only?}"

# essentials plugin|unit|file: the entries of that kind in tests/essentials.txt, one per line.
essentials() {
  # shellcheck disable=SC2046 # a row has several words, which may be wildcards
  printf '%s\n' $(sed -n "s/^$1: *//p" tests/essentials.txt)
}

# Filters a list of ctest entries or test files. With --ci, it removes the essential tests, which CI has already run,
# and the files that only repeat tests in Firefox.
for_this_level() {
  if [ -n "$ci_only" ]; then
    grep -vxFf <(essentials unit; essentials file) | grep -v '_firefox\.test\.mjs$'
  else
    cat
  fi
}

# configure PRESET: configures the build, and records a skip for each plugin that CMake leaves out.
configure() {
  local plugin reason
  cmake --preset "$1" | tee "$logs/configure.log" || return 1
  while read -r plugin reason; do
    skip_file "$plugin" "$reason"
  done < <(sed -n 's/^-- The plugin \(.*\) is left out:/\1/p' "$logs/configure.log")
}

# compile PRESET [TARGET...]: reports its progress once a minute, because a first build takes several.
compile() {
  local preset=$1 targets=() begin=$SECONDS reported=$SECONDS line
  shift
  [ $# -eq 0 ] || targets=(--target "$@")
  cmake --build --preset "$preset" -j "$jobs" "${targets[@]}" -- -k 0 | while IFS= read -r line; do
    printf '%s\n' "$line"
    if [ $((SECONDS - reported)) -ge 60 ] && [[ $line =~ ^\[([0-9]+)/([0-9]+) ]]; then
      echo "   building: step ${BASH_REMATCH[1]} of ${BASH_REMATCH[2]}" >&3
      reported=$SECONDS
    fi
  done || return 1
  [ $((SECONDS - begin)) -lt 10 ] || echo "   built in build/$preset ($((SECONDS - begin)) s)" >&3
}

# build PRESET [TARGET...]
build() { step configure "$1" && step compile "$@"; }

# Builds the node, its plugins, and the programs that the end-to-end tests need.
build_node() { build "${1:-test}" node; }

# Unpacks or compiles the earlier releases that tests start. Call it after build_node, so that ccache can help.
released_builds() { step scripts/tools/find-release 2>&3; }

# ctest_entry BUILD NAME: the timeout only catches a hang. In `checked`, runs_simulator takes about 700 s.
ctest_entry() { run_file "$2" ctest --test-dir "build/$1" -R "^$2\$" --verbose --no-tests=error --timeout 1800; }
export -f ctest_entry

# ctest_suite BUILD CONCURRENCY OPTION...: runs the entries that these ctest options select, the longest first.
ctest_suite() {
  local names longest='conformance|gossip|simulator|core_channel'
  names=$(ctest --test-dir "build/$1" --show-only "${@:3}" | sed -n 's/^ *Test *#[0-9]*: //p' | for_this_level)
  [ -n "$names" ] || step false "build/$1 has no test for ${*:3}" || return 1
  { grep -E "$longest" <<<"$names"; grep -vE "$longest" <<<"$names"; } | each_line "$2" ctest_entry "$1"
}

# unit_of PRESET: builds and runs the unit tests, several per core because many of them mostly wait. The example plugins
# are left to the tests that use them.
unit_of() { build "$1" unit && ctest_suite "$1" $((4 * jobs)) -E '^example_|_(simulation|timing)$'; }

# node_packages [FOLDER]: installs the folder's npm packages unless they are up to date, and adds Node.js to PATH.
node_packages() {
  local folder=${1:-tests}
  local stamp=$folder/node_modules/.lock-hash hash
  PATH=$(scripts/tools/find-node):$PATH || return 1
  hash=$(sha256sum <"$folder/package-lock.json")
  [ "$(cat "$stamp" 2>/dev/null)" = "$hash" ] && return
  (cd "$folder" && npm ci --no-audit --no-fund) && echo "$hash" >"$stamp"
}

# node_file FILE [COMMAND...]: runs a Node.js test file, with COMMAND as a wrapper if given. The timeout only catches a
# hang, because each test has its own deadline. The longest files take 400 s when nine others run concurrently.
node_file() {
  local name=${1#tests/} minutes=20
  # A file then repeats its tests for each release, and a rollout in Kubernetes takes two minutes.
  [ "${SSE_RELEASES:-}" != all ] || minutes=60
  NODE_COMPILE_CACHE=$PWD/build/node-cache run_file "${name%.test.mjs}" "${@:2}" \
    node --import ./scripts/lib/no-early-exit.mjs --test --test-reporter=tap \
    --test-timeout=$((minutes * 60000 * ${SSE_PATIENCE:-1})) "$1"
}
export -f node_file

# node_suite BUILD CONCURRENCY PATIENCE FILE...: starts the files in the given order, which `node --test` would not
# keep. PATIENCE is a multiplier for timeouts.
node_suite() {
  local build=$1 concurrency=$2 patience=$3
  shift 3
  printf '%s\n' "$@" | for_this_level | SSE_BINARY=$PWD/build/$build/bin/sse-cluster SSE_PATIENCE=$patience \
    each_line "$concurrency" node_file
}

# e2e_files [AREA[/FILE]]: prints the test files, slowest first, so that no slow file is left running alone at the end.
e2e_files() {
  local files longest
  files=$(find tests/e2e -name '*.test.mjs' | grep -E "^tests/e2e/${1:-[^/]+}(/|\.test\.mjs$)" | sort | for_this_level)
  [ -n "${1:-}" ] || files=$(grep -v /timing/ <<<"$files")
  longest=$(sed -e '/^#/d' -e 's|.*|tests/e2e/&.test.mjs|' tests/e2e/longest.txt)
  grep -xF "$files" <<<"$longest"
  grep -vxF "$longest" <<<"$files"
}

# e2e_file FILE: Chromium aborts its requests whenever a network interface appears or disappears. So the files that
# create interfaces get a network namespace of their own, where they cannot download anything.
e2e_file() {
  if grep -qE 'harness/(net|lab|traffic|hosts_cases|chaos_cases)\.mjs' "$1" && unshare --net true 2>/dev/null; then
    node_file "$1" unshare --net sh -c 'ip link set lo up && exec "$@"' sh
  else
    node_file "$1"
  fi
}
export -f e2e_file

# pool_of FILE: prints the file's pool. Browser and chaos tests have their own pools, because each uses as much CPU time
# as many other tests together. The official Durable Streams suite runs alone, because it must beat TTLs of one second.
# The overload test runs alone, because it keeps two cores busy.
pool_of() {
  if [[ $1 =~ /cluster/(chaos|overload)\.test\.mjs$ || $1 == */protocols/durable_suite.test.mjs ]]; then
    echo alone
  elif [[ $1 == */browsers/* ]] || grep -qE '^import .*\bbrowsers\b' "$1"; then
    echo browsers
  else
    echo nodes
  fi
}

# run_pool POOL CONCURRENCY FILE...: runs those of the files that belong to the pool.
run_pool() {
  local file
  for file in "${@:3}"; do
    [ "$(pool_of "$file")" != "$1" ] || echo "$file"
  done | each_line "$2" e2e_file
}

# e2e_tools FILE...: builds the tools of these files in advance, so that no compiler competes with running tests.
e2e_tools() {
  if grep -qE 'find-nats|chaos/launch' "$@"; then scripts/tools/find-nats; fi
  if grep -q find-h2spec "$@"; then scripts/tools/find-h2spec; fi
  if node tests/releases/test_files.mjs | grep -xFf <(printf '%s\n' "$@") >/dev/null; then released_builds; fi
}

# e2e_pools BUILD CONCURRENCY PATIENCE FILE...: runs one pool after the other. A node's own timeouts do not grow with
# the load, so a node that is starved by other tests would fail its test.
e2e_pools() {
  local concurrency=$2 files=("${@:4}")
  local -x SSE_BINARY=$PWD/build/$1/bin/sse-cluster SSE_PATIENCE=$3
  [ ${#files[@]} -gt 0 ] || return 0
  e2e_tools "${files[@]}"
  run_pool nodes "$concurrency" "${files[@]}"
  run_pool browsers $(((concurrency + 2) / 3)) "${files[@]}"
  run_pool alone 1 "${files[@]}"
}

# e2e_of BUILD CONCURRENCY PATIENCE [PATTERN [AREA[/FILE]]]: runs end-to-end tests, skipping files that match PATTERN.
e2e_of() {
  local without=${4:-^$} file files=()
  for file in $(e2e_files "${5:-}"); do
    if [[ $file =~ $without ]]; then
      file=${file#tests/}
      skip_file "${file%.test.mjs}" "another suite runs it, with another build"
    else
      files+=("$file")
    fi
  done
  e2e_pools "$1" "$2" "$3" "${files[@]}"
}
