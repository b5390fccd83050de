//go:build unix

package everyday

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// startClients runs the given zooctl subcommand in the background, once per duration. For example, startClients("lock
// run /l", 2, 5) starts two clients, which hold /l for 2 and 5 seconds.
func (w *workload) startClients(command string, lengths ...int) {
	for _, seconds := range lengths {
		w.start("zooctl %s -- job %s %d", command, w.newJob(strings.Fields(command)[0]), seconds)
	}
}

// startWorker starts a consumer and a producer in the background. The "work" and "push" parameters are their zooctl
// subcommands, such as "pool worker /p" and "pool submit /p". The producer starts after "wait" seconds.
func (w *workload) startWorker(work, push string, wait, items, seconds int) {
	var jobs []string
	for range items {
		jobs = append(jobs, w.newJob(strings.Fields(work)[0]))
	}
	all := strings.Join(jobs, " ")
	w.start(`service '%s' zooctl %s -- sh -c 'job "$ZOOCTL_ITEM" %d'`, all, work, seconds)
	w.start(`sleep %d; printf '%%s\n' %s | zooctl %s --lines`, wait, all, push)
}

// startSingleJobs starts zooctl commands that do not compete with each other, such as "group join" and "watch". Each
// command runs a script that simulates work by sleeping.
func (w *workload) startSingleJobs(seconds int) {
	w.run("zooctl create /conf; zooctl create /conf/a 1")
	w.startClients("group join /group", seconds)
	w.startClients("barrier run /together -n 3", seconds, seconds, 2)
	w.start(`lock=$(zooctl lock hold /held --pid $$); eval "$lock"; job %s %d; zooctl lock check`, w.newJob("hold"), seconds)
	w.start(`service %[1]s zooctl pool shard /shard key -- sh -c 'job %[1]s %[2]d; exec sleep 999'`, w.newJob("shard"), seconds)
	w.start(`service %[1]s zooctl watch /conf/a --initial -- job %[1]s %[2]d`, w.newJob("watch"), seconds)
	w.start(`service %[1]s zooctl mirror /conf copy -- job %[1]s %[2]d`, w.newJob("mirror"), seconds)
}

func TestJobsRunExactlyOnceOnHealthyEnsemble(t *testing.T) {
	testkind.Target(t, "test-default-flags")
	_, servers := clustertest.Cluster(t, 3)
	w := newWorkload(t, servers)

	w.startSingleJobs(20)
	w.startClients("lock run /lock", 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 20)
	w.startClients("semaphore run /semaphore --permits 2", 2, 3, 5, 7, 11, 13, 17)
	w.startClients("elect run /election", 5, 7, 9, 20)
	for _, wait := range []int{7, 22, 40} {
		w.startClients(fmt.Sprintf("barrier run /barrier%d -n 2", wait), 5)
		w.start("sleep %[1]d; zooctl barrier run /barrier%[1]d -n 2 -- job %[2]s 2", wait, w.newJob("barrier"))
		w.startWorker(fmt.Sprint("queue work /queue", wait), fmt.Sprint("queue push /queue", wait), wait, 1, 5)
		w.startWorker(fmt.Sprint("pool worker /pool", wait), fmt.Sprint("pool submit /pool", wait), wait, 1, 5)
	}
	w.start("zooctl create /value; zooctl update /value -- sh -c 'job %s 20; echo new'", w.newJob("update"))
	w.start("zooctl find /conf/a -- sh -c 'job %s 20'", w.newJob("find"))
	w.startClients("cluster run", 20)

	w.waitAndCheck()
}

func TestJobsRunExactlyOnceDespiteServerFailures(t *testing.T) {
	testkind.Target(t, "test-default-flags")
	cluster, servers := clustertest.Cluster(t, 3)
	w := newWorkload(t, servers)

	w.startSingleJobs(75)
	for i := range 4 {
		w.startClients(fmt.Sprint("lock run /lock", i), 20, 20, 16+i, 2+i)
	}
	w.startClients("semaphore run /semaphore --permits 2", 20, 20, 20, 19, 18, 17, 2)
	w.startClients("elect run /election", 20, 20, 15, 5)
	w.startWorker("queue work /queue", "queue push /queue", 0, 4, 16)
	w.startWorker("pool worker /pool", "pool submit /pool", 0, 4, 16)

	const holders = 16
	testwait.Until(t, "every holder runs a job", func() bool { return w.running() >= holders })

	do := func(f func(context.Context, []string) (localcluster.Status, error), server string) {
		must.Get(f(t.Context(), []string{server}))(t)
	}
	fault := func(name string, f func()) {
		// Let the clients recover from the previous server failure before causing the next one. Otherwise they would
		// treat the two failures as one long outage.
		time.Sleep(leasetime.Budget{Timeout: leasetime.DefaultTimeout}.ReportDelay())
		n := w.running()
		t.Logf("%s: %d jobs run", name, n)
		assert.GreaterOrEqual(t, n, holders/4, "jobs running before %s", name)
		f()
	}

	fault("a stall of all servers", func() {
		do(cluster.Pause, "all")
		time.Sleep(leasetime.MaxStall)
		do(cluster.Resume, "all")
	})
	fault("a silent follower", func() {
		do(cluster.Pause, "one")
		time.Sleep(leasetime.MaxStall + 2*leasetime.FailoverTime) // long enough that a client loses its lock unless it switches servers
		do(cluster.Resume, "all")
	})
	fault("a killed leader", func() {
		do(cluster.Kill, "leader")
		do(cluster.Start, "all")
	})
	fault("a rolling restart", func() {
		for _, server := range []string{"1", "2", "3"} {
			do(cluster.Restart, server)
		}
	})

	w.waitAndCheck()
}
