//go:build linux || darwin

package e2e_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// TestKilledAtItsFirstWrite: the guard knows the session before that has a znode, so no instant is left in which a
// kill blocks others until the session expires.
func TestKilledAtItsFirstWrite(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	guarded := map[string]string{ // the command, and what follows its path
		"lock run":       "-- true",
		"elect run":      "-- true",
		"semaphore run":  "--permits 1 -- true",
		"semaphore take": "--id a",
		"barrier enter":  "-n 2",
		"barrier run":    "-n 2 -- true",
		"group join":     "-- true",
		"queue work":     "-- true",
		"pool worker":    "-- true",
		"pool shard":     "key -- true",
	}
	for all := slices.Clone(cmd.Tree().Commands()); len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		if name := strings.TrimPrefix(all[0].CommandPath(), "zooctl "); all[0].Flags().Lookup("no-guard") != nil && guarded[name] == "" {
			t.Errorf("%s has a guard, and no line in this test", name)
		}
	}
	server := clustertest.First(clustertest.Start(t, 1))
	c := clustertest.Dial(t, server)
	if _, err := c.Create(t.Context(), "/queue-work", nil, ops.CreateOptions{}); err != nil { // a worker would wait for it
		t.Fatal(err)
	}
	for name, rest := range guarded {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			proxy := wiretest.NewProxy(t, server)
			writes := []wire.Op{wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpMulti}
			var frees []func()
			for _, op := range writes {
				_, free := proxy.Catch(op)
				t.Cleanup(free)
				frees = append(frees, free)
			}
			l := cmdtest.Start(t, proxy.Addr, strings.Fields(name+" /"+strings.ReplaceAll(name, " ", "-")+" "+rest)...)
			clustertest.Until(t, "it writes", func() bool {
				return slices.ContainsFunc(writes, func(op wire.Op) bool { return proxy.Peek()[op] > 0 })
			})
			l.Signal(syscall.SIGKILL)
			l.ExpectExit(128 + int(syscall.SIGKILL))
			for _, free := range frees {
				free()
			}
			clustertest.Until(t, "the guard has closed the session", func() bool { return proxy.Peek()[wire.OpCloseSession] > 0 })
		})
	}
}
