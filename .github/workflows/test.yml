# For each push, and for pull requests from forks: .ci/run and the unit tests with sanitizers on both Debian versions, the
# node's tests on Arm, and the README's commands on Ubuntu. release.yml calls it for tags.
name: test
on:
  push:
    branches: ["**"]
  pull_request:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    # A pull request from a branch of this repository was tested when the branch was pushed.
    if: github.event_name == 'push' || github.event.pull_request.head.repo.full_name != github.repository
    strategy:
      fail-fast: false
      matrix:
        debian: [12, 13]
        runner: [ubuntu-24.04]
        command: [.ci/run, scripts/test checked]
        include:
          - debian: 12
            runner: ubuntu-24.04-arm
            command: scripts/test --ci essentials unit repository clients e2e
          - { debian: 12, runner: ubuntu-24.04-arm, command: scripts/test checked }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    container:
      image: debian:${{ matrix.debian }}
      # Some tests make networks of their own.
      options: --privileged --init
    env:
      LANG: C.UTF-8
      CCACHE_DIR: /ccache
      CCACHE_MAXSIZE: 2G
      # With this variable, the tests of the official vectors cannot be skipped: they fail if a file is missing.
      SSE_VECTORS: /vectors
    steps:
      - name: Install git
        run: apt-get update -qq && apt-get install -y -qq --no-install-recommends ca-certificates git zstd
      - uses: actions/checkout@v7
        with:
          # The compatibility tests build the latest release from the history.
          fetch-depth: 0
      - uses: actions/cache@v6
        with:
          path: |
            /ccache
            ~/.cache/sse-cluster-tests/releases
          key: ccache-${{ runner.arch }}-${{ strategy.job-index }}-${{ github.sha }}-${{ github.run_attempt }}
          restore-keys: ccache-${{ runner.arch }}-${{ strategy.job-index }}-
      - name: Fetch the official test vectors
        run: scripts/tools/fetch-vectors "$SSE_VECTORS"
      - name: Test
        run: |
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
          ${{ matrix.command }}

  # As a new user would: a shallow clone, an account with sudo, systemd, and no caches.
  readme:
    if: github.event_name == 'push' || github.event.pull_request.head.repo.full_name != github.repository
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - run: tests/machines/readme
