package reconcile

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

func TestMain(m *testing.M) { os.Exit(clustertest.Main(m)) }

// applyInTurn runs a Loop whose applies are the steps, and fails unless it reaches the last one.
func applyInTurn(t *testing.T, cfg Config, steps ...func() error) (notices []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	defer cancel()
	cfg.FilePause, cfg.Notice = time.Millisecond, func(line string) { notices = append(notices, line) }
	l, err := Start(ctx, cfg)
	if err != nil {
		t.Fatal(err)
	}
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

func TestChangesOfFilesAndZnodesStartAnApply(t *testing.T) {
	dir := t.TempDir()
	applyInTurn(t, Config{File: dir}, func() error { return os.WriteFile(filepath.Join(dir, "a"), nil, 0o600) }, succeed)

	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	dial := func(ctx context.Context, seen int64) (*ops.Conn, error) {
		return ops.Dial(ctx, ops.Config{Servers: strings.Split(servers, ","), Seen: seen})
	}
	applyInTurn(t, Config{Subtrees: []Subtree{{dial, "/app"}}}, func() error {
		_, err := conn.Create(t.Context(), "/app/a", nil, ops.CreateOptions{Parents: true})
		return err
	}, succeed)
}

func TestRaceIsRepeatedAtOnceAndOtherFailuresLater(t *testing.T) {
	applyInTurn(t, Config{RetryAfter: time.Hour}, func() error { return backup.ErrConflict }, succeed)
	notices := applyInTurn(t, Config{RetryAfter: time.Millisecond}, func() error { return errors.New("bad file") }, succeed)
	if !slices.Equal(notices, []string{"bad file; trying again"}) {
		t.Errorf("%q", notices)
	}
}
