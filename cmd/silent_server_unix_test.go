//go:build linux || darwin

package cmd_test

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest/faultproxy"
)

func TestInterruptionIsNotReportedAsAnOutage(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	address := clustertest.Dial(t, clustertest.Embedded(t, 3, func(*server.Config) {})).Server()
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
			process := cmdtest.Start(t, p.Addr, strings.Fields("--connect-timeout 1m "+c.line)...)
			if !strings.Contains(c.line, "--timeout") {
				clustertest.Until(t, "a request is unanswered", stalled.Load)
				process.Signal(syscall.SIGINT)
			}
			process.ExpectExit(c.status)
			if out := process.OutputSoFar(); strings.Contains(out, "quorum") || strings.Contains(out, "down") {
				t.Errorf("it says %q", out)
			}
		})
	}
}
