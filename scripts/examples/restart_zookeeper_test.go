//go:build unix

package examples_test

import (
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestZooKeeperRestartsWithTheLeaderLastAndStopsAtAFailure(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	p := newPlace(t)
	p.env = append(p.env, "XDG_STATE_HOME="+t.TempDir())
	p.script("kill-server", `zooctl cluster status | awk -v s="$server" 'index($0, s) { print $1 }' > id
zooctl health | awk -v s="$server" '$1 == s { print $2 }' >> roles
zooctl cluster kill "$(cat id)"`)
	p.script("rollout", `set -e
"$1" './kill-server && zooctl cluster start "$(cat id)"'
if WAIT=3s "$1" ./kill-server; then exit 1; fi`)
	if _, err := p.run("zooctl", "cluster", "run", "-n", "3", "--", "./rollout", p.command("restart-zookeeper.sh").Path); err != nil {
		t.Fatal(err)
	}
	if roles := strings.Fields(p.read("roles")); strings.Join(roles, " ") != "follower follower leader follower" {
		t.Errorf("it has restarted %q", roles)
	}
}

func TestZooKeeperRestartWithoutACommandShowsItsUsage(t *testing.T) {
	if out, err := newPlace(t).command("restart-zookeeper.sh").CombinedOutput(); err == nil || !strings.HasPrefix(string(out), "usage: ") {
		t.Errorf("%v: %s", err, out)
	}
}
