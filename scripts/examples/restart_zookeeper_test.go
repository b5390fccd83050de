//go:build unix

package examples_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// If a server does not come back up, the script must fail without restarting the remaining servers.
func TestRestartScriptRestartsLeaderLast(t *testing.T) {
	testkind.Timed(t) // on a busy machine, a delay can trigger an election or exceed the script's WAIT timeout
	testkind.SkipIfShort(t)
	ws := newWorkspace(t)
	ws.env = append(ws.env, "XDG_STATE_HOME="+t.TempDir())
	ws.script("kill-server", `zooctl cluster status | awk -v s="$server" 'index($0, s) { print $1 }' > id
zooctl health | awk -v s="$server" '$1 == s { print $2 }' >> roles
zooctl cluster kill "$(cat id)"`)
	ws.script("rollout", `set -e
"$1" './kill-server && zooctl cluster start "$(cat id)"'
if WAIT=3s "$1" ./kill-server; then exit 1; fi`)

	must.Get(ws.run("zooctl", "cluster", "run", "-n", "3", "--", "./rollout", ws.command("restart-zookeeper.sh").Path))(t)
	assert.Equal(t, []string{"follower", "follower", "leader", "follower"}, strings.Fields(ws.read("roles")), "roles of the restarted servers")
}

func TestRestartScriptPrintsUsageWithoutArguments(t *testing.T) {
	out, err := newWorkspace(t).command("restart-zookeeper.sh").CombinedOutput()
	assert.Error(t, err, "restart-zookeeper.sh without arguments")
	assert.Regexp(t, "^usage: ", string(out), "output of restart-zookeeper.sh")
}

func TestRestartScriptAddsOnlyOneServerAtATime(t *testing.T) {
	ws := newWorkspaceOn(t, func(*testing.T, string) string { return "" })
	ws.env = append(ws.env, "NEW=127.0.0.1:1,127.0.0.1:2")

	_, code := ws.exitCode("restart-zookeeper.sh", "true")
	assert.Equal(t, 64, code, "exit code with two new servers")
}
