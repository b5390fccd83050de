//go:build linux || darwin

package admin_test

import (
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
)

func TestAdminSendsOnlyRefusedWordsToTheAdminServer(t *testing.T) {
	t.Parallel()
	admin := testport.Listen(t)
	address := testzk.Embedded(t, 1, func(c *server.Config) {
		allowOnlySrvr(c)
		c.Admin = admin
	})
	flag := fmt.Sprint(" --admin-port ", admin.Addr().(*net.TCPAddr).Port)

	hint := expectExit(t, exit.Unavailable, address, "admin mntr")
	assert.Regexp(t, `--admin-port 8080 .*admin\.enableServer=true`, hint, "hint for a refused word")

	assert.Contains(t, expectExit(t, 0, address, "admin mntr"+flag), `"znode_count"`, "answer to a refused word")
	assert.Contains(t, expectExit(t, 0, address, "admin srvr"+flag), "Zookeeper version: ", "answer to an allowed word")
	expectExit(t, exit.NotAuthorized, address, "admin srst --read-only"+flag)
}

// ZooKeeper 3.10 starts no AdminServer by default.
func TestClosedAdminPortIsExplained(t *testing.T) {
	t.Parallel()
	address := testzk.Embedded(t, 1, allowOnlySrvr)
	port := cmdtest.FreePorts(t, 1)[0]

	for command, code := range map[string]int{
		"admin monitor": exit.Unavailable,
		"admin mntr":    exit.Unavailable,
		"health":        0,
		"doctor":        0,
		"sessions":      0,
	} {
		out := expectExit(t, code, address, fmt.Sprint(command, " --admin-port ", port))
		assert.Regexp(t, fmt.Sprintf(`connection refused on admin port %d .*admin\.enableServer=true`, port), out, "output of %s", command)
		assert.NotRegexp(t, "cluster up|--admin-port 8080", out, "output of %s", command)
	}

	assert.Regexp(t, `add --admin-port 8080 .*admin\.enableServer=true`, expectExit(t, 0, address, "sessions"), "output of sessions")
}
