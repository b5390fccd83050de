package recipes_test

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// startInNamespaces starts three Apache ZooKeeper servers in separate network namespaces. A bridge in a fourth
// namespace connects them, and disabling a bridge port isolates a server. The host's network is not affected. ok is
// false if namespaces cannot be created.
func startInNamespaces(t *testing.T) (e partitionableEnsemble, ok bool) {
	t.Helper()
	const n = 3
	name := func(i int) string {
		return fmt.Sprintf("zooctl-%d-%s-%d", os.Getpid(), strings.ToLower(t.Name()[strings.LastIndexByte(t.Name(), '/')+1:]), i)
	}
	ip := func(line string, args ...any) {
		t.Helper()
		if out, err := exec.Command("ip", strings.Fields(fmt.Sprintf(line, args...))...).CombinedOutput(); err != nil {
			t.Fatalf("ip "+line+": %v %s", append(args, err, out)...)
		}
	}

	bridge := name(0)
	if err := exec.Command("ip", "netns", "add", bridge).Run(); err != nil {
		t.Logf("no network namespaces: %v", err)
		return e, false
	}
	remove := func(ns string) { _ = exec.Command("ip", "netns", "del", ns).Run() } // the kernel frees the namespace when its last process exits
	t.Cleanup(func() { remove(bridge) })
	ip("-n %s link add bridge type bridge", bridge)
	ip("-n %s link set bridge up", bridge)

	var peers strings.Builder
	for i := 1; i <= n; i++ {
		fmt.Fprintf(&peers, "server.%d=10.0.0.%d:2888:3888\n", i, i)
	}

	for i := 1; i <= n; i++ {
		ns := name(i)
		ip("netns add %s", ns)
		t.Cleanup(func() { remove(ns) })
		ip("-n %s link add port%d type veth peer name eth0 netns %s", bridge, i, ns)
		ip("-n %s link set port%d master bridge up", bridge, i)
		ip("-n %s addr add 10.0.0.%d/24 dev eth0", ns, i)
		ip("-n %s link set eth0 up", ns)
		ip("-n %s link set lo up", ns)

		startApache(t, []string{"ip", "netns", "exec", ns}, i, "2181", peers.String())
		// Clients connect from inside the server's network namespace, so that they can reach the server even when it is
		// cut off from its peers.
		port := relayTo(t, func() (net.Conn, error) { return dialIn(ns, "127.0.0.1:2181") }, func() bool { return false })
		e.servers = append(e.servers, "127.0.0.1:"+port)
	}

	e.leader = -1
	e.isolate = func(i int) { ip("-n %s link set port%d down", bridge, i+1) }
	return e, true
}

// dialIn connects to addr from the network namespace ns. A socket stays in the namespace where it was created, so
// any goroutine can use the connection.
func dialIn(ns, addr string) (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}

	done := make(chan result)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread that changed its namespace exits with the goroutine
		f, err := os.Open("/run/netns/" + ns)
		if err == nil {
			err = unix.Setns(int(f.Fd()), unix.CLONE_NEWNET)
			_ = f.Close()
		}

		var r result
		if r.err = err; err == nil {
			r.conn, r.err = net.Dial("tcp", addr)
		}
		done <- r
	}()

	r := <-done
	return r.conn, r.err
}
