//go:build unix

package e2e_test

import (
	"bufio"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest/faultproxy"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/ops"
)

// jobOwner is a command that owns ephemeral znodes while it runs a job.
type jobOwner struct {
	text   string
	given  string   // a setup script; see faultCase
	fences []string // prefixes of the znodes that the job's fenced writes must check

	hasToken     bool // the job gets a fencing token
	survivesLoss bool // the job continues without the session
}

var jobOwners = []jobOwner{
	{text: "lock run /a /b", fences: []string{"/a/", "/b/"}, hasToken: true},
	{text: "semaphore run /s --permits 1", fences: []string{"/s/leases/"}, hasToken: true},
	{text: "elect run /e", fences: []string{"/e/"}, hasToken: true},
	{text: "queue work /q", given: "zooctl queue push /q a", fences: []string{"/q/workers/", "/q/taken/"}},
	{text: "pool worker /p", given: givenTask, fences: []string{"/p/workers/", "/p/given/"}, hasToken: true},
	{text: "pool shard /s a", fences: []string{"/s/key-a/"}, hasToken: true},
	{text: "barrier run /b -n 1"},
	{text: "group join /g me", survivesLoss: true},
}

// printFences is shell code that prints the variables for fencing.
const printFences = `printf '%s|%s|%s' "$ZOOCTL_FENCE" "$ZOOCTL_LOCK_NODE" "$ZOOCTL_FENCE_NODES"`

// checkFences checks the output of printFences for a job that runs under the chroot root.
func (o jobOwner) checkFences(t *testing.T, c *ops.Conn, root, printed string) {
	t.Helper()
	values := strings.Split(printed, "|")
	require.Len(t, values, 3, "fencing variables")

	locks := lockenv.Parse(values[2])
	require.Len(t, locks, len(o.fences), "znodes in ZOOCTL_FENCE_NODES")
	for i, l := range locks {
		assert.Regexp(t, "^"+o.fences[i], l.Node, "znode in ZOOCTL_FENCE_NODES")
		assert.Regexp(t, root+"$", l.Servers, "ensemble of %s", l.Node)
		_, err := c.Stat(t.Context(), root+l.Node)
		assert.NoError(t, err, "Stat of a znode in ZOOCTL_FENCE_NODES")
	}

	if o.hasToken {
		node, _, _ := strings.Cut(values[1], "\n")
		assert.Equal(t, fmt.Sprint(must.Get(c.Stat(t.Context(), root+node))(t).Czxid), values[0], "ZOOCTL_FENCE")
	}
}

// start runs the command through a proxy with the given rules. It returns once the job is running and ignores SIGTERM.
func (o jobOwner) start(t *testing.T, fx *faultFixture, rules faultproxy.Rules) (owner *cmdtest.Process, jobPID int) {
	t.Helper()
	root, file := fx.newTree(t, o.given), filepath.Join(t.TempDir(), "job")
	script := `trap "" TERM; { echo $$; ` + printFences + `; } >"$0.new"; mv "$0.new" "$0"; exec sleep 1000`

	p := faultproxy.New(t, fx.conn.Server(), rules)
	owner = cmdtest.Start(t, p.Addr+root, append(strings.Fields(o.text), "--grace", "1s", "--", "sh", "-c", script, file)...)
	testwait.Until(t, "the job has started", cmdtest.FileExists(file))

	pid, fences, _ := strings.Cut(string(must.Get(os.ReadFile(file))(t)), "\n")
	o.checkFences(t, fx.conn, root, fences)
	return owner, must.Get(strconv.Atoi(pid))(t)
}

// forEachJobOwner runs all subtests at once, because they mostly wait for the grace period.
func forEachJobOwner(t *testing.T, test func(*testing.T, *faultFixture, jobOwner)) {
	fx := newFaultFixture(t)
	var all sync.WaitGroup
	for _, o := range jobOwners {
		name, _, _ := strings.Cut(o.text, " /")
		all.Go(func() { t.Run(name, func(t *testing.T) { test(t, fx, o) }) })
	}
	all.Wait()
}

func TestEveryJobExitsBeforeSessionOfItsKilledOwnerIsClosed(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	forEachJobOwner(t, func(t *testing.T, fx *faultFixture, o jobOwner) {
		var closed atomic.Bool
		owner, pid := o.start(t, fx, faultproxy.Rules{Request: func(r faultproxy.Request) faultproxy.Fate {
			closed.CompareAndSwap(false, r.Op == wire.OpCloseSession)
			return faultproxy.Fate{}
		}})

		owner.Signal(syscall.SIGKILL)
		testwait.Until(t, "the watchdog closes the session", closed.Load)
		assert.False(t, testproc.IsAlive(pid), "the job must exit before the session is closed")
	})
}

func TestEveryLeasedJobIsKilledWhenItsSessionExpires(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	forEachJobOwner(t, func(t *testing.T, fx *faultFixture, o jobOwner) {
		if o.survivesLoss {
			return
		}

		var expires atomic.Bool
		_, pid := o.start(t, fx, faultproxy.Rules{Request: func(faultproxy.Request) faultproxy.Fate {
			if expires.Swap(false) { // the request is a heartbeat, at the latest
				return faultproxy.Fate{Code: wire.CodeSessionExpired}
			}
			return faultproxy.Fate{}
		}})

		expires.Store(true)
		testwait.Until(t, "the job has exited", func() bool { return !testproc.IsAlive(pid) })
	})
}

func TestLockHoldExportsItsFences(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	defer stopOrphans(t)
	fx := newFaultFixture(t)
	root := fx.newTree(t, "")

	script := zooctlOrScript(t.Context(), t.TempDir(), fx.conn.Server()+root,
		`for l in /a /b; do held=$(zooctl lock hold $l --pid $$); eval "$held"; done; `+printFences+`; echo '#'; read -r line`)
	stdin, stdout := must.Get(script.StdinPipe())(t), must.Get(script.StdoutPipe())(t)
	require.NoError(t, script.Start())
	defer script.Wait()
	defer stdin.Close()

	printed := must.Get(bufio.NewReader(stdout).ReadString('#'))(t)
	jobOwner{fences: []string{"/a/", "/b/"}, hasToken: true}.checkFences(t, fx.conn, root, strings.TrimSuffix(printed, "#"))
}
