package cli

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/ops"
)

const runUnderLock hints.Hint = "with --fenced, a write is allowed only while a lock is held; run the command with `zooctl lock run PATH -- COMMAND`, or as the job of a semaphore, an election, a queue or a pool"

// EnclosingLocks returns the znodes of the locks inherited from parent processes, outermost first.
func (s *ShellState) EnclosingLocks() (nodes []string) {
	for _, l := range lockenv.Parse(s.Getenv(lockenv.LocksVariable)) {
		nodes = append(nodes, l.Node)
	}

	// A script may have set this variable itself.
	for node := range strings.SplitSeq(s.Getenv(lockenv.NodeVariable), "\n") {
		if node != "" && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// applyFencing makes every write of cmd conditional on the inherited locks still being held, if --fenced is set.
func (m *Mutations) applyFencing(cmd *cobra.Command) error {
	if !m.settings.fenced {
		return nil
	}

	nodes := m.shell.EnclosingLocks()
	if len(nodes) == 0 {
		return &Failure{
			Op: CommandName(cmd),
			Err: &UsageError{
				Reason: "--fenced: this process is not running under a lock",
				Hint:   runUnderLock.With(),
			},
		}
	}

	ctx := cmd.Context()
	for _, node := range nodes {
		on, err := m.onLock(ctx, node)
		if err != nil {
			return err
		}
		if on == m.sessions {
			ctx = ops.Fence(ctx, node)
			continue
		}

		t := on.Resolved
		ctx = ops.FenceAt(ctx, t.Servers, path.Join(t.Chroot, node), func(ctx context.Context) (bool, error) {
			held, err := on.LockHeld(ctx, node)
			if err != nil {
				return false, fmt.Errorf("--fenced cannot check whether the lock %s is still held: %w", node, err)
			}
			return held, nil
		})
	}

	cmd.SetContext(ctx)
	return nil
}

// LockHeld reports whether a lock's znode still exists. It syncs first, so that a lagging server cannot give
// a stale answer.
func (s *Sessions) LockHeld(ctx context.Context, node string) (bool, error) {
	conn, err := s.Conn(ctx)
	if err != nil {
		return false, err
	}
	if err := conn.Sync(ctx, node); err != nil {
		return false, err
	}
	_, held, err := conn.Exists(ctx, node)
	return held, err
}
