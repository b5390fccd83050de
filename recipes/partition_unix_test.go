//go:build unix

package recipes_test

import (
	"bufio"
	"errors"
	"io"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// partitionableEnsemble is an ensemble whose servers can be isolated from each other.
type partitionableEnsemble struct {
	servers []string
	leader  int       // index of the leader in servers
	isolate func(int) // disconnects a server from its peers, but not from its clients
}

func startPartitionableEnsemble(t *testing.T) partitionableEnsemble {
	t.Helper()
	if clustertest.Engine() == "apache" {
		return startApacheEnsemble(t)
	}

	cluster, servers := clustertest.Cluster(t, 3)
	status := must.Get(cluster.Status(t.Context()))(t)
	return partitionableEnsemble{
		servers: strings.Split(servers, ","),
		leader:  slices.IndexFunc(status.Nodes, func(n localcluster.NodeStatus) bool { return n.State == "leader" }),
		isolate: func(i int) {
			_, err := cluster.Isolate(t.Context(), []string{strconv.Itoa(status.Nodes[i].ID)}, localcluster.CutOptions{})
			assert.NoError(t, err, "Isolate")
		},
	}
}

// The test cuts off the lock holder and its server from the rest of the ensemble. The isolated server keeps serving
// stale reads for a while, so the holder cannot see that its lock znode has been deleted. The holder's command must
// nevertheless exit before another client acquires the lock.
func TestLockStaysExclusiveDuringNetworkPartition(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()

	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			e := startPartitionableEnsemble(t)
			victim := e.leader
			if who == "follower" {
				victim = (e.leader + 1) % len(e.servers)
			}
			others := slices.Delete(slices.Clone(e.servers), victim, victim+1)
			alone := dial(t, e.servers[victim], 10*time.Second)
			next := dial(t, strings.Join(others, ","), testwait.SessionTimeout)

			read, write := io.Pipe()
			defer read.Close()
			over := make(chan struct{})
			go func() {
				defer close(over)
				o, err := recipes.RunLocked(t.Context(), alone, "/l", recipes.LockOptions{}, runner.Command{
					Argv: []string{"sh", "-c", `echo $$; exec sleep 1000`}, Stdout: write,
				})
				assert.NoError(t, err, "RunLocked")
				assert.True(t, o.Lost, "the outcome must report the lost lease")
			}()

			line, err := bufio.NewReader(read).ReadString('\n')
			pid, bad := strconv.Atoi(strings.TrimSpace(line))
			require.NoError(t, err, "reading the command's PID")
			require.NoError(t, bad, "parsing the command's PID")

			gone := make(chan time.Time, 1)
			go func() { // this goroutine polls until the command has exited
				for !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
					time.Sleep(5 * time.Millisecond)
				}
				gone <- time.Now()
			}()

			e.isolate(victim)
			var held *recipes.Held
			for held == nil { // retry while the majority elects a leader
				held, err = recipes.Acquire(t.Context(), next, "/l", recipes.LockOptions{})
				if err != nil && !ops.Transient(err) {
					t.Fatalf("Acquire on the majority side returned %v, want nil or a transient error", err)
				}
			}

			assert.ErrorIs(t, syscall.Kill(pid, 0), syscall.ESRCH, "process %v must exit before the next client acquires the lock", pid)
			had := time.Now()
			t.Logf("the command exited %v before the next client acquired the lock", had.Sub(<-gone))
			<-over
		})
	}
}
