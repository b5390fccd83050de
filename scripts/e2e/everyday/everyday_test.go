//go:build unix

package everyday

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// line starts clients that take turns, one for each length of a job in seconds.
func (d *day) line(command string, lengths ...int) {
	for _, seconds := range lengths {
		d.start("zooctl %s -- job %s %d", command, d.job(strings.Fields(command)[0]), seconds)
	}
}

// worker starts a worker, and gives it items after a wait.
func (d *day) worker(work, push string, wait, items, seconds int) {
	var jobs []string
	for range items {
		jobs = append(jobs, d.job(strings.Fields(work)[0]))
	}
	all := strings.Join(jobs, " ")
	d.start(`service '%s' zooctl %s -- sh -c 'job "$ZOOCTL_ITEM" %d'`, all, work, seconds)
	d.start(`sleep %d; printf '%%s\n' %s | zooctl %s --lines`, wait, all, push)
}

// holders starts the commands that run one job each without a wait.
func (d *day) holders(seconds int) {
	d.run("zooctl create /conf; zooctl create /conf/a 1")
	d.line("group join /group", seconds)
	d.line("barrier run /together -n 3", seconds, seconds, 2)
	d.start(`lock=$(zooctl lock hold /held --pid $$); eval "$lock"; job %s %d; zooctl lock check`, d.job("hold"), seconds)
	d.start(`service %[1]s zooctl pool shard /shard key -- sh -c 'job %[1]s %[2]d; exec sleep 999'`, d.job("shard"), seconds)
	d.start(`service %[1]s zooctl watch /conf/a --initial -- job %[1]s %[2]d`, d.job("watch"), seconds)
	d.start(`service %[1]s zooctl mirror /conf copy -- job %[1]s %[2]d`, d.job("mirror"), seconds)
}

func TestJobsFinishOnHealthyServers(t *testing.T) {
	testkind.Target(t, "everyday")
	_, servers := clustertest.Cluster(t, 3)
	d := newDay(t, servers)
	d.holders(20)
	d.line("lock run /lock", 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 20)
	d.line("semaphore run /semaphore --permits 2", 2, 3, 5, 7, 11, 13, 17)
	d.line("elect run /election", 5, 7, 9, 20)
	for _, wait := range []int{7, 22, 40} {
		d.line(fmt.Sprintf("barrier run /barrier%d -n 2", wait), 5)
		d.start("sleep %[1]d; zooctl barrier run /barrier%[1]d -n 2 -- job %[2]s 2", wait, d.job("barrier"))
		d.worker(fmt.Sprint("queue work /queue", wait), fmt.Sprint("queue push /queue", wait), wait, 1, 5)
		d.worker(fmt.Sprint("pool worker /pool", wait), fmt.Sprint("pool submit /pool", wait), wait, 1, 5)
	}
	d.start("zooctl create /value; zooctl update /value -- sh -c 'job %s 20; echo new'", d.job("update"))
	d.start("zooctl find /conf/a -- sh -c 'job %s 20'", d.job("find"))
	d.line("cluster run", 20)
	d.end()
}

func TestJobsFinishWhileServersFail(t *testing.T) {
	testkind.Target(t, "everyday")
	cluster, servers := clustertest.Cluster(t, 3)
	d := newDay(t, servers)
	d.holders(75)
	for i := range 4 {
		d.line(fmt.Sprint("lock run /lock", i), 20, 20, 16+i, 2+i)
	}
	d.line("semaphore run /semaphore --permits 2", 20, 20, 20, 19, 18, 17, 2)
	d.line("elect run /election", 20, 20, 15, 5)
	d.worker("queue work /queue", "queue push /queue", 0, 4, 16)
	d.worker("pool worker /pool", "pool submit /pool", 0, 4, 16)
	const holders = 16
	clustertest.Until(t, "every holder runs a job", func() bool { return d.running() >= holders })

	do := func(f func(context.Context, []string) (localcluster.Status, error), server string) {
		if _, err := f(t.Context(), []string{server}); err != nil {
			t.Fatal(err)
		}
	}
	fault := func(name string, f func()) {
		// Faults less than a report apart add up to one outage.
		time.Sleep(leasetime.Budget{Timeout: leasetime.DefaultTimeout}.ReportDelay())
		n := d.running()
		t.Logf("%s: %d jobs run", name, n)
		if n < holders/4 {
			t.Errorf("%s meets too few jobs", name)
		}
		f()
	}
	fault("a stall of all servers", func() {
		do(cluster.Pause, "all")
		time.Sleep(leasetime.MaxStall)
		do(cluster.Resume, "all")
	})
	fault("a silent follower", func() {
		do(cluster.Pause, "one")
		time.Sleep(leasetime.MaxStall + 2*leasetime.FailoverTime) // too long for a holder that stays with it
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
	d.end()
}
