# The targets for CI, releases and occasional work. 'make help-all' lists them.
# The Makefile includes this file and defines its variables, so run make in the root of the repository.

## Tests on the embedded servers

test-slow: ## run the slow and exhaustive tests, which 'test' skips
	scripts/ci/tier.sh Slow $(flags)

test-timed: ## run the tests that depend on real timers; needs an idle machine
	scripts/ci/tier.sh Timed $(flags)

# The server allows 30 s for restoring the fixture, which is too little beside other tests.
test-old-ensemble: ## follow the guides on an old ensemble with a very wide znode; needs an idle machine
	AGED_CHILDREN=312763 $(gotest) -count=1 -run '^TestGuidesOnAgedEnsemble$$' ./cmd/internal/e2e

# The scripts run in directories with names like 'z [a] *'.
test-shell: ## run the scripts again, with each command sent through 'zooctl shell'
	ZOOCTL_TEST_VIA=shell $(gotest) -run '^TestScript$$' $(scripted)

test-inputs: ## check that Go's test cache knows every file that the fast tests and their child processes read; needs Linux
	ZOOCTL_TEST_TIER=fast $(gotest) -count=1 "-exec='$(CURDIR)/scripts/ci/check-inputs.sh'" $(pkg)

test-default-flags: ## check that jobs finish, with default flags and many processes; sleeps for two minutes
	ZOOCTL_TEST_DEFAULT_FLAGS=required $(gotest) -count=1 -v ./scripts/e2e/everyday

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

# The hosts are arm64, linux-3.10 and busybox. The parentheses keep a|b within the subtest's name.
hosts: ## check the main promises on emulated arm64, imitated Linux 3.10 and BusyBox; run=PATTERN selects hosts; needs Debian and root
	scripts/ci/install.sh hosts
	ZOOCTL_TEST_HOSTS=required $(gotest) -count=1 -timeout 45m -run 'TestSurvey/($(value run))' $(flags) ./scripts/e2e/hosts

test-client-suites: ## run the tests of kazoo and go-zookeeper on embedded servers; needs 'make tools'
	ZOOCTL_TEST_CLIENT_SUITES=required $(gotest) -count=1 -v ./scripts/e2e/suites

fixtures: ## build the plugins for pytest and JUnit, and use them and docs/guides/testing.md outside the clone; needs 'make tools'
	ZOOCTL_TEST_FIXTURES=required $(gotest) -count=1 ./scripts/e2e/fixtures

histories: ## check linearizability under faults for a minute
	HISTORY_SECONDS=$${HISTORY_SECONDS:-60} HISTORY_KILLS=$${HISTORY_KILLS:-30} $(gotest) -count=1 -v ./scripts/histories

# The parentheses keep a|b within the subtest's name.
watch-histories: ## run new histories of watches, mirrors and waits on every kind of server: WATCH_HISTORIES (5000), WATCH_SEED; run=PATTERN selects servers; needs 'make tools'
	ZOOCTL_TEST_WATCH_HISTORIES=required ZOOCTL_TEST_CLICKHOUSE=required WATCH_HISTORIES=$${WATCH_HISTORIES:-5000} WATCH_SEED=$${WATCH_SEED:-$$(date +%s)} \
		$(gotest) -count=1 -v -timeout 1h -run 'TestFollowersPassRandomHistories/($(value run))' ./ops/watch/internal/historytest

soak-recipes: ## run the recipes in the simulator: SIM_SEEDS (5000) of each scenario, beginning with SIM_SEED
	SIM_SEEDS=$${SIM_SEEDS:-5000} SIM_SEED=$${SIM_SEED:-$$(date +%s)} go test -count=1 -timeout 0 -v ./recipes/internal/simtest

soak-services: ## run workers, a leader and stable exports under server faults for SOAK_SECONDS (3600); needs Linux
	ZOOCTL_TEST_SOAK_SERVICES=required go test -count=1 -timeout 0 -v ./scripts/e2e/soak

soak: soak-recipes soak-services ## run 'soak-recipes', 'soak-services' and 'histories' for hours: SIM_SEEDS, HISTORY_SECONDS, HISTORY_SEED, HISTORY_KILLS, WATCH_CHANGES, SOAK (repetitions)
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

test-differential: ## compare the embedded servers with Apache ZooKeeper at random: DIFFER_SEQUENCES, DIFFER_SEED
	ZOOCTL_TEST_APACHE=required go test -count=1 -timeout 0 -v -run TestApache ./scripts/differ
	for version in 3.9 3.10; do \
		ZOOCTL_TEST_APACHE=required ZOOKEEPER_HOME=$(cache)/zookeeper-$$version go test -count=1 -timeout 0 -v -run TestApache ./scripts/differ || exit; \
	done

## Tests on ClickHouse Keeper

# The nightly run also checks that the scripts in cmd/testdata/keeper_exceptions.txt fail.
test-clickhouse: ## run the scripts, and the tests that need it, on a real ClickHouse Keeper; needs Linux and Python
	scripts/ci/install.sh keeper
	scripts/ci/keeper.sh $(flags)

clickhouse-sample: ## like 'test-clickhouse', with only Keeper's own scripts and those of the znode commands
	scripts/ci/install.sh keeper
	scripts/ci/keeper.sh sample $(flags)

## Tests of the other systems, on Linux or on that system

macos: ## run the platform-specific tests with the macOS code, emulated on Linux ('nightly' runs all)
	scripts/platforms/test.sh macos

windows: ## run the platform-specific tests with the Windows build, under Wine; needs 'make tools'
	scripts/platforms/test.sh windows

## Checks of the source and the release

# Without inlining, the forked helpers of package runner can exceed the stack limit, which only the linker checks.
cross: ## check the code for other systems, and link debug builds of the runner
	GOOS=darwin GOARCH=arm64 go vet ./...
	GOOS=windows GOARCH=amd64 go vet ./...
	for arch in amd64 arm64; do GOOS=linux GOARCH=$$arch go test -c -gcflags='all=-N -l -dwarf=false' -ldflags=-w -o /dev/null ./recipes/runner || exit; done

test-readme: ## run the README's commands as another user, with the newest Go and unusual settings; needs Debian and root
	scripts/ci/install.sh locales
	scripts/ci/stranger.sh

wheel: ## build the plugin for pytest in dist/fixtures
	go run ./scripts/release/fixtures -only wheel

jar: ## build the extension for JUnit in dist/fixtures/maven; needs JDK 25 and Maven 3.10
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

bench: ## run the benchmarks and rewrite their tables; only=NAME selects sections; needs 'make tools'
	scripts/ci/install.sh etcd
	PATH="$(cache)/etcd/bin:$$PATH" go run ./scripts/bench -readme docs/reference/benchmarks.md,scripts/bench/README.md -only "$(only)" $(flags)

frames: ## record frames of other clients and a real server; needs 'make tools'
	go run ./scripts/capture $(cache)/venv/bin/python testdata/frames

picture: ## record the pictures in the README and the manual
	go run ./scripts/picture testdata
