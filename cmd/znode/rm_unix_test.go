//go:build linux || darwin

package znode_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestInterruptedRemovalSaysHowMuch: Ctrl-C during 'rm -r' prints how many znodes were deleted.
func TestInterruptedRemovalSaysHowMuch(t *testing.T) {
	t.Parallel()
	const all, batch = 10000, 1000
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	create := func(path string) wire.MultiOp {
		return wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}}
	}
	txn := []wire.MultiOp{create("/big")}
	for i := range all {
		txn = append(txn, create(fmt.Sprintf("/big/%05d", i)))
		if len(txn) < batch && i < all-1 {
			continue
		}
		if _, err := c.Multi(t.Context(), txn); err != nil {
			t.Fatal(err)
		}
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
	// zooctl waits a second for the deletions under way. After that it can name only those that were answered.
	var least int
	if _, err := fmt.Sscanf(l.OutputSoFar(), "zooctl: rm /big: stopped after at least %d znodes were deleted\n", &least); err == nil {
		if waited < time.Second || least > gone || !strings.Contains(l.OutputSoFar(), "it may have been applied") {
			t.Errorf("after %v, with %d znodes gone, it says %q", waited, gone, l.OutputSoFar())
		}
		return
	}
	if want := fmt.Sprintf("zooctl: rm /big: stopped after %d znodes were deleted\n", gone); l.OutputSoFar() != want {
		t.Errorf("it says %q, want %q", l.OutputSoFar(), want)
	}
}
