//go:build linux || darwin

package e2e_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// watchdogCases maps each command with a watchdog to the arguments after its path.
var watchdogCases = map[string]string{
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

func TestEveryCommandIsListedInWatchdogCases(t *testing.T) {
	t.Parallel()

	for name := range commandsWithFlag("no-guard") {
		if _, ok := watchdogCases[name]; !ok {
			t.Errorf("%s has a watchdog: add it to watchdogCases in cmd/internal/e2e/killed_unix_test.go", name)
		}
	}
}

// zooctl starts a helper process that closes the session if zooctl is killed. The helper must learn the session ID
// before the first znode is created, or that znode could block other clients until the session expires.
func TestSessionIsClosedEvenIfCommandIsKilledDuringItsFirstWrite(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	server := testzk.First(clustertest.Start(t, 1))
	c := testzk.Dial(t, server)
	cmdtest.Create(t, c, "/queue-work") // 'queue work' sends no write until its queue exists

	for name, rest := range watchdogCases {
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
			testwait.Until(t, "the command sends its first write", func() bool {
				return slices.ContainsFunc(writes, func(op wire.Op) bool { return proxy.Peek()[op] > 0 })
			})

			l.Signal(syscall.SIGKILL)
			l.ExpectExit(128 + int(syscall.SIGKILL))
			for _, free := range frees {
				free()
			}

			testwait.Until(t, "the watchdog has closed the session", func() bool { return proxy.Peek()[wire.OpCloseSession] > 0 })
		})
	}
}
