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
          - { name: Lint and tests, cache: tests, targets: lint test test-timed }
          - { name: Race detector, cache: race, targets: race }
          - { name: Apache ZooKeeper, cache: apache, targets: apache-sample }
          - { name: ClickHouse Keeper, cache: keeper, targets: clickhouse-sample }
          - { name: Compatibility, cache: compat, targets: compat fixtures test-client-suites }
          - { name: Jobs and networks, cache: jobs, targets: wrappers test-default-flags fleet stalls }
          - { name: Packages and platforms, cache: platforms, targets: cross packages macos windows }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    env:
      # A cache for each commit would exceed the repository's quota of 10 GB, so only the scheduled run saves build
      # caches. It starts without them, so that they do not accumulate the builds of earlier commits.
      # Beyond the quota, GitHub evicts the least recently used caches. Only main saves caches, and Go modules and
      # the guests of 'make systemd images hosts' are not cached at all.
      RENEW_BUILD_CACHE: ${{ github.event_name == 'schedule' }}
    container: &debian
      # The tag names no patch, so it is the newest one of Go 1.27. Debian 12 packages Apache ZooKeeper 3.8.
      image: golang:1.27-bookworm
      # Tests trace servers and create namespaces. The init process reaps the orphans of killed commands.
      options: --init --privileged
    steps: &steps
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # 'make compat' builds the releases
      - run: git config --system --add safe.directory '*' # 'make packages' clones the checkout
      - id: go
        run: echo "version=$(go env GOVERSION)" >>"$GITHUB_OUTPUT"

      # All jobs share one cache of the tools. It is saved before any test can fail.
      - name: Restore the tools
        id: tools
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ~/.cache/zooctl-tools
          key: tools-${{ steps.go.outputs.version }}-${{ hashFiles('.python-version', 'scripts/ci/install.sh', 'scripts/ci/*.xml', 'scripts/e2e/peers/curator/pom.xml', 'scripts/e2e/peers/node/package.json', 'scripts/e2e/suites/requirements.txt', 'scripts/release/image-packages.txt') }}
      # setup-python has no builds for Debian, so the toolchains come from conda-forge.
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - name: Install Java, Maven, Python and Node.js
        run: |
          scripts/ci/install.sh toolchains
          echo "$PWD/.cache/toolchains/bin" >>"$GITHUB_PATH"
      - name: Install the tools
        run: GOCACHE=/tmp/tools-build make tools # keeps their packages out of the build cache
      - name: Save the tools
        if: github.ref == 'refs/heads/main' && steps.tools.outputs.cache-hit != 'true'
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ~/.cache/zooctl-tools
          key: ${{ steps.tools.outputs.cache-primary-key }}

      - name: Restore the build cache
        if: env.RENEW_BUILD_CACHE != 'true'
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: &build-cache |
            ~/.cache/go-build
            ~/.cache/zooctl-tools/lint/cache
          key: build-${{ matrix.cache }}-${{ github.run_id }}
          restore-keys: build-${{ matrix.cache }}-
      - id: checks
        run: scripts/ci/schedule.sh ${{ matrix.targets }}
      - name: Save the build cache, even if a check has failed
        if: ${{ !cancelled() && env.RENEW_BUILD_CACHE == 'true' && steps.checks.outcome != 'skipped' }}
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: *build-cache
          key: build-${{ matrix.cache }}-${{ github.run_id }}
  nightly:
    name: ${{ matrix.targets }}
    if: github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix:
        # scripts/ci/schedule.sh defines the groups. Each reads the build cache of the most similar job above.
        include:
          - { cache: tests, targets: nightly tiers }
          - { cache: tests, targets: nightly scripts }
          - { cache: tests, targets: nightly watches }
          - { cache: keeper, targets: nightly keeper }
          - { cache: apache, targets: nightly apache }
          - { cache: apache, targets: nightly apache-older }
          - { cache: apache, targets: nightly apache-slow }
          - { cache: jobs, targets: nightly faults }
          - { cache: race, targets: nightly race }
          - { cache: platforms, targets: nightly macos }
          - { cache: platforms, targets: nightly windows }
          - { cache: compat, targets: nightly guests }
          - { cache: platforms, targets: nightly hosts }
          - { cache: platforms, targets: nightly builds }
          - { cache: tests, targets: nightly mutants }
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container: *debian
    steps: *steps
  arm64:
    runs-on: ubuntu-24.04-arm
    timeout-minutes: 60
    container: *debian
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: git config --system --add safe.directory '*' # 'go build' reads the revision
      - run: make test
      - name: All tiers of the packages that make raw system calls
        run: make test run=. pkg='./recipes/runner/... ./internal/recipes/hold ./internal/sys/...'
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
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: "1.27"
          check-latest: true
          cache: false # leaves the quota to the Linux jobs
      - run: scripts/platforms/test.sh ${{ matrix.system }}
      - name: go test ./..., without what the system cannot run
        run: ZOOCTL_TEST_NIGHTLY=1 scripts/platforms/test.sh ${{ matrix.system }}
  vulnerabilities:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@d8cbb8045d7f43706b9177cceb36c1f91a6644d5 # v7.1.0
        with:
          go-version: "1.27" # go.mod names the oldest patch
          check-latest: true
          cache: false # leaves the quota to the Linux jobs
      - run: go run golang.org/x/vuln/cmd/govulncheck@latest ./...
