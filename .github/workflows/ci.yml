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
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 300 # for 'make nightly'
    container:
      # The tag names no patch, so it is the newest one of Go 1.26. Debian 12 packages Apache ZooKeeper 3.8.
      image: golang:1.26-bookworm
      # Tests trace servers and create namespaces. The init process reaps the orphans of killed commands.
      options: --init --privileged
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          fetch-depth: 0 # 'make compat' builds the releases
      - run: git config --global --add safe.directory '*' # 'make packages' clones the checkout
      - run: .ci/run
        if: github.event_name != 'schedule'
      - run: make nightly
        if: github.event_name == 'schedule'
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
