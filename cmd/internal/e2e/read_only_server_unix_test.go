//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// The server is the only one of three that runs, so it has no quorum.
func TestReadOnlyApacheIsNamedAndServesReadOnlyCommands(t *testing.T) {
	onApache39(t)
	t.Parallel()
	dir := t.TempDir()
	var ports []any
	var reserved []net.Listener
	for range 7 {
		l := wiretest.Listen(t)
		_, port, _ := net.SplitHostPort(l.Addr().String())
		ports, reserved = append(ports, port), append(reserved, l)
	}
	cmdtest.WriteFile(t, dir+"/myid", "1")
	cmdtest.WriteFile(t, dir+"/zoo.cfg", "dataDir="+dir+fmt.Sprintf(`
clientPortAddress=127.0.0.1
clientPort=%s
localSessionsEnabled=true
tickTime=500
initLimit=10
syncLimit=5
admin.enableServer=false
server.1=127.0.0.1:%s:%s
server.2=127.0.0.1:%s:%s
server.3=127.0.0.1:%s:%s
`, ports...))
	server := fmt.Sprint("127.0.0.1:", ports[0])
	for _, l := range reserved {
		l.Close()
	}
	startApache(t, dir+"/zoo.cfg", server, "-Dreadonlymode.enabled=true")
	if got := cmdtest.Run(t, 69, server, "ls", "/"); !strings.Contains(got, "read-only") {
		t.Error(got)
	}
	if got := cmdtest.Run(t, 0, server, "--read-only", "--connect-timeout", "60s", "--quiet", "ls", "/"); !strings.HasSuffix(got, "zookeeper\n") {
		t.Error(got)
	}
}
