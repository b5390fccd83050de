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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/runner"
)

// cuttableServers are an ensemble whose members can be cut off from each other.
type cuttableServers struct {
	servers []string
	leader  int       // its place in servers
	cut     func(int) // off from all others; clients still reach it
}

func cuttable(t *testing.T) cuttableServers {
	t.Helper()
	if clustertest.Engine() == "apache" {
		return apacheServers(t)
	}
	cluster, servers := clustertest.Cluster(t, 3)
	status, err := cluster.Status(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return cuttableServers{
		servers: strings.Split(servers, ","),
		leader:  slices.IndexFunc(status.Nodes, func(n localcluster.NodeStatus) bool { return n.State == "leader" }),
		cut: func(i int) {
			if _, err := cluster.Isolate(t.Context(), []string{strconv.Itoa(status.Nodes[i].ID)}, localcluster.CutOptions{}); err != nil {
				t.Error(err)
			}
		},
	}
}

// TestPartitionHasOneHolder: a server is cut off from the others together with the client that holds
// a lock. The server still answers its client for a while, and shows it the znode that the others
// have deleted. The command has ended all the same before the next holder starts.
func TestPartitionHasOneHolder(t *testing.T) {
	testkind.Slow(t)
	testkind.SlowOnApache(t)
	t.Parallel()
	for _, who := range []string{"follower", "leader"} {
		t.Run(who, func(t *testing.T) {
			t.Parallel()
			e := cuttable(t)
			victim := e.leader
			if who == "follower" {
				victim = (e.leader + 1) % len(e.servers)
			}
			others := slices.Delete(slices.Clone(e.servers), victim, victim+1)
			alone := dial(t, e.servers[victim], 10*time.Second)
			next := dial(t, strings.Join(others, ","), 30*time.Second)

			read, write := io.Pipe()
			defer read.Close()
			over := make(chan struct{})
			go func() {
				defer close(over)
				o, err := recipes.RunLocked(t.Context(), alone, "/l", recipes.LockOptions{}, runner.Command{
					Argv: []string{"sh", "-c", `echo $$; exec sleep 1000`}, Stdout: write,
				})
				if err != nil || !o.Lost {
					t.Errorf("%+v %v", o, err)
				}
			}()
			line, err := bufio.NewReader(read).ReadString('\n')
			pid, bad := strconv.Atoi(strings.TrimSpace(line))
			if err != nil || bad != nil {
				t.Fatal(line, err)
			}
			gone := make(chan time.Time, 1)
			go func() { // ends with the command
				for !errors.Is(syscall.Kill(pid, 0), syscall.ESRCH) {
					time.Sleep(5 * time.Millisecond)
				}
				gone <- time.Now()
			}()
			e.cut(victim)
			var held *recipes.Held
			for held == nil { // the others may have to find a leader first
				held, err = recipes.Acquire(t.Context(), next, "/l", recipes.LockOptions{})
				if err != nil && !ops.Transient(err) {
					t.Fatal(err)
				}
			}
			if err := syscall.Kill(pid, 0); !errors.Is(err, syscall.ESRCH) {
				t.Errorf("the next one has the lock, and process %d is still there: %v", pid, err)
			}
			had := time.Now()
			t.Logf("the command was gone %v before the next one got the lock", had.Sub(<-gone))
			<-over
		})
	}
}
