//go:build linux || darwin

package znode_test

import (
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestInterruptedRemovalReportsNumberOfDeletedZnodes(t *testing.T) {
	t.Parallel()
	const all, batch = 10000, 1000
	servers := clustertest.Start(t, 1)
	c := testzk.Dial(t, servers)

	create := func(path string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}}
	}
	txn := []wire.MultiOp{create("/big")}
	for i := range all {
		txn = append(txn, create(fmt.Sprintf("/big/%05d", i)))
		if len(txn) < batch && i < all-1 {
			continue
		}
		must.Get(c.Multi(t.Context(), txn))(t)
		txn = nil
	}

	proxy := wiretest.NewProxy(t, servers)
	caught, free := proxy.Catch(wire.OpMulti)
	l := cmdtest.Start(t, proxy.Addr, "rm", "-r", "/big")
	<-caught

	interrupted := time.Now()
	l.Signal(syscall.SIGINT)
	free()
	l.ExpectExit(130)
	waited := time.Since(interrupted)

	gone := all - len(clustertest.Children(t, c, "/big"))
	// After SIGINT, "zooctl rm" waits one second for the replies to its pending delete requests. If the replies take
	// longer, it reports "at least N" deleted znodes instead of an exact count.
	var least int
	if _, err := fmt.Sscanf(l.OutputSoFar(), "zooctl: rm /big: stopped after at least %d znodes were deleted\n", &least); err == nil {
		assert.GreaterOrEqual(t, waited, time.Second, "time that rm waited for pending deletions")
		assert.LessOrEqual(t, least, gone, "reported lower bound of deleted znodes")
		assert.Contains(t, l.OutputSoFar(), "it may have been applied", "output of rm")
		return
	}
	assert.Equal(t, fmt.Sprintf("zooctl: rm /big: stopped after %d znodes were deleted\n", gone), l.OutputSoFar(), "output of rm")
}
