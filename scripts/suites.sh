# shellcheck shell=bash
# The suites of scripts/test: `suite_NAME` installs what the suite needs, builds, and fails by its exit status. Sourced
# by scripts/test, which sets $jobs and $logs; $whole where nothing is to be left out; $quick where `unit` runs alone.

: "${jobs:?}" "${logs:?}" "${whole:=}" "${quick:=}"

needs() { scripts/install-packages "$@"; }

# build PRESET [TARGET...]
build() {
  local preset=$1 targets=()
  shift
  [ $# -eq 0 ] || targets=(--target "$@")
  cmake --preset "$preset" && cmake --build --preset "$preset" -j "$jobs" "${targets[@]}" -- -k 0
}

# The node, its plugins and the programs of the end-to-end tests.
build_node() { needs build run && build "${1:-test}" node; }

# unit_of BUILD [OPTION...]: many wait for more than they compute.
unit_of() { ctest --test-dir "build/$1" --verbose --no-tests=error --timeout 600 -j $((4 * jobs)) "${@:2}"; }

# node_packages [FOLDER]
node_packages() {
  local folder=${1:-tests/e2e}
  local stamp=$folder/node_modules/.lock-hash hash
  needs node || return 1
  hash=$(sha256sum <"$folder/package-lock.json")
  [ "$(cat "$stamp" 2>/dev/null)" = "$hash" ] && return
  (cd "$folder" && npm ci --no-audit --no-fund) && echo "$hash" >"$stamp"
}

# node_file FILE: a file that does not end within ten minutes has failed. Its output comes whole, at its end.
node_file() {
  local printed status
  printed=$(node --test --test-reporter=tap --test-timeout=600000 "$1" 2>&1)
  status=$?
  { flock 9 && printf '%s\n' "$printed"; } 9>"$logs/printing"
  return "$status"
}
export -f node_file

# node_suite BUILD CONCURRENCY PATIENCE FILE...: begins with them in this order, which node alone would not keep.
node_suite() {
  local build=$1 concurrency=$2 patience=$3
  shift 3
  printf '%s\n' "$@" | SSE_BINARY=$PWD/build/$build/bin/sse-cluster SSE_PATIENCE=$patience \
    xargs -P "$concurrency" -I FILE bash -c 'node_file FILE'
}

# Those that take longest come first, so that none of them is waited for alone.
e2e_files() {
  local long
  long=$(printf 'tests/e2e/%s.test.mjs\n' login growth_cluster presence_log released_files told gossip hosts proxies \
    hosts_gossip chaos durable_suite durable_cluster faults_redis faults_nats syncs framing clients cluster)
  printf '%s\n' "$long"
  find tests/e2e -maxdepth 1 -name '*.test.mjs' | sort | grep -vxF "$long"
}

# The files that tests/e2e/affected.txt lets out, as a pattern for e2e_of.
unaffected() {
  local green names more looks_at found=()
  local common=(core cmake CMakeLists.txt tests/interop tests/e2e/support tests/e2e/package-lock.json scripts/packages
    plugins/auth/open plugins/discovery/hosts plugins/transport/relay)
  green=$(sed -n 's/^green //p' scripts/lint-since)
  [ -z "$whole" ] && git cat-file -e "$green^{commit}" 2>/dev/null || return 0
  while IFS=: read -r names more; do
    read -ra looks_at <<<"$more"
    looks_at+=("${common[@]}" "tests/e2e/$names.test.mjs")
    git diff --quiet "$green" -- "${looks_at[@]}" || continue
    [ -n "$(git ls-files -o --exclude-standard -- "${looks_at[@]}")" ] || found+=("${names//\*/.*}")
  done < <(grep -v '^#' tests/e2e/affected.txt)
  [ ${#found[@]} -eq 0 ] || (IFS='|' && echo "/(${found[*]})\.test")
}

# e2e_of BUILD CONCURRENCY PATIENCE [PATTERN]: all files but those that PATTERN names. Browsers come first and by
# themselves, as they give up what they load whenever a network of the machine comes or goes, which some others make.
e2e_of() {
  local build=$1 concurrency=$2 patience=$3 without=${4:-^$} browsers others status=0
  mapfile -t browsers < <(e2e_files | grep /browsers | grep -vE "$without")
  mapfile -t others < <(e2e_files | grep -v /browsers | grep -vE "$without")
  [ ${#browsers[@]} -eq 0 ] || node_suite "$build" "$concurrency" "$patience" "${browsers[@]}" || status=1
  node_suite "$build" "$concurrency" "$patience" "${others[@]}" || status=1
  return "$status"
}

suite_lint() { scripts/lint; }
suite_unit() {
  local preset=checked more=(clang)
  [ -z "$quick" ] || preset=quick more=()
  needs build unit "${more[@]}" && build "$preset" unit && unit_of "$preset" -E '^example_|_simulation$'
}
suite_house() {
  build_node && node_packages && node_suite test 1 1 tests/house/*.test.mjs &&
    ctest --test-dir build/test -R '^example_(plugin|auth_fetched)$' --no-tests=error --output-on-failure
}
suite_e2e() {
  local without
  without=$(unaffected)
  [ -z "$without" ] || echo "note: e2e: nothing has changed that these look at since they were green: $without"
  needs e2e && build_node && node_packages && e2e_of test 8 1 "${without:-^$}"
}
suite_helm() {
  local without files
  without=$(unaffected)
  mapfile -t files < <(printf '%s\n' tests/helm/*.test.mjs | grep -vE "${without:-^$}")
  needs helm nats redis && build_node && node_packages && node_packages tests/helm && SSE_HELM=$(scripts/find-helm) &&
    export SSE_HELM && node_suite test 2 1 "${files[@]}"
}

# What only a build without sanitizers shows, and the long forms of some tests. What compares times has the machine for
# itself.
suite_long() {
  local status=0
  needs build unit e2e timing && build test && unit_of test && node_packages || return 1
  SSE_GOSSIP_SECONDS=60 SSE_WHOLE=1 node_suite test 1 1 tests/e2e/{gossip,framing,client_ids}.test.mjs || status=1
  SSE_NATS_SERVER=$(scripts/find-nats) node_suite test 1 1 tests/e2e/timing/*.test.mjs || status=1
  return "$status"
}

# prepared NAME VARIABLE COMMAND...: takes the settings that COMMAND prints. Where it says by 77 that this machine
# cannot do what it needs, VARIABLE holds the reason, and the tests leave that part out.
prepared() {
  local name=$1 variable=$2 made status
  shift 2
  made=$(timeout 1200 "$@" 2>"$logs/$name-prepare.log")
  status=$?
  cat "$logs/$name-prepare.log"
  case $status in
    0) eval "$made" ;;
    77) declare -gx "$variable=$(tail -n 1 "$logs/$name-prepare.log")" ;;
    124) declare -gx "$variable=not made within 20 minutes" ;;
    *) return 1 ;;
  esac
  [ -z "${!variable:-}" ] || echo "note: $name: a part was left out: ${!variable}"
}

# Builds the image and runs it, where containers can be made; else only what needs none.
suite_image() {
  needs image # what is missing is told by tests/image/prepare
  needs helm && build_node && node_packages && node_packages tests/helm && SSE_HELM=$(scripts/find-helm) || return 1
  export SSE_HELM
  prepared image SSE_IMAGE_SKIP tests/image/prepare && node_suite test 1 2 tests/image/*.test.mjs
}

# The chart on a real Kubernetes; status 77 and the reason where there can be none.
suite_kubernetes() {
  needs kubernetes && needs helm && build_node && node_packages && node_packages tests/helm &&
    SSE_HELM=$(scripts/find-helm) || return 1
  export SSE_HELM
  tests/kubernetes/cluster node --test --test-reporter=tap --test-timeout=600000 tests/kubernetes/*.test.mjs
}

# What scripts/release makes, in clean Debian roots where there can be some, and the executable with all plugins. Which
# tests are left out with it, and why, is in docs/decisions/0010-packages.md.
suite_packages() {
  needs packages e2e && build_node && node_packages && JOBS=$jobs scripts/release || return 1
  prepared packages SSE_PACKAGES_SKIP tests/packages/prepare build/dist || return 1
  SSE_PACKAGES=$PWD/build/dist node_suite test 1 2 tests/packages/*.test.mjs || return 1
  rm -rf build/tarball && mkdir build/tarball && tar -xzf build/dist/*.tar.gz -C build/tarball --strip-components=1 &&
    SSE_LINKED_IN=1 e2e_of tarball 8 1 '/(browsers|chaos)'
}

# The example plugins are built without sanitizers alone, so the files that have one of them are left out.
suite_asan() { needs clang e2e && build_node asan && node_packages && e2e_of asan 8 4 '/(documents|login|webhooks)'; }
suite_tsan() {
  needs clang unit e2e build run && build tsan && unit_of tsan && node_packages && e2e_of tsan 6 5 \
    '/(browsers|documents|login|webhooks)'
}
suite_clang() { needs clang unit build run && build clang; }
suite_tidy() { needs clang lint && suite_clang && node scripts/tidy.mjs build/clang; }
suite_fuzz() {
  local harnesses
  mapfile -t harnesses < <(basename -s .cc tests/fuzz/*_fuzz.cc)
  needs clang unit build run && build fuzz "${harnesses[@]}" &&
    ctest --test-dir build/fuzz -L fuzz --verbose --no-tests=error -j "$jobs" && echo "# pass ${#harnesses[@]}"
}
suite_bench() {
  timeout --kill-after=10 1200 scripts/bench --quick &&
    timeout --kill-after=10 120 build/bench/bin/sse-bench-compare build/bench build/bench --quick
}
