package fleet

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/dnstest"
)

// The simulated hosts are network namespaces on one bridge. Admin commands, DNS servers and the load balancer run in
// the test's own namespace. ZooKeeper server N uses 10.0.0.1N for quorum and admin traffic, and 10.0.0.2N for
// clients.
const (
	operatorServers = "10.0.0.11,10.0.0.12,10.0.0.13"
	namedServers    = "zk1.test:2181,zk2.test:2181,zk3.test:2181"
	balancer        = "10.0.0.100:2181"

	// recoveryTimeout is how long the test waits for any one condition. Clients can need two session timeouts to recover
	// from a failure.
	recoveryTimeout = 150 * time.Second
)

var (
	serverHosts = []string{"zk1", "zk2", "zk3"}
	clientHosts = []string{"web1", "web2"}
)

const createHosts = `
mount -t tmpfs tmpfs /run
printf 'nameserver 10.0.0.53\nnameserver 10.0.0.54\n' >resolv.conf
target=$(readlink -m /etc/resolv.conf) # it may be a link into /run
[ -e "$target" ] || install -D /dev/null "$target"
mount --bind resolv.conf "$target"
echo "127.0.0.1 localhost $HOSTNAME" >hosts
mount --bind hosts /etc/hosts
ip link set lo up
ip link add name bridge0 address 02:00:00:00:00:01 up type bridge
for n in 1 53 54 100; do ip address add 10.0.0.$n/24 dev bridge0; done
host() {
  ip netns add $1
  ip link add name $1 master bridge0 up type veth peer name eth0 netns $1
  ip -n $1 link set lo up
  ip -n $1 link set eth0 up
  for n in ${@:2}; do ip -n $1 address add 10.0.0.$n/24 dev eth0; done
}
for id in 1 2 3; do
  host zk$id 1$id 2$id
  echo "10.0.0.1$id peer$id" >>hosts
  mkdir -p data/zk$id
  echo $id >data/zk$id/myid
  printf '%s\n' dataDir=./data/zk$id clientPort=2181 tickTime=2000 initLimit=10 syncLimit=5 forceSync=no \
    maxClientCnxns=0 admin.enableServer=false server.{1=10.0.0.11,2=10.0.0.12,3=10.0.0.13}:2888:3888 >zk$id.cfg
  # By default, a follower gives a newly elected leader 0.4 s to listen. If a busy leader misses that, the ensemble is
  # down for initLimit, and no lease survives.
  echo leaderConnectDelayDuringRetryMs=1000 >>zk$id.cfg
done
host web1 41
host web2 42
mkfifo idle.fifo
mkdir source logs
touch jobs.log done.log source/version`

// fleet is a simulated network of ZooKeeper servers and client hosts. Its files are in the current directory.
type fleet struct {
	t           *testing.T
	repository  string
	nameServers [2]*dnstest.Server
	servers     map[string]*process
	services    []*process
	waiters     []*process
	thawedAt    time.Time // when the first client host resumed after it was frozen
}

func newFleet(t *testing.T) *fleet {
	repository, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatalf("find the repository: %v", err)
	}
	f := &fleet{t: t, repository: repository, servers: make(map[string]*process)}
	t.Chdir(os.Getenv("HOME"))
	f.sh(createHosts)
	f.nameServers[0] = dnstest.Listen(t, "10.0.0.53:53", zone("10.0.0.2"))
	f.nameServers[1] = dnstest.Listen(t, "10.0.0.54:53", zone("10.0.0.2"))
	return f
}

// zone returns DNS records for the three ZooKeeper servers. With the prefix "10.0.0.2", zk1.test resolves to 10.0.0.21,
// zk2.test to 10.0.0.22, and so on.
func zone(prefix string) dnstest.Zone {
	return dnstest.Zone{Hosts: map[string][]string{"zk1.test": {prefix + "1"}, "zk2.test": {prefix + "2"}, "zk3.test": {prefix + "3"}}}
}

func (f *fleet) setZone(z dnstest.Zone) {
	for _, s := range f.nameServers {
		s.Set(z)
	}
}

// try runs a bash script outside the simulated hosts and returns its output. The script reaches the servers by IP
// address, so DNS faults do not affect it.
func try(script string) (string, error) {
	c := exec.Command("bash", "-ec", script)
	c.Env = append(os.Environ(), "ZOOCTL_SERVERS="+operatorServers)
	out, err := c.CombinedOutput()
	return string(out), err
}

func (f *fleet) sh(script string) string {
	f.t.Helper()
	out, err := try(script)
	if err != nil {
		f.t.Fatalf("%s: %v, want success\n%s", script, err, out)
	}
	return out
}

// await polls the given condition until it is true. It fails the test immediately if one of the long-running background
// commands has exited.
func (f *fleet) await(what string, holds func() bool) {
	f.t.Helper()
	for deadline := time.Now().Add(recoveryTimeout); !holds(); time.Sleep(500 * time.Millisecond) {
		f.checkServicesRun()
		if time.Now().After(deadline) {
			f.t.Fatalf("waited %v for this condition: %s", recoveryTimeout, what)
		}
	}
}

func (f *fleet) awaitScript(script string) {
	f.t.Helper()
	f.await(script, func() bool {
		_, err := try(script)
		return err == nil
	})
}

// startServers starts a ZooKeeper server on each host and waits until the ensemble is healthy. The servers run at a
// high CPU priority, so that the clients on the same machine cannot starve them.
func (f *fleet) startServers(hosts ...string) {
	for _, host := range hosts {
		f.servers[host] = f.start(host, "server", fmt.Sprintf(
			"exec nice -n -10 java -Xmx128m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData -cp '%s/.cache/zookeeper-3.9/*' org.apache.zookeeper.server.quorum.QuorumPeerMain ./%s.cfg",
			f.repository, host))
	}
	f.sh("zooctl health -w 2m")
}

func (f *fleet) stopServers(hosts ...string) {
	f.signalHosts("KILL", hosts...)
	for _, host := range hosts {
		<-f.servers[host].exited
	}
}

// signalHosts sends a signal to every process on the given simulated hosts. It ignores errors from "kill", because a
// process may exit between being listed and being signaled.
func (f *fleet) signalHosts(signal string, hosts ...string) {
	for _, host := range hosts {
		f.sh("kill -" + signal + " $(ip netns pids " + host + ") || true")
	}
}

// follower returns a server that is not the ensemble's leader.
func (f *fleet) follower() string {
	if strings.Contains(f.sh("zooctl -z 10.0.0.11 admin srvr"), "leader") {
		return "zk2"
	}
	return "zk1"
}

// filter applies an nftables rule to the packets that the hosts receive, until the returned function is called.
func (f *fleet) filter(rule string, hosts ...string) (remove func()) {
	f.nft("table ip fault { chain input { type filter hook input priority 0; "+rule+"; }; }", hosts...)
	return func() { f.nft("delete table ip fault", hosts...) }
}

func (f *fleet) nft(command string, hosts ...string) {
	for _, host := range hosts {
		f.sh(fmt.Sprintf("ip netns exec %s nft '%s'", host, command))
	}
}

// resetConnections forces all clients to reconnect by answering their packets with TCP resets for three seconds. Every
// client is affected, because zooctl sends a packet every two seconds.
func (f *fleet) resetConnections() {
	defer f.filter("ip saddr 10.0.0.41-10.0.0.42 tcp dport 2181 reject with tcp reset", serverHosts...)()
	time.Sleep(3 * time.Second)
}

// startHAProxy starts HAProxy in front of the three ZooKeeper servers. Health checks are off, so HAProxy forwards
// connections even to servers that are down.
func (f *fleet) startHAProxy() {
	f.sh(`printf '%s\n' global 'maxconn 400' 'listen zookeeper' 'mode tcp' 'bind ` + balancer + `' 'balance roundrobin' \
		'timeout connect 5s' 'timeout client 1m' 'timeout server 1m' 'server '{'a 10.0.0.21','b 10.0.0.22','c 10.0.0.23'}:2181 >haproxy.cfg
		haproxy -D -f haproxy.cfg`)
}

// startDNAT sends each connection to a random server, as a Kubernetes Service does.
func (f *fleet) startDNAT() {
	f.nft(`table ip service { chain output { type nat hook output priority -100;
		ip daddr 10.0.0.100 dnat to numgen random mod 3 map { 0: 10.0.0.21, 1: 10.0.0.22, 2: 10.0.0.23 }; }; }`, clientHosts...)
}
