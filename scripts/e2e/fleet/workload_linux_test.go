package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/await"
)

// services lists the shell commands that run on every client host for the whole test. Some rerun zooctl in a loop, as
// cron or a service manager would.
var services = map[string]string{
	"elect":       `zooctl elect run /leader --id $HOST --rejoin -- job leader`,
	"lock":        `while :; do zooctl lock run /lock -- job lock || sleep 1; done`,
	"semaphore":   `while :; do zooctl semaphore run /permit --permits 1 -- job permit || sleep 1; done`,
	"shard":       `zooctl pool shard /shards A B --name $HOST -- job shard`,
	"member":      `zooctl group join /members $HOST`,
	"queue":       `zooctl queue work /queue -- sh -ec 'sleep 0.2; echo "$(cat) $HOST" >>done.log'`,
	"pool":        `zooctl pool worker /pool --tags $HOST -- sh -ec 'echo "$(cat) $HOST" >>done.log'`,
	"mirror":      `zooctl mirror /app/config $HOST.config`,
	"mirror-root": `zooctl -z $ZOOCTL_SERVERS/app/config mirror / $HOST.chroot`,
	"watch":       `zooctl watch /app/config/version --values -- cat`,
	"apply":       `zooctl apply source /applied-$HOST --watch --yes`,
}

// observers are long-running watch commands that can start only while a ZooKeeper server is reachable.
var observers = map[string]string{
	"group-watch": `zooctl group watch /members`,
	"elect-watch": `zooctl elect watch /observed`,
	"status":      `zooctl status -f /observed`,
}

// waiters lists zooctl commands that block, each with a shell script that unblocks it.
var waiters = map[string]struct {
	command, release string
	needsData        bool // the command must fail if the ensemble has lost its znodes
}{
	"barrier-wait":  {"barrier wait /gates/a", "zooctl barrier clear /gates/a", true},
	"wait-gone":     {"wait /gates/b --gone", "zooctl barrier clear /gates/b", true},
	"pool-wait":     {"pool wait /batch", "zooctl pool worker /batch --until-empty -- true", true},
	"latch-wait":    {"latch wait /latch", "zooctl latch hit /latch", true},
	"wait":          {"wait /flag", "zooctl create /flag", false},
	"group-wait":    {"group wait /late -n 1", "zooctl create -p /late/member", false},
	"queue-pop":     {"queue pop /mailbox -w 1h", "zooctl queue push /mailbox item", false},
	"barrier-enter": {"barrier enter /meeting -n 2", "zooctl barrier enter /meeting -n 2 -w 2m", false},
	"barrier-run":   {"barrier run /round -n 2 -- true", "zooctl barrier run /round -n 2 -w 2m -- true", false},
}

// contested lists the resources for which the client hosts compete.
var contested = []string{"leader", "lock", "permit"}

func (f *fleet) startServices(commands map[string]string) {
	for _, host := range clientHosts {
		for name, script := range commands {
			f.services = append(f.services, f.start(host, name, script))
		}
	}
}

// startWorkload starts the long-running zooctl commands on the client hosts, skipping any that are running. It waits
// until the commands respond to test data, such as a new queue item.
func (f *fleet) startWorkload() {
	f.sh(`zooctl create -p /app/config/version first; zooctl create /observed; zooctl queue push /queue first
		zooctl barrier set /gates/a; zooctl barrier set /gates/b; zooctl latch create /latch 1; zooctl pool submit /batch task`)

	if f.services == nil {
		f.startServices(services)
	}
	f.startServices(observers)
	f.start("web1", "kazoo", fmt.Sprintf("'%[1]s/.cache/venv/bin/python' '%[1]s/scripts/e2e/fleet/testdata/holder.py'", f.repository))
	for name, w := range waiters {
		f.waiters = append(f.waiters, f.start("web1", name, "zooctl "+w.command))
	}

	f.awaitScript("grep HOLDING web1.kazoo.out")
	f.checkServicesWork("before")
}

// job describes one run of the script testdata/job, which logs to jobs.log while it holds a lock or a similar resource.
type job struct {
	resource, host string
	pid            int
	first, last    float64 // Unix time
}

func unixTime(t time.Time) float64 { return float64(t.UnixMicro()) / 1e6 }

// jobs returns the runs of the script testdata/job that wrote to jobs.log after the given time.
func (f *fleet) jobs(since time.Time) []job {
	byPID := make(map[int]job)
	for line := range strings.Lines(f.sh("cat jobs.log")) {
		var j job
		if _, err := fmt.Sscan(line, &j.resource, &j.host, &j.pid, &j.last); err != nil || !strings.HasSuffix(line, "\n") {
			continue // the line is still being written
		}

		j.first = j.last
		if earlier, ok := byPID[j.pid]; ok {
			j.first = earlier.first
		}
		// Host web1 loses its locks while the test pauses it. When the host resumes, its jobs may run briefly before
		// zooctl kills them, so ignore their log entries from the first two seconds.
		if thaw := unixTime(f.thawedAt); j.host != "web1" || j.last < thaw || j.last > thaw+2 {
			byPID[j.pid] = j
		}
	}

	return slices.DeleteFunc(slices.Collect(maps.Values(byPID)), func(j job) bool { return j.last < unixTime(since) })
}

// awaitJob waits until host holds the named resource, such as "lock", and runs the script testdata/job. If handOver is
// true and another host holds the resource, awaitJob frees the resource by crashing that host's script.
func (f *fleet) awaitJob(resource, host string, handOver bool) (found job) {
	f.t.Helper()
	since := time.Now()
	f.await(host+" runs the job for "+resource, func() bool {
		for _, j := range f.jobs(since) {
			switch {
			case !strings.HasPrefix(j.resource, resource):
			case j.host == host:
				found = j
			case handOver:
				f.sh(fmt.Sprint("touch crash-", j.pid))
			}
		}
		return found.pid != 0
	})
	return found
}

// checkServicesWork checks that the long-running zooctl commands respond to new data. For example, it pushes a queue
// item that contains tag, and waits for a worker to process the item. On return, host web1 is the elected leader and
// holds the test's lock and semaphore permit.
func (f *fleet) checkServicesWork(tag string) {
	f.awaitScript(`test "$(zooctl lock ls /leader | wc -l)" = 2 && zooctl exists /members/web1 && zooctl exists /members/web2`)
	f.sh(strings.ReplaceAll(`zooctl exists /app/config/version || zooctl create -p /app/config/version
		zooctl set /app/config/version TAG; zooctl create /members/TAG; printf TAG >source/version
		zooctl elect run /observed --id TAG -- sh -c 'until [ -e TAG.seen ]; do sleep 1; done' >/dev/null 2>&1 &`, "TAG", tag))

	for _, host := range slices.Backward(clientHosts) {
		fill := strings.NewReplacer("TAG", tag, "HOST", host).Replace
		f.awaitScript(fill("grep 'item-TAG HOST' done.log || { zooctl queue push /queue item-TAG; zooctl queue push /queue item-TAG; false; }"))
		f.sh(fill("zooctl pool submit /pool task-TAG --tags HOST"))
		f.awaitScript(fill("grep 'task-TAG HOST' done.log"))
		f.awaitScript(fill("zooctl get /applied-HOST/version | grep TAG"))
		for _, file := range []string{"config/version", "chroot/version", "watch.out", "group-watch.out", "elect-watch.out", "status.out"} {
			f.awaitScript(fill("grep TAG HOST." + file))
		}

		f.awaitJob("shard", host, false)
		for _, resource := range contested {
			f.awaitJob(resource, host, true)
		}
	}

	f.sh("touch " + tag + ".seen")
	f.checkServicesRun()
}

// produce submits work to 'zooctl queue' or 'zooctl pool' every second until stop is called. stop returns the names of
// the work items that were accepted.
func (f *fleet) produce() (stop func() []string) {
	ctx, cancel := context.WithCancel(f.t.Context())
	result := make(chan []string, 1)
	go func() {
		var acknowledged []string
		for n := 0; await.Sleep(ctx, time.Second); n++ {
			item := fmt.Sprint("work-", n)
			if _, err := try([]string{"zooctl queue push /queue ", "zooctl pool submit /pool "}[n%2] + item); err == nil {
				acknowledged = append(acknowledged, item)
			}
		}
		result <- acknowledged
	}()

	return func() []string {
		cancel()
		return <-result
	}
}

func (f *fleet) checkExclusion(dataLost bool) {
	all := f.jobs(time.Time{})
	for i, a := range all {
		for _, b := range all[:i] {
			// Znodes record which worker owns each shard. If the ensemble loses those znodes, two workers may run jobs
			// for the same shard at once, so the test accepts that overlap.
			excused := dataLost && strings.HasPrefix(a.resource, "shard")
			if a.resource == b.resource && a.first < b.last && b.first < a.last && !excused {
				f.t.Errorf("jobs %+v and %+v overlap, want one at a time", a, b)
			}
		}
	}
}

// checkWaiters checks that each blocking command succeeds after the test unblocks it, and not earlier. If the
// ensemble has lost data, the command may fail instead.
func (f *fleet) checkWaiters(dataLost bool) {
	for _, p := range f.waiters {
		w, want := waiters[p.name], []int{0}
		switch {
		case dataLost && (w.needsData || p.hasExited()):
			want = []int{66, 79}
		case p.hasExited():
			f.t.Errorf("%s: %v, want it to wait for its release", p, p.cmd.ProcessState)
			continue
		case dataLost:
			want = []int{0, 79}
			fallthrough
		default:
			f.start("web2", "release", "ZOOCTL_SERVERS="+operatorServers+" "+w.release)
		}

		f.await(p.String()+" exits", p.hasExited)
		if got := p.cmd.ProcessState.ExitCode(); !slices.Contains(want, got) {
			f.t.Errorf("%s exited with %d, want one of %v", p, got, want)
		}
	}
}
