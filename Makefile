# 'build', 'test' and 'test-all' need only Go. The help of the other targets lists their requirements.
# Each test declares its own tier and requirements: see internal/testutil/testkind.
# This file has the everyday targets, and scripts/ci/ci.mk has the others.
# .ci/run runs the targets that a change must pass, and 'make nightly' repeats tests in more configurations.
.DEFAULT_GOAL := help
makefiles := Makefile scripts/ci/ci.mk
.PHONY: $(shell sed -n 's/^\([a-z][a-z0-9.-]*\):.*/\1/p' $(makefiles))
export CGO_ENABLED ?= 0
# Tests, vet and releases compile with the same flags, so they share the build cache. 'lint' runs vet.
# The linker would discard the debugging information, which takes time to compile. Stack traces do not need it.
export GOFLAGS ?= -trimpath -vet=off -gcflags=all=-dwarf=false
# Every target except 'test', 'test-slow', 'test-timed', 'test-inputs' and 'race' runs all tiers.
export ZOOCTL_TEST_TIER := all
# With CDPATH, cd prints the directory and may choose another one.
unexport CDPATH
pkg := ./...
run :=
tiers := fast
group :=
name :=
cache := $(CURDIR)/.cache
# 'go test' with all cores busy.
gotest := scripts/ci/gotest
# The packages that have command scripts.
scripted := $(patsubst %/testdata/script,./%,$(wildcard cmd/testdata/script cmd/internal/*/testdata/script))
# The packages in which most goroutines share memory.
concurrent := ./internal/server ./internal/server/consensus ./internal/proxy ./ops ./ops/watch ./internal/wire/relay \
	./recipes ./recipes/lease ./recipes/pool ./recipes/queue ./recipes/runner ./shell
# Prints the headings and the targets of the makefiles that follow it.
list_targets := awk -F ':.*\#\# ' '/^\#\# / { print gap substr($$0, 4) ":"; gap = "\n" } /^[a-z0-9.-]+:.*\#\# / { printf "  %-20s%s\n", $$1, $$2 }'

## Everyday targets

build: ## build ./zooctl
	go build -trimpath -ldflags=-w -o zooctl ./cmd/zooctl

install: ## install zooctl in the bin directory of GOPATH
	go install -trimpath -ldflags=-w ./cmd/zooctl

test: ## run the fast tests that a change affects; pkg=./DIR selects packages, and run=PATTERN selects tests of any tier
	ZOOCTL_TEST_TIER=$(if $(value run),all,$(tiers)) $(gotest) $(if $(value run),-run '$(value run)') $(flags) $(pkg)

test-all: ## run the tests of all tiers
	$(MAKE) -j 1 -k test test-slow test-timed

check-command: ## report everything that a command lacks, as in: make check-command name='lock run'
	@scripts/ci/check-command.sh '$(name)'

# More rounds of the dry-run property test would exceed the timeout.
race: ## run the fast tests of the concurrent packages with the race detector ('nightly' runs all); needs a C compiler
	ZOOCTL_TEST_TIER=$(if $(ZOOCTL_TEST_NIGHTLY),all,fast) DRY_RUN_ROUNDS=4 CGO_ENABLED=1 GORACE=atexit_sleep_ms=0 $(gotest) -count=1 -race -short \
		$(if $(ZOOCTL_TEST_NIGHTLY),./cmd/... ./internal/... ./localcluster/... ./ops/... ./recipes/... ./shell/... ./scripts/histories,$(concurrent))

lint: ## check formatting, and lint the Go code, the Python and shell scripts, and the GitHub workflows; needs 'make tools'
	! gofmt -l */ $(wildcard *.go) | grep .
	$(cache)/bin/actionlint .github/workflows/*.yml
	$(cache)/fixtures/bin/ruff check --no-cache --config localcluster/python/pyproject.toml scripts/bench/fleet internal/testutil/testkeeper
	$(cache)/fixtures/bin/ruff check --no-cache scripts/e2e/fleet scripts/e2e/peers
	$(cache)/fixtures/bin/mypy --strict --cache-dir $(cache)/mypy scripts/bench/fleet internal/testutil/testkeeper
	git ls-files 'scripts/*.sh' .ci/run scripts/ci/gotest | xargs grep -l '^#!' | xargs shellcheck --exclude=SC2001,SC2015,SC2016
	scripts/ci/lint.sh

compat: ## check stored data, the documented Go names, the control protocol, and recipes beside the last release
	@test "$$(git rev-parse --is-shallow-repository)" = false || echo "NOT CHECKED: the recipes beside the last release need 'git fetch --unshallow'"
	ZOOCTL_TEST_COMPAT=required $(gotest) -count=1 ./scripts/e2e/compat

# Without the parentheses, 'go test' would read a|b as TestMutants/a or a top-level test b.
# Some mutants name tests of 'make wrappers' or 'make test-clickhouse', which would otherwise be skipped.
mutants: ## break each of the main promises in the source, and check that its test fails; run=PATTERN selects promises
	scripts/ci/install.sh keeper
	ZOOCTL_TEST_MUTANTS=required ZOOCTL_TEST_WRAPPERS=required ZOOCTL_TEST_CLICKHOUSE=required $(gotest) -count=1 -v -timeout 1h $(if $(value run),-run 'TestMutants/($(value run))') ./scripts/e2e/mutants

docs: ## rewrite the tables of the manual that come from the code
	go test ./cmd -run TestDocs -update
	go test ./internal/ops/doctor -run TestDocs -update

update: ## rewrite the expected output of the scripts, transcripts and screens; look at what changed
	go test $(scripted) -run TestScript -update
	go test ./cmd/internal/znode -run TestCopyMatrix -update
	go test ./scripts/e2e/manual -run TestTranscripts -update
	ZOOCTL_UPDATE_SCREENS=yes go test -count=1 -skip '^TestScript$$' ./cmd/internal/admin ./cmd/internal/browse ./cmd/internal/repl ./cmd/internal/work

tools: ## install what CI needs: Apache ZooKeeper, other clients, linters
	scripts/ci/install.sh

ci: ## run every check that a change must pass
	.ci/run

help: ## list the everyday targets
	@$(list_targets) Makefile

help-all: ## list all targets, including those for CI, releases and benchmarks
	@$(list_targets) $(makefiles)

include scripts/ci/ci.mk
