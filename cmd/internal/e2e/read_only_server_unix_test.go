//go:build linux || darwin

package e2e_test

import (
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
)

// Only one of the three configured servers is started, so it has no quorum and enters read-only mode.
func TestConnectingToReadOnlyServerFailsWithoutReadOnlyFlag(t *testing.T) {
	testkind.ApacheJars(t, "it starts a read-only Apache server")
	t.Parallel()

	dir := t.TempDir()
	var ports []any
	var reserved []net.Listener
	for range 7 {
		l := testport.Listen(t)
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

	ls := cmdtest.StartWithDefaultConnectTimeout(t, server, "ls", "/")
	ls.ExpectExit(69)
	assert.Contains(t, ls.OutputSoFar(), "read-only", "error from ls without --read-only")

	assert.Regexp(t, "zookeeper\n$", cmdtest.Run(t, 0, server, "--read-only", "--quiet", "ls", "/"), "output of ls --read-only")
}
