name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # from release.yml
  schedule:
    - cron: "17 5 * * *" # for 'make nightly', and since vulnerabilities become known without a commit
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  linux:
    name: ${{ matrix.name }}
    strategy:
      fail-fast: false
      matrix:
        # Together, these jobs run the same targets as .ci/run.
        include:
          - { name: Lint and tests, targets: lint test test-slow test-timed }
          - { name: Race detector, targets: race }
          - { name: Apache ZooKeeper, targets: apache-3.9 }
          - { name: Compatibility, targets: compat fixtures suites }
          - { name: Jobs and networks, targets: wrappers everyday fleet stalls }
          - { name: Packages and platforms, targets: cross packages macos windows }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container: &debian
      # The tag names no patch, so it is the newest one of Go 1.26. Debian 12 packages Apache ZooKeeper 3.8.
      image: golang:1.26-bookworm
      # Tests trace servers and create namespaces. The init process reaps the orphans of killed commands.
      options: --init --privileged
    steps: &steps
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # 'make compat' builds the releases
      - run: git config --system --add safe.directory '*' # 'make packages' clones the checkout
      - uses: actions/cache@v4
        with:
          path: |
            /go/pkg/mod
            ~/.cache/go-build
            ~/.cache/zooctl-tools
          key: ${{ matrix.name }}-${{ github.sha }}
          restore-keys: ${{ matrix.name }}-
      - run: scripts/ci/schedule.sh ${{ matrix.targets }}
  nightly:
    name: ${{ matrix.name }}
    if: github.event_name == 'schedule'
    strategy:
      matrix:
        include:
          - { name: Nightly, targets: nightly }
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container: *debian
    steps: *steps
  systems:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: macos-15, system: macos }
          - { runner: windows-2025, system: windows }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          check-latest: true
      - run: scripts/platforms/test.sh ${{ matrix.system }}
      - name: go test ./..., without what the system cannot run
        run: ZOOCTL_TEST_NIGHTLY=1 scripts/platforms/test.sh ${{ matrix.system }}
  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26" # go.mod names the oldest patch
          check-latest: true
      - run: go run golang.org/x/vuln/cmd/govulncheck@latest ./...
