//go:build linux || darwin

package e2e_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/screen/screentest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/recipes"
)

// waitBehind starts 'lock run' in a window of 80 columns, while web1 holds the lock.
func waitBehind(t *testing.T, path string, flags ...string) *screentest.Screen {
	servers := clustertest.Start(t, 1)
	held := must.Get(recipes.Acquire(t.Context(), testzk.Dial(t, servers), path, recipes.LockOptions{Data: []byte("web1")}))(t)
	t.Cleanup(held.Stop)

	args := append([]string{"-z", servers, "lock", "run", path}, flags...)
	return screentest.Start(t, cmdtest.Command(t.TempDir(), append(args, "--", "true")...), 80, 10)
}

func TestStatusLineOfALockWithALongPathNamesTheHolder(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	screen := waitBehind(t, "/locks/"+strings.Repeat("x", 70))
	screen.Shows("ago) at /locks/x")

	assert.Contains(t, screen.Text(), "1st in line behind web1 (which arrived ", "status line")
}

func TestLockTimeoutNamesTheHolderFromTheStatusLine(t *testing.T) {
	testkind.Timed(t)
	t.Parallel()
	screen := waitBehind(t, "/l", "-w", "3s")
	screen.Shows("did not become free in time (last held by web1)")

	assert.Equal(t, 75, screen.Ends(), "exit code")
}
