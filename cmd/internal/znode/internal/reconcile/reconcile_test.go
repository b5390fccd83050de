package reconcile

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// runSteps runs a Loop with a fake apply function, whose nth call runs the nth function in "steps". It returns the
// messages that the Loop reported. The test fails unless all steps run.
func runSteps(t *testing.T, cfg Config, steps ...func() error) (notices []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	cfg.FilePause, cfg.Notice = time.Millisecond, func(line string) { notices = append(notices, line) }
	cfg.Warn = cfg.Notice
	l, err := Start(ctx, cfg)
	require.NoError(t, err)
	defer l.Close()

	done := 0
	apply := func() (bool, error) {
		done++
		return done == len(steps), steps[done-1]()
	}
	for _, err := range Results(l, false, nil, apply) {
		if err != nil {
			t.Fatalf("after %d applies: %v", done, err)
		}
		break
	}
	return notices
}

func succeed() error { return nil }

func TestReconcileLoopRunsAgainWhenFileOrZnodeChanges(t *testing.T) {
	dir := t.TempDir()
	runSteps(t, Config{File: dir}, func() error { return os.WriteFile(filepath.Join(dir, "a"), nil, 0o600) }, succeed)

	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), ConnectTimeout: testwait.Timeout, Seen: seen})
	}
	runSteps(t, Config{Subtrees: []Subtree{{dial, "/app"}}}, func() error {
		_, err := conn.Create(t.Context(), "/app/a", nil, ops.CreateOptions{Parents: true})
		return err
	}, succeed)
}

// The loop must retry at once after backup.ErrConflict. After any other error, it must report the error and wait for
// Config.RetryAfter before it retries.
func TestReconcileLoopRetriesImmediatelyAfterConflict(t *testing.T) {
	runSteps(t, Config{RetryAfter: time.Hour}, func() error { return backup.ErrConflict }, succeed)
	notices := runSteps(t, Config{RetryAfter: time.Millisecond}, func() error { return errors.New("bad file") }, succeed)
	assert.Equal(t, []string{"bad file; trying again"}, notices, "notices after a failed apply")
}
