//go:build linux || darwin

package znode_test

import (
	"fmt"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops/journal"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/shell/ptytest"
)

func TestUndoRevertsInteractiveUpdateAndDeletion(t *testing.T) {
	t.Parallel()
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+clustertest.Start(t, 1)+"]}",
		`"$0" create /typed old; "$0" set /typed new; "$0" rm /typed; "$0" undo; "$0" undo; echo "it is $("$0" get /typed)"; "$0" rm /typed`))
	w.Expect("undone: rm /typed; created 1, changed 0, deleted 0")
	w.Expect("undone: set /typed; created 0, changed 1, deleted 0")
	w.Expect("it is old")
	w.Ends()
}

func TestPromptWarnsIfRemovalIsTooLargeToUndo(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	txn := []wire.MultiOp{}
	for i := range journal.MaxZnodes + 1 {
		path := "/many"
		if i > 0 {
			path += fmt.Sprintf("/%d", i)
		}
		txn = append(txn, wire.MultiOp{Op: wire.OpCreate, Create: wire.CreateRequest{Path: path, ACL: wire.WorldACL()}})
		if len(txn) == 1000 || i == journal.MaxZnodes {
			must.Get(c.Multi(t.Context(), txn))(t)
			txn = nil
		}
	}
	w := ptytest.Start(t, cmdtest.ScriptInContext(t, "{servers: ["+servers+"]}", `"$0" rm -r /many; test -z "$("$0" undo ls)" && echo "nothing to undo"`))
	w.Expect("(10001 znodes)")
	w.Expect("This cannot be undone: the change exceeds the undo limit of 10000 znodes or 64 MiB. Go on? [y/N] ")
	w.Send("y\r")
	w.Expect("nothing to undo")
	w.Ends()
}

func TestUndoRevertsWriteMadeByShellPipeline(t *testing.T) {
	t.Parallel()
	w := cmdtest.Bash(t, clustertest.Start(t, 1))
	w.Send("$zooctl create /piped old; TERM=xterm $zooctl shell\r")
	w.Expect("/> ")
	w.Send("get /piped | tr a-z A-Z | set /piped - && undo\r")
	w.Expect("undone: set /piped; created 0, changed 1, deleted 0")
}
