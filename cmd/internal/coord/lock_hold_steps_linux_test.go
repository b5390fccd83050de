package coord_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// stepFunctions defines shell functions for a script, which runs as "bash script", and for the test that observes it.
const stepFunctions = `
	hold() { lock=$(zooctl lock hold $P --pid $$ "$@") || exit; eval "$lock"; }
	lose() { zooctl rm "$ZOOCTL_LOCK_NODE"; }
	await() { for ((i = 0; i < 600; i++)); do eval "$1" && return; sleep 0.05; done; echo "never true: $1"; }
	alive() { ps -o stat= -p "$(< $1)" | grep -qv Z; }
	state() { if alive $1; then echo "$1 runs"; kill "$(< $1)"; else echo "$1 is gone"; fi; }
	export -f hold lose await alive state
`

// runWithSteps runs script in its own bash, and then runs observer. It returns the output of observer.
func runWithSteps(t *testing.T, servers, script, observer string) string {
	t.Helper()
	return runHoldScript(t, servers, stepFunctions+"cat > script <<'END'\n"+script+"\nEND\n{ bash script; } &> output\ncode=$?\n"+observer)
}

func TestLostLockTerminatesStepsOfScript(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	const step = `sh -c 'echo $$ > step; exec sleep 60'`
	const loseLater = `(await '[ -s step ]'; lose) & `
	for name, script := range map[string]string{
		"foreground":                    loseLater + step + "; true",
		"under timeout":                 loseLater + "timeout 60 " + step + "; true",
		"without environment":           loseLater + "env -i " + step + "; true",
		"under a nested lock":           loseLater + "zooctl lock run $P-inner -- " + step + "; true",
		"loop in a pipeline":            loseLater + `seq 600 | while read -r; do [ -s step ] || echo $BASHPID > step; sleep 0.1; done`,
		"orphan":                        "(" + step + " &); " + loseLater + "sleep 60",
		"orphaned subshell":             `( (echo $BASHPID > step; for i in {1..600}; do sleep 0.1; done) & ); ` + loseLater + "sleep 60",
		"release in an EXIT trap":       "trap 'zooctl lock release' EXIT; " + step + ` & await '[ -s step ]'; lose; while zooctl lock check; do sleep 0.02; done`,
		"fenced write reveals the loss": step + ` & await '[ -s step ]'; lose; zooctl create --fenced $P-data || exit`,
		"release reveals the loss":      step + ` & await '[ -s step ]'; lose; zooctl lock release`,
		"script exits after all":        step + ` & await '[ -s step ]'; lose; while zooctl lock check; do sleep 0.02; done`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := runWithSteps(t, servers, "hold --grace 1s\n"+script, `await '! alive step'; state step`)
			assert.Equal(t, "step is gone\n", got, "output of the observer")
		})
	}
}

func TestLostLockSparesProcessesThatAreNoSteps(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	got := runWithSteps(t, clustertest.Start(t, 1), `
		sleep 60 & echo $! > earlier
		hold --grace 100ms
		exec > >(cat | tee log)
		trap 'sleep 0.3 && echo cleaned; exit 143' TERM
		setsid sh -c 'echo $$ > daemon; exec sleep 60' > /dev/null &
		await '[ -s daemon ]'
		lose; sleep 60`,
		`await '[ -s log ]'; echo $code $(< log); state earlier; state daemon`)
	assert.Equal(t, "143 cleaned\nearlier runs\ndaemon runs\n", got, "output of the observer")
}

// With --term, bash dies at once and its EXIT trap releases the lock. That must not spare the current step.
func TestReleaseAfterSIGTERMDoesNotSpareStep(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	got := runWithSteps(t, clustertest.Start(t, 1), `
		hold --term --grace 1s; trap 'zooctl lock release' EXIT
		bash -c 'echo $$ > step; lose; exec sleep 60'; true`,
		`await '! alive step'; state step`)
	assert.Equal(t, "step is gone\n", got, "output of the observer")
}

func TestLossSparesProcessesThatDoNotDependOnTheLock(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	// The observer waits for the holder, which exits after it has sent its last signal.
	const outlastHolder = `await '[ -z "$(helpers)" ]'; state server`
	for name, c := range map[string]struct{ script, observer string }{
		"started after the release": {
			`hold --grace 3s; sleep 2 & lose; zooctl lock release; sleep 60 & echo $! > server`, outlastHolder,
		},
		"lost after the script's exit": {
			`hold --grace 5s; echo $ZOOCTL_LOCK_NODE > node; sleep 60 & echo $! > server`, `sleep 2; zooctl rm -f $(< node) > /dev/null; ` + outlastHolder,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			assert.Equal(t, "server runs\n", runWithSteps(t, servers, c.script, c.observer), "output of the observer")
		})
	}
}

// However long the grace period is, a script that cannot reach the servers stops before the next holder starts.
func TestScriptStopsAtEndOfLeaseDuringOutage(t *testing.T) {
	testkind.Timed(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	// The proxy's command runs with ZOOCTL_SERVERS set to the proxy, which is then suspended.
	got := runHoldScript(t, clustertest.Start(t, 1), stepFunctions+`
		zooctl proxy --quiet -- bash -c 'hold --grace 1h --session-timeout 8s; sh -c "echo \$\$ > step; exec sleep 60"; true' &> output &
		proxy=$!
		await '[ -s step ]'; kill -STOP $proxy
		zooctl lock run $P --quiet -w 50s -- bash -c 'state step'
		kill -CONT $proxy; wait $proxy || true`)
	assert.Equal(t, "step is gone\n", got, "what the next holder saw")
}

// A worker that is a step must notice that its job was terminated, although the job exits with code 0.
func TestLostLockReturnsItemOfWorkerThatIsAStep(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()

	got := runWithSteps(t, clustertest.Start(t, 1), `
		hold --grace 100ms
		zooctl queue push $P-queue item
		zooctl queue work $P-queue -- sh -c 'trap "exit 0" TERM; touch began; sleep 60 & wait' &
		echo $! > worker
		await '[ -e began ]'; lose; wait`,
		`await '! alive worker'; zooctl queue len $P-queue`)
	assert.Equal(t, "1\n", got, "length of the queue")
}

func TestHeldLockOutlastsStepsOfScript(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for name, step := range map[string]string{
		"command":  `sh -c 'sleep 1; echo step >> log' &`,
		"subshell": `mkfifo never; { read -t 1 <> never; echo step >> log; } &`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := runWithSteps(t, servers, "hold --grace 1m\n"+step, `zooctl lock run $P --quiet -w 30s -- sh -c 'echo next >> log'; cat log`)
			assert.Equal(t, "step\nnext\n", got, "order of the step and the next holder")
		})
	}
}

func TestHeldLockIsReleasedWithoutTerminatingServer(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for name, script := range map[string]string{
		"after the grace period": `hold --grace 200ms; nohup sleep 60 & echo $! > server`,
		"daemon":                 `hold --grace 1m; setsid sleep 60 & echo $! > server`,
		"earlier child":          `sleep 60 & echo $! > server; hold --grace 1m`,
		"lock release":           `hold --grace 1m; sleep 60 & echo $! > server; zooctl lock release`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			got := runWithSteps(t, servers, script, `zooctl lock run $P --quiet -w 30s -- echo free; state server`)
			assert.Equal(t, "free\nserver runs\n", got, "output of the observer")
		})
	}
}
