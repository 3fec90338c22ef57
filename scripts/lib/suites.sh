# shellcheck shell=bash
# The suites of scripts/test: `suite_NAME` builds what the suite needs, and runs its tests by `run_file` of
# scripts/lib/results.sh. Sourced by scripts/test, which sets $jobs and $logs.

: "${jobs:?}" "${logs:?}"

# packages_of SUITE: its groups of scripts/packages.
packages_of() {
  [ "$1" = lint ] || [ "$1" = machines ] || echo build unit
  case $1 in
    lint) echo lint node ;;
    unit) echo nats redis postgres ;;
    repository | simulations) echo node ;;
    clients | e2e | released-plugins | long | chaos) echo node e2e ;;
    helm | image | kubernetes) echo node helm nats redis "$1" ;;
    checked) echo clang nats redis postgres ;;
    tidy) echo clang tidy node ;;
    tidy-new) echo tidy-new node ;;
    timing) echo node e2e timing kafka ;;
    machines) echo node machines ;;
    packages) echo node e2e pack packages image ;;
    arm64) echo node e2e arm64 ;;
    asan | tsan | coverage) echo clang node e2e ;;
    fuzz | clang) echo clang ;;
    bench) echo bench ;;
  esac
}

# configure PRESET: the tests of a plugin that is left out are skipped.
configure() {
  local plugin reason
  cmake --preset "$1" | tee "$logs/configure.log" || return 1
  while read -r plugin reason; do
    skip_file "$plugin" "$reason"
  done < <(sed -n 's/^-- The plugin \(.*\) is left out:/\1/p' "$logs/configure.log")
}

# build PRESET [TARGET...]
build() {
  local preset=$1 targets=() begin=$SECONDS
  shift
  [ $# -eq 0 ] || targets=(--target "$@")
  step configure "$preset" && step cmake --build --preset "$preset" -j "$jobs" "${targets[@]}" -- -k 0 || return 1
  [ $((SECONDS - begin)) -lt 10 ] || echo "   built in build/$preset: ${*:-all} ($((SECONDS - begin)) s)" >&3
}

# The node, its plugins and the programs of the end-to-end tests.
build_node() { build "${1:-test}" node; }

# ctest_entry BUILD NAME: the timeout only catches a hang. In `checked`, runs_simulator takes about 700 s.
ctest_entry() { run_file "$2" ctest --test-dir "build/$1" -R "^$2\$" --verbose --no-tests=error --timeout 1800; }
export -f ctest_entry

# ctest_suite BUILD CONCURRENCY OPTION...: runs the entries that these ctest options select, the longest first.
ctest_suite() {
  local names longest='conformance|gossip|simulator|core_channel'
  names=$(ctest --test-dir "build/$1" --show-only "${@:3}" | sed -n 's/^ *Test *#[0-9]*: //p')
  [ -n "$names" ] || step false "build/$1 has no test for ${*:3}" || return 1
  { grep -E "$longest" <<<"$names"; grep -vE "$longest" <<<"$names"; } | each_line "$2" ctest_entry "$1"
}

# unit_of PRESET: many wait for more than they compute. The examples are built by the tests that use them.
unit_of() { build "$1" unit && ctest_suite "$1" $((4 * jobs)) -E '^example_|_simulation$'; }

# node_packages [FOLDER]: also puts Node into PATH.
node_packages() {
  local folder=${1:-tests}
  local stamp=$folder/node_modules/.lock-hash hash
  PATH=$(scripts/tools/find-node):$PATH || return 1
  hash=$(sha256sum <"$folder/package-lock.json")
  [ "$(cat "$stamp" 2>/dev/null)" = "$hash" ] && return
  (cd "$folder" && npm ci --no-audit --no-fund) && echo "$hash" >"$stamp"
}

# node_file FILE [COMMAND...]: a file that does not end in time has failed. COMMAND gives it its surroundings.
# The limit only catches a hang, as each case has its own deadline. The longest files take 400 s beside nine others.
node_file() {
  local name=${1#tests/}
  NODE_COMPILE_CACHE=$PWD/build/node-cache run_file "${name%.test.mjs}" "${@:2}" \
    node --import ./scripts/lib/no-early-exit.mjs --test --test-reporter=tap \
    --test-timeout=$((1200000 * ${SSE_PATIENCE:-1})) "$1"
}
export -f node_file

# node_suite BUILD CONCURRENCY PATIENCE FILE...: begins with them in this order, which node alone would not keep.
node_suite() {
  local build=$1 concurrency=$2 patience=$3
  shift 3
  printf '%s\n' "$@" | SSE_BINARY=$PWD/build/$build/bin/sse-cluster SSE_PATIENCE=$patience \
    each_line "$concurrency" node_file
}

# e2e_files [AREA[/FILE]]: the longest come first, so that the suite does not end with one of them running alone.
e2e_files() {
  local files longest
  files=$(find tests/e2e -name '*.test.mjs' | grep -E "^tests/e2e/${1:-[^/]+}(/|\.test\.mjs$)" | sort)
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

# e2e_of BUILD CONCURRENCY PATIENCE [PATTERN [AREA[/FILE]]]: the files that match PATTERN are skipped.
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
  if grep -q find-nats "${files[@]}"; then scripts/tools/find-nats; fi # it may have to compile one
  printf '%s\n' "${files[@]}" | SSE_BINARY=$PWD/build/$1/bin/sse-cluster SSE_PATIENCE=$3 each_line "$2" e2e_file
}

helm_tools() {
  build_node && node_packages && node_packages tests/helm && SSE_HELM=$(scripts/tools/find-helm) && export SSE_HELM
}

suite_lint() {
  local check
  for check in clang-format actionlint shellcheck eslint tsc ruff mypy; do
    run_file "lint/$check" scripts/lint "$check"
  done
}
suite_unit() { unit_of test; }
suite_repository() {
  build_node && node_packages || return 1
  ctest_suite test 2 -R '^example_(plugin|auth_fetched)$'
  node_suite test 2 1 tests/repository/*.test.mjs
}
suite_clients() {
  build_node && node_packages && node_packages clients/test || return 1
  node_suite test $((2 * jobs)) 1 clients/test/*.test.mjs clients/js/test/*.test.mjs
}
# suite_e2e [AREA[/FILE]]: most files wait for most of their time. Those in timing/ need the machine for themselves.
suite_e2e() {
  build_node && node_packages || return 1
  case ${1:-} in
    timing*) SSE_NATS_SERVER=$(scripts/tools/find-nats) e2e_of test 1 1 '' "$1" ;;
    *) e2e_of test $((jobs < 8 ? jobs + 8 : 16)) 1 '' "${1:-}" ;;
  esac
}
suite_helm() { helm_tools && node_suite test 3 1 tests/helm/*.test.mjs; }

suite_checked() { unit_of checked; }
suite_tidy-new() {
  run_file lint/clang-tidy scripts/lint clang-tidy
  node_packages && node_suite test 1 1 tests/lint/tidy.test.mjs
}
suite_released-plugins() { build_node && node_packages && node_suite test 1 2 tests/released_plugins/*.test.mjs; }

suite_simulations() {
  build test unit && node_packages || return 1
  ctest_suite test "$jobs" -R _simulation
  node_suite test 1 4 tests/simulator/rules.test.mjs # it compiles a module for each rule
}

# The long forms of some tests.
suite_long() {
  build_node && build test unit && node_packages || return 1
  node_suite test 1 2 tests/openapi/*.test.mjs tests/plugin_projects/*.test.mjs tests/released_plugins/long/*.test.mjs
  node_packages clients/test/runtimes && node_suite test 3 1 clients/test/runtimes/*.test.mjs
  SSE_WHOLE=1 node_suite test 1 1 tests/e2e/{cluster/gossip,http/framing,streams/client_ids}.test.mjs
  SSE_REDIS_BATCH=1 node_suite test 2 1 tests/e2e/storage/{redis,redis_failover,redis_limits}.test.mjs
  run_file soak/relay scripts/soak --minutes 0.1 relay
  run_file soak/redis scripts/soak --minutes 0.1 redis
}

suite_timing() { SSE_GOSSIP_SECONDS=60 suite_e2e timing; }

# Fresh seeds of the chaos test. Its log names each failed seed, and build/logs/chaos has the evidence.
suite_chaos() {
  local released=0
  [ -z "${SSE_RELEASED:-}" ] || released=5
  build_node && run_file chaos/seeds scripts/chaos --seeds 25 --released "$released"
}

suite_machines() { node_packages && node_suite test 1 6 tests/machines/*.test.mjs; }

# prepared NAME VARIABLE COMMAND...: takes the settings that COMMAND prints. Where it says by 77 that this machine
# cannot do what it needs, VARIABLE holds the reason, for which the tests are skipped.
prepared() {
  local name=$1 variable=$2 made status
  shift 2
  made=$("$@" 2>"$logs/$name-prepare.log")
  status=$?
  cat "$logs/$name-prepare.log"
  case $status in
    0) eval "$made" ;;
    77) declare -gx "$variable=$(tail -n 1 "$logs/$name-prepare.log")" ;;
    *) return 1 ;;
  esac
}

# Builds the image and runs it, where containers can be made; else only what needs none.
suite_image() {
  helm_tools && prepared image SSE_IMAGE_SKIP tests/image/prepare && node_suite test 1 2 tests/image/*.test.mjs
}

suite_kubernetes() {
  local file
  helm_tools || return 1
  for file in tests/kubernetes/*.test.mjs; do node_file "$file" tests/kubernetes/cluster; done
}

# What scripts/release makes, in clean Debian roots where there can be some, and the executable with all plugins. Which
# tests are left out with it, and why, is in docs/decisions/0010-packages.md.
suite_packages() {
  build_node && node_packages && JOBS=$jobs scripts/release || return 1
  prepared packages SSE_PACKAGES_SKIP tests/packages/prepare build/dist || return 1
  SSE_PACKAGES=$PWD/build/dist node_suite test 1 2 tests/packages/*.test.mjs
  rm -rf build/tarball && mkdir build/tarball && tar -xzf build/dist/*.tar.gz -C build/tarball --strip-components=1 &&
    SSE_LINKED_IN=1 e2e_of tarball 8 1 '/(browsers|chaos)'
}

# Each protocol, transport and library once. qemu does not show Arm's weaker order of memory.
suite_arm64() {
  local files=(tests/e2e/cluster/{cluster,gossip,dns}.test.mjs tests/e2e/storage/{nats,redis,disk}.test.mjs
    tests/e2e/protocols/{durable,mercure}.test.mjs tests/e2e/http/{http,http2_tls,gzip}.test.mjs
    tests/e2e/streams/{resume,patterns}.test.mjs tests/e2e/auth/{jwt,webhook}.test.mjs
    tests/e2e/cli/{commands,config_encodings,dev}.test.mjs tests/e2e/{kafka/kafka,postgres/postgres,runs/single_node}.test.mjs
    tests/arm64/*.test.mjs)
  build_node && build arm64 && node_packages && step tests/arm64/prepare || return 1
  SSE_LINKED_IN=1 node_suite qemu $((2 * jobs)) 4 "${files[@]}"
}

# The files that build plugins of their own do so without sanitizers alone.
suite_asan() { build_node asan && node_packages && e2e_of asan 8 4 /example_; }
suite_tsan() {
  build_node tsan && node_packages || return 1
  unit_of tsan
  e2e_of tsan 6 5 '/(browsers|example_)'
}
suite_coverage() {
  build_node coverage && node_packages && rm -rf build/coverage/profiles || return 1
  unit_of coverage
  e2e_of coverage $((jobs + 8)) 2 /example_
  step node scripts/coverage.mjs build/coverage >&3
}
suite_clang() { build clang && add_result passed clang 1; }
suite_tidy() { node_packages && suite_clang && run_file tidy/all node scripts/tidy.mjs build/clang; }
suite_fuzz() {
  local harnesses
  mapfile -t harnesses < <(basename -s .cc tests/fuzz/*_fuzz.cc)
  build fuzz "${harnesses[@]}" && ctest_suite fuzz "$jobs" -L fuzz
}
suite_bench() {
  run_file bench/quick timeout --kill-after=10 2400 scripts/bench --quick &&
    run_file bench/compare timeout --kill-after=10 120 build/bench/bin/sse-bench-compare build/bench build/bench --quick
}
