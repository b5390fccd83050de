package fleet

import (
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/dnstest"
)

// faultDuration is how long an injected failure lasts. It exceeds the session timeout, so a client that fails to
// reconnect loses its locks.
const faultDuration = 40 * time.Second

// effect is the worst consequence that the test accepts from an injected fault: none, stopped jobs or lost data.
type effect int

const (
	harmless effect = iota
	stopsJobs
	losesData
)

type fault struct {
	name    string
	nightly bool
	effect  effect
	servers string       // the clients' connection string; the default is namedServers
	prepare func(*fleet) // optional; runs before the clients start
	inject  func(*fleet)
}

var faults = []fault{
	{name: "restored-backup", effect: losesData, prepare: func(f *fleet) { f.backUp(2) }, inject: (*fleet).restore},
	{name: "empty-ensemble", effect: losesData, inject: (*fleet).restore, prepare: func(f *fleet) {
		f.backUp(1)
		f.sh("rm -r backup/*/version-2")
	}},
	{name: "silent-name-server", prepare: func(f *fleet) { f.nameServers[0].Set(dnstest.Zone{Silent: true}) }, inject: (*fleet).reconnectAndQuery},
	{name: "failing-dns", inject: func(f *fleet) {
		for _, broken := range []dnstest.Zone{{Fail: true}, {Hosts: nil}} {
			f.setZone(broken)
			f.resetConnections()
			time.Sleep(faultDuration / 2)
		}
		f.setZone(zone("10.0.0.2"))
	}},
	{name: "dead-backend", servers: balancer, prepare: (*fleet).startDNAT, inject: func(f *fleet) {
		defer f.filter("drop", f.follower())()
		f.checkCommandsSucceed()
	}},
	{name: "starting-backends", servers: balancer, inject: (*fleet).checkCommandsSucceed, prepare: func(f *fleet) {
		f.stopServers(serverHosts...)
		f.startHAProxy()
		f.startServices(services)
		time.Sleep(faultDuration / 2)
		f.startServers(serverHosts...)
	}},

	// Restore a backup from the current epoch. The restart begins a new epoch, so the servers' zxid is higher than any
	// that a client has seen, and the servers accept the clients despite the data loss.
	{name: "restored-recent-backup", nightly: true, effect: losesData, prepare: func(f *fleet) { f.backUp(0) }, inject: func(f *fleet) {
		f.stopServers(serverHosts...)
		time.Sleep(faultDuration) // let the lock holders stop before the restore, as the manual instructs
		f.restore()
	}},
	{name: "acl-mistake", nightly: true, effect: stopsJobs, inject: func(f *fleet) {
		// Host web1 has won a leader election. Make its election znodes unreadable, so that host web2 gets no watch
		// event when they are deleted. Host web2 must become the leader anyway. Meanwhile web1 gets no replies,
		// or it could notice the first ACL and delete its other znodes too early.
		reconnect := f.filter("drop", "web1")
		f.sh(`nodes=$(zooctl grep -l web1 /leader)
			for node in $nodes; do
				SECRET=operator:secret zooctl --auth digest:env:SECRET -y acl set "$node" auth::cdrwa
			done`)
		reconnect()

		f.awaitJob("leader", "web2", true)
	}},
	{name: "long-outage", nightly: true, effect: stopsJobs, inject: func(f *fleet) {
		f.stopServers(serverHosts...)
		time.Sleep(faultDuration)

		since := time.Now()
		time.Sleep(faultDuration / 2)
		if running := f.jobs(since); len(running) > 0 {
			f.t.Errorf("jobs after a session timeout without servers = %+v, want none", running)
		}

		f.startServers(serverHosts...)
	}},
	{name: "slow-dns", nightly: true, inject: (*fleet).reconnectAndQuery, prepare: func(f *fleet) {
		f.sh(`printf 'search a.test b.test c.test d.test\noptions ndots:5\n' >>resolv.conf`)
		slow := zone("10.0.0.2")
		slow.Delay = 800 * time.Millisecond
		f.setZone(slow)
	}},
	{name: "stopped-backend", nightly: true, servers: balancer, prepare: (*fleet).startDNAT, inject: func(f *fleet) {
		host := f.follower()
		f.stopServers(host)
		f.checkCommandsSucceed()
		f.startServers(host)
	}},
	// Pause a server behind the load balancer. When the server resumes, it processes the connect requests that queued
	// up during the pause. Those stale requests take sessions away from clients that have moved to other servers.
	{name: "frozen-backend", nightly: true, servers: balancer, prepare: (*fleet).startHAProxy, inject: func(f *fleet) {
		host := f.follower()
		f.signalHosts("STOP", host)
		time.Sleep(9 * time.Second) // less than syncLimit, so that the server stays in the quorum
		f.signalHosts("CONT", host)
		f.sh("zooctl health -w 2m")

		f.signalHosts("STOP", host)
		f.checkSuccessRate(588, 600) // one command in 243 reaches the frozen server with all five attempts
		f.signalHosts("CONT", host)
	}},
	{name: "rolling-restart", nightly: true, inject: func(f *fleet) {
		for _, host := range serverHosts {
			f.stopServers(host)
			time.Sleep(faultDuration / 3)
			f.startServers(host)
		}
	}},
	{name: "new-addresses", nightly: true, inject: func(f *fleet) {
		f.sh("for id in 1 2 3; do ip -n zk$id address add 10.0.0.3$id/24 dev eth0; ip -n zk$id address delete 10.0.0.2$id/24 dev eth0; done")
		f.setZone(zone("10.0.0.3"))
		time.Sleep(faultDuration)
	}},
	{name: "partitioned-server", nightly: true, inject: func(f *fleet) {
		defer f.filter("ip saddr 10.0.0.11-10.0.0.13 drop", f.follower())()
		time.Sleep(faultDuration)
	}},
	{name: "partitioned-host", nightly: true, effect: stopsJobs, inject: func(f *fleet) {
		defer f.filter("drop", "web1")()
		f.awaitTakeover()
	}},
	{name: "frozen-host", nightly: true, effect: stopsJobs, inject: func(f *fleet) {
		f.signalHosts("STOP", "web1")
		f.awaitTakeover()
		f.thawedAt = time.Now()
		f.signalHosts("CONT", "web1")
		f.awaitScript("grep 'was paused for' logs/web1.elect")
	}},
}

// backUp copies the servers' data directories, and then restarts the ensemble the given number of times to raise its
// epoch. It first creates /gates and /app, the parents of znodes that the clients will watch. If the backup lacked
// those parents, zooctl might not detect the data loss after a restore.
func (f *fleet) backUp(epochs int) {
	f.sh("zooctl create /gates; zooctl create /app; cp -r data backup")
	for range epochs {
		f.stopServers(serverHosts...)
		f.startServers(serverHosts...)
	}
}

// restore restarts the ensemble from a backup that was taken before the clients created their znodes.
func (f *fleet) restore() {
	f.stopServers(serverHosts...)
	f.sh("rm -r data; mv backup data")
	f.startServers(serverHosts...)
	for _, host := range clientHosts {
		f.awaitScript("grep 'keeps its files' logs/" + host + ".mirror || ! test -e " + host + ".config/version")
		f.sh("grep before " + host + ".config/version")
		f.awaitScript("grep 'keeps its files' logs/" + host + ".mirror-root && grep before " + host + ".chroot/version")
	}
}

func (f *fleet) awaitTakeover() {
	for _, resource := range contested {
		f.awaitJob(resource, "web2", false)
	}
}

// reconnectAndQuery makes the clients reconnect, and runs new commands that have to resolve the servers' names.
func (f *fleet) reconnectAndQuery() {
	end := time.After(faultDuration)
	f.resetConnections()
	for _, command := range []string{"get /app/config/version", "health", "admin srvr"} {
		f.sh("ip netns exec web1 zooctl -z " + namedServers + " " + command)
	}
	<-end
}

// checkCommandsSucceed checks that at least 99 of 100 commands succeed through the load balancer.
func (f *fleet) checkCommandsSucceed() { f.checkSuccessRate(99, 100) }

// checkSuccessRate runs "zooctl get" total times through the load balancer. At least want runs must succeed.
func (f *fleet) checkSuccessRate(want, total int) {
	end := time.After(faultDuration)
	out := f.sh(fmt.Sprintf(`seq %d | xargs -P %d -I N ip netns exec web1 zooctl -z %s get /app/config/version || true`, total, total/25, balancer))
	got := strings.Count(out, "before")
	f.t.Logf("%d of %d commands succeeded", got, total)
	if got < want {
		f.t.Errorf("%d of %d commands succeeded, want at least %d:\n%s", got, total, want, out)
	}
	<-end
}
