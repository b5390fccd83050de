//go:build unix

package e2e_test

import (
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

const (
	givenHolder   = "zooctl create /t/b/_c_00000000-0000-0000-0000-000000000000-lock-0000000000"
	givenNoPermit = givenPermits + "; zooctl semaphore take /s --id other"
)

// blockingCases has a command line for each command with the --wait flag. Each command waits for an event that never
// happens.
var blockingCases = []faultCase{
	{text: "lock run /t/b -- true", given: givenHolder},
	{text: "lock hold /t/b --pid $$", given: givenHolder, wrapper: "%s"},
	{text: "elect run /t/b -- true", background: "elect run /t/b -- sleep 600", ready: "/t/b"},
	{text: "elect resign /t/b", given: givenHolder},
	{text: "semaphore run /s --permits 1 -- true", given: givenNoPermit},
	{text: "semaphore take /s --id me", given: givenNoPermit},
	{text: "barrier enter /n -n 2", mayBeUnknown: true},
	{text: "barrier run /n -n 2 -- true"},
	{text: "barrier wait /n", given: "zooctl barrier set /n"},
	{text: "latch wait /n"},
	{text: "group wait /t/b -n 1"},
	{text: "queue pop /q", given: "zooctl queue push /q a; zooctl queue pop /q", mayBeUnknown: true},
	{text: "queue push /q a --id a", given: "seq 10000 | zooctl queue push /q --lines"},
	{text: "pool wait /p", given: givenTask},
	{text: "pool drain /p", given: "zooctl pool init /p; zooctl create -p /p/workers/other {}", mayBeUnknown: true},
	{text: "wait /none"},
	{text: "health"},
}

func TestEveryCommandIsListedInBlockingCases(t *testing.T) {
	t.Parallel()

	for _, c := range allCommands() {
		isListed := slices.ContainsFunc(blockingCases, func(line faultCase) bool { return invokes(line.text, c) })
		if spec.HasWaitFlag(c) && !isListed {
			t.Errorf("%s has -w: add it to blockingCases in cmd/internal/e2e/wait_outage_unix_test.go", cli.CommandName(c))
		}
	}
}

// The session timeout is one hour, so the test times out if a command's cleanup waits for the session to expire.
func TestBlockingCommandsTimeOutEvenIfServerStopsReplying(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := &faultFixture{conn: testzk.Dial(t, testzk.Embedded(t, 1, func(c *server.Config) { c.MaxTimeout = time.Hour }))}
	defer stopOrphans(t)

	var lines sync.WaitGroup
	for _, line := range blockingCases {
		lines.Go(func() {
			connected := sync.OnceValue(time.Now)
			p := faultproxy.New(t, fixture.conn.Server(), faultproxy.Rules{Request: func(faultproxy.Request) faultproxy.Fate {
				return faultproxy.Fate{Drop: time.Since(connected()) > 900*time.Millisecond || strings.HasPrefix(line.text, "health")}
			}})

			words, program, _ := strings.Cut(line.text, " -- ")
			if line.text = words + " -w 2s --session-timeout 1h"; program != "" {
				line.text += " -- " + program
			}
			line.defaultConnectTimeout = true
			got, stderr := fixture.run(t.Context(), t, p, line)
			t.Logf("%s: exit code %d after %v", words, got.status, time.Since(connected()))

			want := []int{exit.NotNow}
			if line.mayBeUnknown {
				want = append(want, exit.OutcomeUnknown)
			}
			assert.Contains(t, want, got.status, "exit code of %q: %s", words, stderr)
			unknown := got.status == exit.OutcomeUnknown && strings.Contains(stderr, "may")
			if got.ephemerals > 0 && !unknown {
				assert.Contains(t, stderr, "may remain until its session expires", "%q should mention the ephemeral znode that it left behind", words)
			}
		})
	}

	lines.Wait()
}

// The server stops replying when zooctl sends the write that claims a semaphore permit or a queue item. zooctl
// therefore cannot know whether the claim succeeded.
func TestBlockingCommandsReportUnknownOutcomeIfWriteTimesOut(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := &faultFixture{conn: testzk.Dial(t, testzk.Embedded(t, 1, func(c *server.Config) { c.MaxTimeout = time.Hour }))}
	createsTaken := func(op wire.MultiOp) bool { return strings.Contains(op.Create.Path, "/taken") }
	defer stopOrphans(t)

	var lines sync.WaitGroup
	for _, line := range []faultCase{
		{text: "semaphore take /s --id me", given: givenPermits},
		{text: "queue pop /q", given: "zooctl queue push /q a"},
	} {
		lines.Go(func() {
			var silent atomic.Bool
			p := faultproxy.New(t, fixture.conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
				silent.CompareAndSwap(false, slices.ContainsFunc(r.Ops, createsTaken))
				return faultproxy.Fate{Drop: silent.Load()}
			}})

			line.text += " -w 3s --session-timeout 1h"
			line.defaultConnectTimeout = true
			began := time.Now()
			got, stderr := fixture.run(t.Context(), t, p, line)
			t.Logf("%s: after %v: %s", line.text, time.Since(began), stderr)

			want := exit.OutcomeUnknown
			if !silent.Load() { // on a busy machine, the wait can expire before the write
				want = exit.NotNow
			}
			if got.status != want {
				t.Errorf("%s: exit code %d, want %d", line.text, got.status, want)
			}
		})
	}

	lines.Wait()
}

// The server stops replying when the member leaves the barrier. The command must exit without waiting for its
// one-hour session to expire.
func TestLeavingBarrierTimesOutIfServerStopsReplying(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := &faultFixture{conn: testzk.Dial(t, testzk.Embedded(t, 1, func(c *server.Config) { c.MaxTimeout = time.Hour }))}
	defer stopOrphans(t)

	var lines sync.WaitGroup
	for _, flag := range []string{"", "--halt"} {
		lines.Go(func() {
			finished := t.TempDir() + "/finished"
			p := faultproxy.New(t, fixture.conn.Server(), faultproxy.Rules{Request: func(faultproxy.Request) faultproxy.Fate {
				_, err := os.Stat(finished)
				return faultproxy.Fate{Drop: err == nil}
			}})

			line := faultCase{text: "barrier run /n -n 1 --leave-wait 1s --session-timeout 1h " + flag + " -- touch " + finished}
			line.defaultConnectTimeout = true
			if got, stderr := fixture.run(t.Context(), t, p, line); got.status != exit.NotNow {
				t.Errorf("%s: exit code %d, want %d: %s", line.text, got.status, exit.NotNow, stderr)
			}
		})
	}

	lines.Wait()
}
