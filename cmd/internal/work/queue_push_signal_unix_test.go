//go:build linux || darwin

package work_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestProducerThatIsInterruptedDuringAWriteReportsALowerBound(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	conn := testzk.Dial(t, clustertest.Start(t, 1))

	var isDropped atomic.Bool
	isSecondItem := func(op wire.MultiOp) bool { return string(op.Create.Data) == "second" }
	proxy := faultproxy.New(t, conn.Server(), faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
		if slices.ContainsFunc(r.Ops, isSecondItem) {
			isDropped.Store(true)
		}
		return faultproxy.Fate{Drop: isDropped.Load()}
	}})

	var stderr strings.Builder
	cmd := cmdtest.Command(t.TempDir(), "-z", proxy.Addr, "queue", "push", "/q", "--lines")
	cmd.Stderr = &stderr
	stdin := must.Get(cmd.StdinPipe())(t)
	require.NoError(t, cmd.Start(), "starting the producer")
	t.Cleanup(func() { _ = cmd.Process.Kill() })

	fmt.Fprintln(stdin, "first")
	testwait.Until(t, "the first item is stored", func() bool {
		stat, _, _ := conn.Exists(t.Context(), "/q/entries")
		return stat.NumChildren == 1
	})
	fmt.Fprintln(stdin, "second")
	testwait.Until(t, "the second item is in flight", isDropped.Load)

	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM), "sending SIGTERM")
	require.Error(t, cmd.Wait(), "exit status of the producer")
	assert.Contains(t, stderr.String(), "stopped after at least 1 item was pushed", "stderr")
	assert.Contains(t, stderr.String(), "zooctl: queue push /q: no server confirmed the write of item 2", "stderr")
}
