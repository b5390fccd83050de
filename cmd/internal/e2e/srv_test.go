package e2e_test

import (
	"crypto/rand"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/proxy"
	injected "github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/testutil/dnstest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// The commands in this file run in the test's process, because only that process uses the test's name server.

// expectLine runs a command line, checks its exit code, and returns its output.
func expectLine(t *testing.T, env map[string]string, want int, words ...string) string {
	t.Helper()
	status, output := cmdtest.RunInProcess(t, env, words...)
	assert.Equal(t, want, status, "exit code of %q, which printed:\n%s", words, output)
	return output
}

// changeRecords replaces the records with one for addr, and waits until the process has the new answer.
func changeRecords(t *testing.T, records *dnstest.Records, addr string) {
	t.Helper()
	records.Set(addr)
	testwait.Until(t, "the process has the new records", func() bool {
		servers, _ := dns.PollServers(t.Context(), []string{records.Address})
		return slices.Equal(servers, []string{records.Server(addr)})
	})
}

func TestCommandsAcceptSRVAddress(t *testing.T) {
	server := clustertest.Start(t, 1)
	records := dnstest.InstallRecords(t, server)
	env := cmdtest.InProcessEnv(t.TempDir())
	root := "/" + rand.Text()
	address, host := records.Address, records.Server(server)
	expectLine(t, env, 0, "-z", address, "create", "-p", root+"/a", "hello")
	testzk.Dial(t, server) // gives the sessions command something to list

	for _, c := range []struct {
		words []string
		want  string
	}{
		{[]string{"-z", address + root, "get", "/a"}, "hello"},
		{[]string{"-z", server, "shell", "-c", "use " + address + root + "; get /a"}, "hello"},
		{[]string{"zkcli", "-server", address + root, "get", "/a"}, "hello"},
		{[]string{"-z", server, "cp", address + root + "/a", root + "/b"}, ""},
		{[]string{"-z", server, "get", root + "/b"}, "hello"},
		{[]string{"-z", address, "admin", "srvr"}, "Mode: "},
		{[]string{"-z", address, "health", "-o", "json"}, host},
		{[]string{"-z", address, "sessions", "-o", "json"}, host},
	} {
		assert.Contains(t, expectLine(t, env, 0, c.words...), c.want, "output of %q", c.words)
	}

	// Only locations can name servers, so follow the hint.
	output := expectLine(t, env, exit.Usage, "-z", server, "rm", address+root+"/b")
	_, hint, found := strings.Cut(output, "write -z ")
	require.True(t, found, "rm printed no hint: %s", output)
	expectLine(t, env, 0, append([]string{"rm", "-z"}, strings.Fields(hint)[:2]...)...)
}

func TestCommandsUseEverySRVRecord(t *testing.T) {
	server := clustertest.Start(t, 1)
	down := fmt.Sprint("127.0.0.1:", must.Get(testport.Reserve())(t))
	records := dnstest.InstallRecords(t, down, server)
	env := cmdtest.InProcessEnv(t.TempDir())
	env["ZOOCTL_SERVERS"] = records.Address
	expectLine(t, env, 0, "ls", "/")

	for _, line := range []string{"admin srvr", "health"} {
		_, output := cmdtest.RunInProcess(t, env, strings.Fields(line)...)
		assert.Contains(t, output, records.Server(server), "output of %q", line)
		assert.Contains(t, output, records.Server(down), "output of %q", line)
	}
}

func TestProxyListensOnOneAddressForEachSRVRecord(t *testing.T) {
	server := clustertest.Start(t, 1)
	records := dnstest.InstallRecords(t, server, wiretest.NewProxy(t, server).Addr)
	env := cmdtest.InProcessEnv(t.TempDir())
	env["ZOOCTL_SERVERS"] = records.Address

	// A port that is in use makes the proxy exit after it has accepted the list.
	busy := wiretest.NewProxy(t, server).Addr
	_, output := cmdtest.RunInProcess(t, env, "proxy", "--listen", "0,"+busy)
	assert.Contains(t, output, busy+": the port is in use", "output with two addresses")

	output = expectLine(t, env, exit.Usage, "proxy", "--listen", "0,0,0")
	assert.Contains(t, output, "3 addresses for 2 servers", "output with three addresses")
}

func TestCommandsReportMissingSRVRecords(t *testing.T) {
	records := dnstest.InstallRecords(t)
	env := cmdtest.InProcessEnv(t.TempDir())
	delete(env, "ZOOCTL_CONNECT_TIMEOUT") // it would make the commands wait for the records
	env["ZOOCTL_SERVERS"] = records.Address

	for line, want := range map[string]int{"ls /": 69, "admin srvr": 69, "doctor": 69, "sessions": 69, "health": 1} {
		output := expectLine(t, env, want, strings.Fields(line)...)
		assert.Contains(t, output, "no SRV records found", "output of %q", line)
	}
}

func TestSeedAcceptsSRVAddressWithoutPath(t *testing.T) {
	records := dnstest.InstallRecords(t)
	env := cmdtest.InProcessEnv(t.TempDir())
	delete(env, "ZOOCTL_CONNECT_TIMEOUT") // it would make the command wait for the records

	// The failed lookup shows that the argument is read as servers, and no cluster has to start.
	output := expectLine(t, env, exit.Unavailable, "cluster", "up", "copy", "--seed", records.Address)
	assert.Contains(t, output, "no SRV records found", "output of cluster up")
}

func TestSRVNameIdentifiesTheEnsembleAfterItsRecordsChange(t *testing.T) {
	server := clustertest.Start(t, 1)
	old := wiretest.NewProxy(t, server)
	records := dnstest.InstallRecords(t, old.Addr)
	env := cmdtest.InProcessEnv(t.TempDir())
	root := "/" + rand.Text()
	mirror := filepath.Join(t.TempDir(), "mirror")

	expectLine(t, env, 0, "-z", server, "create", "-p", root+"/a", "old")
	expectLine(t, env, 0, "-z", server, "create", root+"/a/b")
	expectLine(t, env, 0, "context", "add", "prod", "-z", records.Address+root)
	env["ZOOCTL_CONTEXT"] = "prod"
	expectLine(t, env, 0, "mirror", "/a", mirror, "--once")
	expectLine(t, env, 0, "rm", "-r", "/a")

	changeRecords(t, records, server)
	old.Close()

	assert.Contains(t, expectLine(t, env, 0, "context", "ls"), records.Address+root, "context ls")
	expectLine(t, env, 0, "undo", "--yes")
	assert.Contains(t, expectLine(t, env, 0, "get", "/a"), "old", "value after undo")
	assert.Empty(t, expectLine(t, env, 0, "mirror", "/a", mirror, "--once", "--quiet"), "warnings of mirror")
}

func TestMonitorAndProxyFollowSRVRecords(t *testing.T) {
	server := clustertest.Start(t, 1)
	old := wiretest.NewProxy(t, server)
	records := dnstest.InstallRecords(t, old.Addr)
	servers := []string{records.Address}

	m := health.NewMonitor(health.Config{Ensemble: ops.Config{Servers: servers, ConnectTimeout: testwait.Timeout}})
	defer m.Close()
	require.Equal(t, records.Server(old.Addr), m.Sample(t.Context(), health.Detail{}).Servers[0].Address, "first sample")

	cfg := proxy.Config{Servers: servers, Faults: injected.NewInjector(nil, 0), Observe: func(traffic.Event) {}, Problem: func(string) {}}
	require.NoError(t, cfg.AwaitServer(t.Context(), testwait.Timeout), "AwaitServer")
	listeners := must.Get(proxy.Listen([]string{"127.0.0.1:0"}, cfg.Servers))(t)
	defer proxy.Start(listeners, cfg).Close(0)

	changeRecords(t, records, server)
	old.Close()

	var sampled []string
	for _, x := range m.Sample(t.Context(), health.Detail{}).Servers {
		sampled = append(sampled, fmt.Sprint(x.Address, " ", x.Err))
	}
	assert.Equal(t, []string{records.Server(server) + " <nil>"}, sampled, "second sample")

	c := testzk.Dial(t, listeners.Addresses()[0])
	assert.NoError(t, c.Sync(t.Context(), "/"), "Sync through the proxy")
}
