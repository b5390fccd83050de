package stalls

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// TestMain runs the zooctl CLI instead of the tests if the test binary is invoked as "zooctl".
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "zooctl" {
		os.Exit(cmd.Main(os.Args[1:]))
	}
	os.Exit(clustertest.Main(m))
}

const (
	sessionTimeout = 10 * time.Second
	pollInterval   = time.Minute // within this time, a process notices that an ACL hides its events
)

// sample lists the cells that run for each change.
var sample = []string{
	"shard,job-removed", "shard,tmp-deleted", "dispatcher,maxbuffer", "dispatcher,revoked", "worker,nproc", "queue,nproc",
	"semaphore-waiter,revoked", "elect-waiter,login", "group,login",
}

// A cell is one test of the matrix.
type cell struct {
	t                           *testing.T
	role                        role
	fault                       fault
	mode, program, server, path string
	admin                       *ops.Conn
	sick, peer                  *host
	broken                      []*host
}

func TestBrokenHostDoesNotBlockHealthyHost(t *testing.T) {
	testkind.Target(t, "stalls")

	dir := must.Get(os.MkdirTemp("/tmp", "zooctl-stalls"))(t) // other users cannot enter t.TempDir
	t.Cleanup(func() { os.RemoveAll(dir) })
	require.NoError(t, os.Chmod(dir, 0o755), "chmod")
	program := filepath.Join(dir, "zooctl")
	require.NoError(t, exec.Command("install", cmp.Or(os.Getenv("ZOOCTL_TEST_PROGRAM"), must.Get(os.Executable())(t)), program).Run(), "install zooctl")

	addr := testzk.Embedded(t, 1, func(c *server.Config) {
		c.SASLUsers = map[string]string{"sick": "pw", "peer": "pw", "third": "pw"}
	})
	admin := must.Get(ops.Dial(t.Context(), ops.Config{
		Servers: []string{addr}, ConnectTimeout: testwait.Timeout, Auth: []ops.Auth{{Scheme: "digest", Data: []byte("third:pw")}},
	}))(t)
	t.Cleanup(func() { admin.Close() })

	for _, r := range roles {
		for _, f := range faults {
			modes := []string{"permanent", "brief", "everywhere"}
			if !testkind.Nightly() && !slices.Contains(sample, r.name+","+f.name) {
				continue
			} else if f.repair == nil || r.isIn(f.stops) {
				modes = modes[:1]
			} else if r.isIn(f.hangs) {
				modes = modes[1:]
			}

			for _, mode := range modes {
				name := r.name + "," + f.name + "," + mode
				t.Run(name, (&cell{role: r, fault: f, mode: mode, program: program, server: addr, path: "/" + name, admin: admin}).run)
			}
		}
	}
}

func (c *cell) run(t *testing.T) {
	t.Parallel()
	c.t = t
	c.zooctl("create", c.path, "--acl", grant("sick")+","+grant("peer")+","+grant("third"))
	c.sick, c.peer = c.newHost("sick"), c.newHost("peer")
	if c.broken = []*host{c.sick}; c.mode == "everywhere" {
		c.broken = append(c.broken, c.peer)
	}

	demand, isDone := c.role.setUp(c)
	testwait.Until(t, "both hosts are waiting", func() bool { // a process that is still joining fails instead of stalling
		before := c.sick.reads.Load() + c.peer.reads.Load()
		time.Sleep(2 * time.Second)
		return c.sick.reads.Load()+c.peer.reads.Load() == before
	})

	for _, h := range c.broken {
		c.fault.inject(h)
	}
	if c.mode != "permanent" {
		c.outlastFault(demand)
	} else if demand(); c.role.isIn(c.fault.alerts) {
		isDone = c.isAlerting
	}

	began := time.Now()
	for ; !isDone(); time.Sleep(250 * time.Millisecond) {
		require.Less(t, time.Since(began), 2*pollInterval, "time for which the work was blocked")
	}
	t.Logf("%s: continued after %v", c.path[1:], time.Since(began).Round(time.Second))

	if c.mode != "permanent" && c.role.name == "shard" {
		testwait.Until(t, "the alert has cleared", func() bool { return !c.isAlerting() })
	}
}

// outlastFault lets time pass, repairs the hosts, and checks that they have survived.
func (c *cell) outlastFault(demand func()) {
	isBusy := c.role.isIn(c.fault.outlasts)
	jobs := slices.Concat(c.sick.runningJobs(), c.peer.runningJobs())
	if isBusy {
		demand()
	} else {
		defer demand()
	}

	switch {
	case c.mode == "brief":
		time.Sleep(2 * time.Second)
	case c.fault.name == "revoked" && c.role.isIn("dispatcher worker"):
		time.Sleep(pollInterval + sessionTimeout)
	default:
		time.Sleep(2 * sessionTimeout)
	}

	for _, h := range c.broken {
		c.fault.repair(h)
	}

	if c.mode == "brief" {
		time.Sleep(sessionTimeout)
		assert.NotContains(c.t, c.sick.stderr.text(), "stepping aside", "messages after a brief fault")
	}
	if c.role.isService && !isBusy {
		assert.Equal(c.t, jobs, slices.Concat(c.sick.runningJobs(), c.peer.runningJobs()), "running jobs after the fault")
	}

	for _, h := range c.broken {
		if h.exited.Load() && h.ranOutOfThreads() {
			h.launch() // as a service manager would
		}
		hasFinished := isBusy && c.role.isIn("holder barrier")
		require.False(c.t, h.exited.Load() && !hasFinished, "zooctl on %s has exited, want it to outlast the fault", h.name)
	}
}

func grant(user string) string { return "digest:" + ops.DigestID(user, "pw") + ":cdrwa" }

func (c *cell) adminCommand(args ...string) *exec.Cmd {
	command := exec.Command(c.program, append([]string{"-z", c.server, "--auth", "digest:env:SECRET"}, args...)...)
	command.Env = []string{"SECRET=third:pw", "HOME=" + c.t.TempDir(), "ZOOCTL_CONNECT_TIMEOUT=" + testwait.Timeout.String()}
	return command
}

func (c *cell) zooctl(args ...string) {
	out, err := c.adminCommand(args...).CombinedOutput()
	require.NoError(c.t, err, "zooctl %s %s: %s", args[0], args[1], out)
}

func (c *cell) isAlerting() bool {
	time.Sleep(time.Second) // paces the callers' polling
	out, _ := c.adminCommand("status", c.path, "--older", "3s", "-o", "nagios").Output()
	return strings.Contains(string(out), "WARNING")
}

// owners returns the sessions that own znodes at or below path.
func (c *cell) owners(path string) map[int64]bool {
	names, stat, _ := c.admin.Children(c.t.Context(), path)
	sessions := map[int64]bool{stat.EphemeralOwner: true}
	for _, name := range names {
		maps.Copy(sessions, c.owners(ops.Join(path, name)))
	}
	delete(sessions, 0)
	return sessions
}
