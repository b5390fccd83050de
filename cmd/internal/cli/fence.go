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
	"github.com/zooctl/zooctl/recipes"
)

const runUnderLock hints.Hint = "with --fenced, a write is allowed only while a lock is held; run the command with `zooctl lock run PATH -- COMMAND`, or as the job of a semaphore, an election, a queue or a pool"

// EnclosingLocks returns the znodes of the locks inherited from parent processes, outermost first.
func (a *App) EnclosingLocks() (nodes []string) {
	for _, l := range lockenv.Parse(a.Shell.Getenv(lockenv.LocksVariable)) {
		nodes = append(nodes, l.Node)
	}

	// A script may have set this variable itself.
	for node := range strings.SplitSeq(a.Shell.Getenv(recipes.EnvLockNode), "\n") {
		if node != "" && !slices.Contains(nodes, node) {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// OnLock returns an App that targets the ensemble of the inherited lock whose znode is node. If that ensemble
// is unknown, it returns the receiver.
func (a *App) OnLock(ctx context.Context, node string) (*App, error) {
	for _, l := range slices.Backward(lockenv.Parse(a.Shell.Getenv(lockenv.LocksVariable))) {
		if l.Node == node && l.Servers != "" {
			own, _ := a.Target(ctx) // the command itself may not need an ensemble
			t, err := resolverOf(a).LockTarget(ctx, l.Ensemble, own)
			on := onEnsemble(a, a.Line.Ensemble)
			on.Line.Target = t
			return on, err
		}
	}
	return a, nil
}

// applyFencing makes every write of cmd conditional on the inherited locks still being held, if --fenced is set.
func (a *App) applyFencing(cmd *cobra.Command) error {
	if !a.fenced {
		return nil
	}

	nodes := a.EnclosingLocks()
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
		on, err := a.OnLock(ctx, node)
		if err != nil {
			return err
		}
		if on == a {
			ctx = ops.Fence(ctx, node)
			continue
		}

		t := on.Line.Target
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
func (a *App) LockHeld(ctx context.Context, node string) (bool, error) {
	conn, err := a.Conn(ctx)
	if err != nil {
		return false, err
	}
	if err := conn.Sync(ctx, node); err != nil {
		return false, err
	}
	_, held, err := conn.Exists(ctx, node)
	return held, err
}
