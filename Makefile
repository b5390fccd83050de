# Go is all that 'build' and 'test' need. The rest says what it needs.
.DEFAULT_GOAL := help
export CGO_ENABLED ?= 0
# One way to compile for tests, vet and releases: each finds what the others have compiled.
# 'lint' runs vet, so tests do not.
export GOFLAGS ?= -trimpath -vet=off
cache := $(CURDIR)/.cache
gotest := go test
# Tests wait for servers and processes half of the time: more of them than there are cores keep all cores busy.
jobs := $(shell expr 2 '*' $$(getconf _NPROCESSORS_ONLN))
together := -p $(jobs) -parallel $(jobs)
# The packages that take longest start first, then those that wait most: at the end they would leave cores idle.
product := ./cmd ./recipes ./localcluster ./recipes/runner ./ops ./ops/health ./ops/load ./cmd/browse ./recipes/... ./scripts/histories ./localcluster/... ./ops/... ./cmd/... ./shell/...
apache39 := $(cache)/zookeeper-3.9

help: ## print this help
	@grep -hE '^[a-z-]+:.*##' $(MAKEFILE_LIST) | sed 's/:[^#]*## /\t/' | expand -t 12

build: ## build ./zooctl
	go build -trimpath -o zooctl ./cmd/zooctl

test: ## run the tests; needs Go alone, takes about two minutes on two cores
	$(gotest) -p $$(($(jobs) + 2)) -parallel $(jobs) -timeout 10m -skip TestScript/shell $(product) ./...

test-shell: ## run the scripts again, with each command sent through 'zooctl shell'
	$(gotest) $(together) -timeout 10m -run TestScript/shell ./cmd

# These tests spend their time on starting processes or copying values. 'test' and 'test-shell' run them.
bulky := TestScript/shell|TestCompletionKeeps|TestExamples|TestLayers|TakesAMegabyte|WouldFillTheMemory

race: ## run the tests with the race detector; needs a C compiler
	CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(gotest) $(together) -race -skip '$(bulky)|TestKillAllUnderWrites//large' -timeout 15m $(product)

# With -trimpath, a shared cache returns findings with the paths of another clone, which no exclusion matches.
lint: export GOLANGCI_LINT_CACHE := $(cache)/lint
lint: ## check form and style; needs 'make tools'
	test -z "$$(gofmt -l .)"
	$(cache)/bin/golangci-lint run ./...

cross: ## check the code for other systems; 'packages' builds it
	GOOS=darwin GOARCH=arm64 go vet ./...
	GOOS=windows GOARCH=amd64 go vet ./...

apache: apache-3.8 apache-3.9 ## run what runs on Apache ZooKeeper, 3.8 and 3.9; needs 'make tools'

# Tests that restart JVMs again and again take minutes each. 'test' and 'race' run them on the embedded servers.
restarts := |Faults|ServersAreKilled|Chaos|ServersDie|BeforeItsReport|PartitionHas|Outage|KillAllUnderWrites
# Other clients on embedded servers: the run with 3.9 has the same tests.
apache-3.8: export repeated := |TestQueuesAreShared|TestPeers/(gozk|kazoo|node|curator)/embedded|WithOtherLibraries/(contention|permits|barriers)/embedded
apache-3.9: export ZOOKEEPER_HOME := $(apache39)
apache-3.9: export ZOOCTL_TEST_DIST := $(apache39)
apache-3.8 apache-3.9:
	$(MAKE) -j2 -O $(on-apache)

on-apache := apache-commands apache-packages
$(on-apache): export ZOOCTL_TEST_ENGINE := apache
$(on-apache): export ZOOCTL_TEST_APACHE := required
$(on-apache): export DIFFER_SEQUENCES ?= 200
# Servers of tests live for seconds: they need less processor time when Java optimizes less.
$(on-apache): export JAVA_TOOL_OPTIONS := -XX:TieredStopAtLevel=1 -XX:CompileThresholdScaling=10 -XX:+UseSerialGC -Xmn16m -XX:-UsePerfData

# The scripts of 'cluster' and 'server' start embedded servers, whatever the engine of the tests is.
apache-commands:
	$(gotest) -parallel $(jobs) -count=1 -timeout 20m -skip '$(bulky)|TestScript//^(cluster|server)_$(restarts)' ./cmd

# Tests that run one after the other share an ensemble. Each parallel test would start its own JVMs.
apache-packages:
	$(gotest) -p $(jobs) -parallel 1 -count=1 -timeout 30m -skip '$(bulky)$(restarts)$(repeated)' ./localcluster ./scripts/peers ./recipes/... ./ops/... ./scripts/differ ./scripts/examples

apache-all: ## 'apache' with the tests that kill its servers again and again; run it before a release
	$(MAKE) apache restarts=

differ: ## compare the embedded servers with Apache ZooKeeper, 3.8 and 3.9: DIFFER_SEQUENCES, DIFFER_SEED; 'apache' does it, too
	ZOOCTL_TEST_APACHE=required go test -count=1 -timeout 0 -v -run TestApache ./scripts/differ
	ZOOCTL_TEST_APACHE=required ZOOKEEPER_HOME=$(apache39) go test -count=1 -timeout 0 -v -run TestApache ./scripts/differ

suites: ## run the tests of kazoo and go-zookeeper on embedded servers; needs 'make tools'
	ZOOCTL_TEST_SUITES=required $(gotest) -count=1 -timeout 20m -v -run TestSuites ./scripts/suites

tools: ## install what CI needs: Apache ZooKeeper, kazoo, the linter
	scripts/ci/install.sh

parts := tools checks race apache-3.8 apache-3.9
ci: $(parts) ## all that a change must pass besides 'test'
parts:
	@echo $(parts)

# The builds use the processor time that these tests leave.
checks: ## lint, cross and packages beside test-shell, compat and clients
	$(MAKE) -j2 -Orecurse checks-builds checks-tests
checks-builds:
	nice $(MAKE) -j1 lint cross packages
checks-tests:
	$(MAKE) -j1 test-shell compat clients

compat: ## check that what worked with the release works: programs, scripts, stored data
	scripts/ci/install.sh apidiff
	ZOOCTL_TEST_COMPAT=required $(gotest) -count=1 -timeout 5m ./scripts/compat

fuzz: ## look for input that breaks the parsers, for minutes; 'test' gives them what is known
	go test -run '^$$' -fuzz FuzzDecode -fuzztime 300000x ./ops/wire
	go test -run '^$$' -fuzz FuzzParseServers -fuzztime 100000x ./ops
	go test -run '^$$' -fuzz FuzzParseCondition -fuzztime 100000x ./ops/watch
	go test -run '^$$' -fuzz FuzzRead -fuzztime 50000x ./ops/backup
	go test -run '^$$' -fuzz FuzzRead -fuzztime 50000x ./ops/health
	go test -run '^$$' -fuzz FuzzName -fuzztime 100000x ./ops/folder
	go test -run '^$$' -fuzz FuzzSetField -fuzztime 100000x ./ops/content
	go test -run '^$$' -fuzz FuzzParse -fuzztime 100000x ./localcluster/server/zoocfg
	go test -run '^$$' -fuzz FuzzJKS -fuzztime 50000x ./localcluster/server/keystore
	go test -run '^$$' -fuzz FuzzQuote -fuzztime 100000x ./shell
	go test -run '^$$' -fuzz FuzzWords -fuzztime 100000x ./cmd/zkcli
	go test -run '^$$' -fuzz FuzzValue -fuzztime 100000x ./shell
	go test -run '^$$' -fuzz FuzzComplete -fuzztime 100000x ./shell
	COMPLETION_SEED=$$(date +%s) COMPLETION_NAMES=85 go test -count=1 -v -run TestCompletionKeepsNamesAsText ./cmd
	go test -run '^$$' -fuzz FuzzDirectives -fuzztime 100000x ./localcluster/server
	go test -run '^$$' -fuzz FuzzHandshake -fuzztime 100000x ./localcluster/server/consensus
	go test -run '^$$' -fuzz FuzzTerminalFormats -fuzztime 20000x ./cmd/render
	go test -run '^$$' -fuzz FuzzOpen -fuzztime 5000x ./localcluster/server/consensus/wal

clients: ## 'suites' beside 'histories': each leaves a core idle
	$(MAKE) -j2 -O suites histories

histories: ## record what clients see under faults, and check it, for a minute
	HISTORY_SECONDS=$${HISTORY_SECONDS:-60} HISTORY_KILLS=$${HISTORY_KILLS:-30} $(gotest) -count=1 -timeout 20m -v ./scripts/histories

soak: ## the same for hours: HISTORY_SECONDS, HISTORY_SEED, HISTORY_KILLS; SOAK says how often other tests kill
	HISTORY_SECONDS=$${HISTORY_SECONDS:-14400} HISTORY_SEED=$${HISTORY_SEED:-$$(date +%s)} HISTORY_KILLS=$${HISTORY_KILLS:-500} go test -count=1 -timeout 0 -v ./scripts/histories
	WATCH_CHANGES=$${WATCH_CHANGES:-50000} go test -count=1 -timeout 0 -run TestTailUnderChaos ./ops/watch
	go test -count=$${SOAK:-200} -timeout 0 -run 'TestKillAllUnderWrites|TestDataSurvives' ./localcluster

docs: ## rewrite the tables in docs/commands.md and docs/doctor.md
	go test ./cmd -run TestDocs -update
	go test ./ops/doctor -run TestDocs -update

update: ## rewrite the expected output of the scripts; look at what changed
	go test ./cmd -run TestScript -update

bench: ## measure beside Apache ZooKeeper and rewrite docs/benchmarks.md, or only=clients of it; needs 'make tools'
	go run ./scripts/bench -readme docs/benchmarks.md -only "$(only)"

frames: ## record frames of other clients and a real server; needs 'make tools'
	go run ./scripts/capture $(cache)/venv/bin/python testdata/frames

picture: ## record the pictures in the README
	go run ./scripts/picture testdata

packages: ## build the archives and packages of a release in dist, and run them; needs Debian and root
	scripts/ci/install.sh goreleaser
	$(cache)/bin/goreleaser release --snapshot --clean
	scripts/release/check.sh

.PHONY: parts help build test test-shell race lint cross apache apache-all apache-3.8 apache-3.9 $(on-apache) differ suites tools ci checks checks-builds checks-tests compat fuzz clients histories soak docs update bench frames picture packages
