//go:build linux || darwin

package e2e_test

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
)

func TestCommandStoppedBySignalOrTimeoutDoesNotClaimThatServersAreDown(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	address := testzk.Dial(t, testzk.Embedded(t, 3, func(*server.Config) {})).Server()

	for _, c := range []struct {
		line       string
		unanswered wire.Op
		status     int
	}{
		{"doctor --timeout 500ms", wire.OpSync, exit.NotNow},
		{"doctor --timeout 500ms", wire.OpMulti, exit.NotNow},
		{"sessions --timeout 500ms", wire.OpMulti, exit.NotNow},
		{"doctor", wire.OpMulti, 130},
		{"health", wire.OpMulti, 130},
		{"reconfig rm 3", wire.OpMulti, 130},
		{"queue work /q -- true", wire.OpSync, 0},
	} {
		t.Run(c.line, func(t *testing.T) {
			var stalled atomic.Bool
			p := faultproxy.New(t, address, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
				stalled.CompareAndSwap(false, r.Op == c.unanswered)
				return faultproxy.Fate{Drop: r.Op == c.unanswered}
			}})

			process := cmdtest.Start(t, p.Addr, strings.Fields(c.line)...)
			if !strings.Contains(c.line, "--timeout") {
				testwait.Until(t, "a request is unanswered", stalled.Load)
				process.Signal(syscall.SIGINT)
			}

			process.ExpectExit(c.status)
			assert.NotRegexp(t, "quorum|down", process.OutputSoFar(), "the output should not report an outage")
		})
	}
}

func TestTimeoutDuringHandshakeUsesTimeoutExitCode(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	// The kernel accepts connections for a listener, so this server is reachable but never answers.
	silent := testport.Listen(t)
	t.Cleanup(func() { _ = silent.Close() })
	for _, line := range []string{"ls /", "sessions", "doctor", "doctor --whatif lose=1", "reconfig rm 3", "config", "cp /a /b", "mv /a /b", "diff /a /b", "sessions kill 0x1"} {
		t.Run(line, func(t *testing.T) {
			cmdtest.Start(t, silent.Addr().String(), strings.Fields("--timeout 500ms "+line)...).ExpectExit(exit.NotNow)
		})
	}
}

func TestDoctorReportsTimeoutIfServerAnswersOnlySomeQueries(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	address := testzk.Dial(t, testzk.Embedded(t, 3, func(*server.Config) {})).Server()

	// The proxy answers every four-letter word except "cons", on which it hangs.
	slow := faultproxy.New(t, address, faultproxy.Rules{Word: func(word string) string {
		if word == "cons" {
			<-t.Context().Done()
			return ""
		}
		answer, _ := wiretest.Word(address, word) // doctor treats an empty answer as a failure
		return answer
	}})

	process := cmdtest.Start(t, address+","+slow.Addr, "--timeout", "2s", "doctor")
	testwait.Until(t, "doctor mentions the timeout", func() bool {
		return strings.Contains(process.OutputSoFar(), "--timeout expired")
	})
}
