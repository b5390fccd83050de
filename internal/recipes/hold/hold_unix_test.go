//go:build unix

package hold_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/recipes/hold"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/leasetime"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// hold.Keep writes a status file that describes a held lock. hold.Check reads that file, and must succeed only while
// the lock is held.
func TestStatusFileShowsWhetherLockIsHeld(t *testing.T) {
	servers := clustertest.Start(t, 1)
	held := must.Get(recipes.Acquire(t.Context(), testzk.Dial(t, servers), "/l", recipes.LockOptions{}))(t)

	ctx, end := context.WithCancel(t.Context())
	defer end()
	files, lost, kept := make(chan string, 1), make(chan struct{}), make(chan error, 1)
	go func() {
		kept <- hold.Keep(ctx, held, func(file string) error { files <- file; return nil }, func(context.Context) { close(lost) })
	}()
	file := <-files

	assert.NoError(t, hold.Check(file), "Check")
	h, err := hold.Read(file)
	assert.NoError(t, err, "Read")
	assert.Equal(t, hold.Holder{PID: os.Getpid(), Path: "/l", Node: held.Node(), Fence: held.Fence()}, h, "Read")

	require.NoError(t, testzk.Dial(t, servers).Delete(t.Context(), held.Node(), ops.Any))
	<-lost
	err = hold.Check(file)
	assert.ErrorIs(t, err, hold.ErrLost, "Check after the lock znode was deleted")
	assert.EqualError(t, err, "the lock is lost: "+held.Err().Error(), "Check after the lock znode was deleted")

	end()
	assert.NoError(t, <-kept, "Keep")
	assert.ErrorIs(t, hold.Check(file), hold.ErrLost, "Check after Keep has returned")
}

// The path of the lock's status file comes from the environment variable ZOOCTL_HOLD, so it can name any file. If
// the file does not describe a lock, Check must fail, and Release must not send a signal to any process.
func TestCheckAndReleaseRejectFileThatDoesNotDescribeALock(t *testing.T) {
	for name, text := range map[string]string{"empty": "", "text": "hello", "number": "9223372036854775807\n", "json": `{"pid":1}`} {
		file := filepath.Join(t.TempDir(), name)
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		assert.ErrorIs(t, hold.Check(file), hold.ErrLost, "Check of the %v file", name)
		assert.ErrorIs(t, hold.Release(t.Context(), file), recipes.ErrBadData, "Release of the %v file", name)
	}
}

// A holder that is paused cannot report the loss of its lock, so Check must rely on the deadline in the file.
func TestCheckFailsOneGracePeriodBeforeLeaseOfPausedHolderEnds(t *testing.T) {
	const grace = 10 * time.Second
	c := testzk.Dial(t, clustertest.Start(t, 1), testwait.SessionTimeout)
	held := must.Get(recipes.Acquire(t.Context(), c, "/l", recipes.LockOptions{Grace: grace}))(t)

	ctx, end := context.WithCancel(t.Context())
	defer end()
	whilePaused := func(file string) error { // Keep does not update the file during this call
		defer end()
		f := must.Get(os.OpenFile(file, os.O_RDWR, 0))(t)
		defer f.Close()
		var deadline time.Duration
		must.Get(fmt.Fscan(f, &deadline))(t)
		longest := leasetime.Budget{Timeout: c.SessionTimeout()}.UsableTime() - grace
		assert.LessOrEqual(t, deadline-ops.MonotonicNow(), longest, "time for which Check succeeds")

		must.Get(f.WriteAt(fmt.Appendf(nil, "%-20d", ops.MonotonicNow()), 0))(t)
		assert.ErrorIs(t, hold.Check(file), hold.ErrLost, "Check after the deadline")
		return nil
	}

	assert.NoError(t, hold.Keep(ctx, held, whilePaused, func(context.Context) {}), "Keep")
}
