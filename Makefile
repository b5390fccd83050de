# 'build', 'test' and 'test-all' need only Go. The help of the other targets lists their requirements.
# Each test declares its own tier and requirements: see internal/testutil/testkind.
# .ci/run runs the targets that a change must pass, and 'make nightly' repeats tests in more configurations.
.DEFAULT_GOAL := help
.PHONY: $(shell sed -n 's/^\([a-z][a-z0-9.-]*\):.*/\1/p' Makefile)
export CGO_ENABLED ?= 0
# Tests, vet and releases compile with the same flags, so they share the build cache. 'lint' runs vet.
export GOFLAGS ?= -trimpath -vet=off
# Every target except 'test', 'test-slow', 'test-timed' and 'race' runs all tiers.
export ZOOCTL_TEST_TIER := all
# With CDPATH, cd prints the directory and may choose another one.
unexport CDPATH
pkg := ./...
run :=
group :=
cache := $(CURDIR)/.cache
# 'go test' with all cores busy.
gotest := scripts/ci/gotest
# The packages that have command scripts.
scripted := $(patsubst %/testdata/script,./%,$(wildcard cmd/testdata/script cmd/*/testdata/script))
# The packages in which most goroutines share memory.
concurrent := ./localcluster/server ./localcluster/server/consensus ./internal/proxy ./ops ./ops/watch ./ops/wire/relay \
	./recipes ./recipes/lease ./recipes/pool ./recipes/queue ./recipes/runner ./shell

## Everyday targets

build: ## build ./zooctl
	go build -trimpath -o zooctl ./cmd/zooctl

test: ## run the fast tests; pkg=./DIR selects packages, and run=PATTERN selects tests of any tier
	ZOOCTL_TEST_TIER=$(if $(value run),all,fast) $(gotest) $(if $(value run),-run '$(value run)') $(flags) $(pkg)

test-all: ## run the tests of all tiers
	$(MAKE) -j 1 -k test test-slow test-timed

lint: ## check formatting, and lint the Go code, the Python and shell scripts, and the GitHub workflows; needs 'make tools'
	! gofmt -l */ $(wildcard *.go) | grep .
	$(cache)/bin/actionlint .github/workflows/*.yml
	$(cache)/fixtures/bin/ruff check --no-cache --config localcluster/python/pyproject.toml scripts/bench/fleet
	$(cache)/fixtures/bin/ruff check --no-cache scripts/e2e/fleet
	$(cache)/fixtures/bin/mypy --strict --cache-dir $(cache)/mypy scripts/bench/fleet
	git ls-files 'scripts/*.sh' .ci/run scripts/ci/gotest | xargs grep -l '^#!' | xargs shellcheck --exclude=SC2001,SC2015,SC2016
	scripts/ci/lint.sh

docs: ## rewrite the tables of the manual that come from the code
	go test ./cmd -run TestDocs -update
	go test ./ops/doctor -run TestDocs -update

tools: ## install what CI needs: Apache ZooKeeper, other clients, linters
	scripts/ci/install.sh

ci: ## run every check that a change must pass
	.ci/run

help: ## print this help
	@awk -F ':.*## ' '/^## / { print gap substr($$0, 4) ":"; gap = "\n" } /^[a-z0-9.-]+:.*## / { printf "  %-17s%s\n", $$1, $$2 }' Makefile

## Tests on the embedded servers

test-slow: ## run the slow and exhaustive tests, which 'test' skips
	scripts/ci/tier.sh Slow $(flags)

test-timed: ## run the tests that depend on real timers; needs an idle machine
	scripts/ci/tier.sh Timed $(flags)

# The server allows 30 s for restoring the fixture, which is too little beside other tests.
aged: ## follow the guides on an old ensemble with a very wide znode; needs an idle machine
	AGED_CHILDREN=312763 $(gotest) -count=1 -run '^TestGuidesOnAgedEnsemble$$' ./cmd/internal/e2e

test-shell: ## run the scripts again, with each command sent through 'zooctl shell'
	ZOOCTL_TEST_VIA=shell $(gotest) -run '^TestScript$$' $(scripted)

keeper: ## run the scripts again, through a proxy that imitates ClickHouse Keeper
	ZOOCTL_TEST_KEEPER=required $(gotest) -count=1 -run '^TestKeeperScripts$$' ./cmd

# More rounds of the dry-run property test would exceed the timeout.
race: ## run the fast tests of the concurrent packages with the race detector ('nightly' runs all); needs a C compiler
	ZOOCTL_TEST_TIER=$(if $(ZOOCTL_TEST_NIGHTLY),all,fast) DRY_RUN_ROUNDS=4 CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(gotest) -race -short \
		$(if $(ZOOCTL_TEST_NIGHTLY),./cmd/... ./internal/... ./localcluster/... ./ops/... ./recipes/... ./shell/... ./scripts/histories,$(concurrent))

compat: ## check backward compatibility: Go API, scripts, stored data, fixtures and mixed versions
	@test "$$(git rev-parse --is-shallow-repository)" = false || echo "NOT CHECKED: scripts and mixed fleets need 'git fetch --unshallow'"
	scripts/ci/install.sh apidiff fixture-jars fixture-python
	ZOOCTL_TEST_COMPAT=required $(gotest) -count=1 ./scripts/e2e/compat

compat-all: ## compare all inputs and all their variants with the last release; 'compat-all-N' runs shard N of 3
	$(MAKE) -j 1 -k compat-all-1 compat-all-2 compat-all-3

compat-all-%:
	ZOOCTL_TEST_COMPAT=required ZOOCTL_TEST_NIGHTLY=1 COMPAT_SHARD=$* $(gotest) -count=1 -timeout 1h -run '^TestBehaviour$$' ./scripts/e2e/compat

compat-fixtures: ## run the fixture tests of all releases, with both the released and the current plugins; needs 'make tools'
	ZOOCTL_TEST_COMPAT=required ZOOCTL_TEST_NIGHTLY=1 $(gotest) -count=1 -run '^(TestReleasedPytestAndJUnitSuitesPassWithCurrentZooctl|TestClusterControlProtocolIsBackwardCompatible)$$' ./scripts/e2e/compat

everyday: ## check that jobs finish, with default flags and many processes; sleeps for two minutes
	ZOOCTL_TEST_EVERYDAY=required $(gotest) -count=1 -v ./scripts/e2e/everyday

wrappers: ## run jobs under wrappers such as su, sudo, timeout and cron, and stop them in every way; needs 'make tools' and root
	ZOOCTL_TEST_WRAPPERS=required $(gotest) -count=1 -parallel 24 ./scripts/e2e/wrappers

fleet: ## run the long-running commands on several hosts under faults ('nightly' runs all faults); needs 'make tools' and root
	ZOOCTL_TEST_FLEET=required $(gotest) -count=1 -parallel 6 $(flags) ./scripts/e2e/fleet

stalls: ## check that a half-broken host does not block a healthy one ('nightly' runs all faults); needs Linux and root
	ZOOCTL_TEST_STALLS=required $(gotest) -count=1 -parallel 25 -timeout 30m $(flags) ./scripts/e2e/stalls

systemd: ## run the example units under systemd in an emulated guest; needs Debian on amd64, and root
	scripts/ci/install.sh systemd-guest
	ZOOCTL_TEST_SYSTEMD=required $(gotest) -count=1 -timeout 30m ./scripts/e2e/systemd

images: ## build and run the container images under Docker in the same guest; needs Debian on amd64, and root
	scripts/ci/install.sh systemd-guest
	ZOOCTL_TEST_IMAGES=required $(gotest) -count=1 -v -timeout 30m ./scripts/e2e/systemd

hosts: ## check the main promises on emulated arm64, imitated Linux 3.10 and BusyBox; run=HOST selects one; needs Debian and root
	scripts/ci/install.sh hosts
	ZOOCTL_TEST_HOSTS=required $(gotest) -count=1 -timeout 45m -run 'TestSurvey/$(value run)' $(flags) ./scripts/e2e/hosts

suites: ## run the tests of kazoo and go-zookeeper on embedded servers; needs 'make tools'
	ZOOCTL_TEST_SUITES=required $(gotest) -count=1 -v ./scripts/e2e/suites

fixtures: ## build the plugins for pytest and JUnit, and use them and docs/guides/testing.md outside the clone; needs 'make tools'
	ZOOCTL_TEST_FIXTURES=required $(gotest) -count=1 ./scripts/e2e/fixtures

mutants: ## break each of the main promises in the source, and check that its test fails; run=PATTERN selects promises
	ZOOCTL_TEST_MUTANTS=required $(gotest) -count=1 -v -timeout 1h $(if $(value run),-run 'TestMutants/$(value run)') ./scripts/e2e/mutants

histories: ## check linearizability under faults for a minute
	HISTORY_SECONDS=$${HISTORY_SECONDS:-60} HISTORY_KILLS=$${HISTORY_KILLS:-30} $(gotest) -count=1 -v ./scripts/histories

soak-recipes: ## run the recipes in the simulator: SIM_SEEDS (5000) of each scenario, beginning with SIM_SEED
	SIM_SEEDS=$${SIM_SEEDS:-5000} SIM_SEED=$${SIM_SEED:-$$(date +%s)} go test -count=1 -timeout 0 -v ./recipes/internal/simtest

soak: soak-recipes ## run 'soak-recipes' and 'histories' for hours: SIM_SEEDS, HISTORY_SECONDS, HISTORY_SEED, HISTORY_KILLS, WATCH_CHANGES, SOAK (repetitions)
	HISTORY_SECONDS=$${HISTORY_SECONDS:-14400} HISTORY_SEED=$${HISTORY_SEED:-$$(date +%s)} HISTORY_KILLS=$${HISTORY_KILLS:-500} \
		go test -count=1 -timeout 0 -v ./scripts/histories
	WATCH_CHANGES=$${WATCH_CHANGES:-50000} go test -count=1 -timeout 0 -run TestWatcherNeverSilentlyMissesChangesWhileServersFail ./ops/watch
	go test -count=$${SOAK:-200} -timeout 0 -run 'TestKillingAllServersLosesNoAcknowledgedWrite|TestDataSurvives' ./localcluster

fuzz: ## run every fuzz target for FUZZTIME (10s); 'test' runs their known inputs
	scripts/ci/fuzz.sh
	COMPLETION_SEED=$$(date +%s) COMPLETION_NAMES=85 go test -count=1 -v -run TestCompletionQuotesSpecialCharacters ./cmd/internal/e2e

## Tests on Apache ZooKeeper

apache: ## run the tests on Apache ZooKeeper 3.8, 3.9 and 3.10; needs 'make tools'
	ZOOCTL_TEST_REPEATED=skip $(MAKE) -j 1 apache-3.8 apache-3.9
	$(MAKE) apache-3.10

apache-3.8: ## run the tests on 3.8 only
	scripts/ci/apache.sh 3.8

apache-3.9: ## run the tests on 3.9 only
	scripts/ci/apache.sh 3.9

apache-3.10: ## run the tests on 3.10, and some scripts on 3.4 ('nightly' adds 3.5 and 3.6)
	scripts/ci/apache.sh 3.10

apache-sample: ## like 'apache-3.10', for the tests that need Apache ZooKeeper and for the most used commands
	scripts/ci/apache.sh 3.10 sample

# These tests mostly wait, so the versions run at the same time.
apache-slow: ## run the tests that 'apache' leaves out: they restart JVMs again and again
	printf '%s\n' 3.8 3.9 3.10 | xargs -P 2 -I VERSION scripts/ci/apache.sh VERSION slow

apache-all: apache apache-slow ## run 'apache' and 'apache-slow'; use it before a release

differ: ## compare the embedded servers with Apache ZooKeeper at random: DIFFER_SEQUENCES, DIFFER_SEED
	ZOOCTL_TEST_APACHE=required go test -count=1 -timeout 0 -v -run TestApache ./scripts/differ
	for version in 3.9 3.10; do \
		ZOOCTL_TEST_APACHE=required ZOOKEEPER_HOME=$(cache)/zookeeper-$$version go test -count=1 -timeout 0 -v -run TestApache ./scripts/differ || exit; \
	done

## Tests of the other systems, on Linux or on that system

macos: ## run the platform-specific tests with the macOS code, emulated on Linux ('nightly' runs all)
	scripts/platforms/test.sh macos

windows: ## run the platform-specific tests with the Windows build, under Wine; needs 'make tools'
	scripts/platforms/test.sh windows

## Checks of the source and the release

cross: ## check the code for other systems, and link the debug builds
	GOOS=darwin GOARCH=arm64 go vet ./...
	GOOS=windows GOARCH=amd64 go vet ./...
	for arch in amd64 arm64; do GOOS=linux GOARCH=$$arch go build -gcflags='all=-N -l' -ldflags=-w -o /dev/null ./cmd/zooctl || exit; done

stranger: ## run the README's commands as another user, with the newest Go and unusual settings; needs Debian and root
	scripts/ci/install.sh locales
	scripts/ci/stranger.sh

wheel: ## build the plugin for pytest in dist/fixtures
	go run ./scripts/release/fixtures -only wheel

jar: ## build the extension for JUnit in dist/fixtures/maven; needs a JDK and Maven
	scripts/ci/install.sh fixture-jars
	go run ./scripts/release/fixtures -only jar

dist: ## build all files of a release in dist, from a tag in a scratch clone; needs Debian
	scripts/ci/install.sh goreleaser fixture-jars
	scripts/release/build.sh dist

packages: dist ## run 'dist', then check, install and run the packages; needs root
	scripts/ci/install.sh packages
	scripts/release/inspect.sh dist
	scripts/release/check.sh dist

reproduce: ## build a release twice, and compare the checksums; needs Debian
	scripts/ci/install.sh goreleaser fixture-jars
	scripts/release/reproduce.sh

nightly: ## repeat the tests with more samples and in more configurations, one group after another; group=NAME selects groups
	scripts/ci/schedule.sh nightly $(group)

## Generated files

update: ## rewrite the expected output of the scripts, transcripts and screens; look at what changed
	go test $(scripted) -run TestScript -update
	go test ./scripts/e2e/manual -run TestTranscripts -update
	ZOOCTL_UPDATE_SCREENS=yes go test -count=1 -skip '^TestScript$$' ./cmd/admin ./cmd/browse ./cmd/repl ./cmd/work

exports: ## rewrite the list of exported names that no release has yet; look at what changed
	ZOOCTL_TEST_COMPAT=required go test -count=1 ./scripts/e2e/compat -run 'TestAPI/new_names' -rewrite

bench: ## run the benchmarks and rewrite their tables; only=NAME selects sections; needs 'make tools'
	go run ./scripts/bench -readme docs/reference/benchmarks.md,scripts/bench/README.md -only "$(only)" $(flags)

frames: ## record frames of other clients and a real server; needs 'make tools'
	go run ./scripts/capture $(cache)/venv/bin/python testdata/frames

picture: ## record the pictures in the README and the manual
	go run ./scripts/picture testdata
