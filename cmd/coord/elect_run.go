package coord

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/runner"
)

// candidate holds the flags of a line that takes part in an election.
type candidate struct {
	lockRequest

	id       string
	selector bool
	rejoin   bool
	onLost   string
}

func newElectRun(a *cli.App) *cobra.Command {
	s := &candidate{lockRequest: lockRequest{LockOptions: recipes.LockOptions{Layout: recipes.Curator}, what: "leadership", acquire: takeLeadership, during: func(ctx context.Context, conn *ops.Conn, h *recipes.Held) (context.Context, func()) {
		return election.Term(ctx, conn, h.Node())
	}}}
	cmd := a.RunsCommand(&cobra.Command{
		Use:   "run PATH [--id ID] [--rejoin] [--on-lost CMD] -- CMD [ARG…]",
		Short: "Run a command while leading",
		Long: `Run joins the election at PATH, runs CMD once it is the leader, and resigns when CMD has
ended, with CMD's exit status. 'zooctl elect who' prints the leader's ID, which is HOST:PID
unless given. With --rejoin it then joins the election again, after the waiting candidates,
until SIGTERM or SIGINT ends it. SIGHUP is a reload: a leader passes it on to CMD, and a
standby ignores it.

If the leader loses its session with the servers, CMD and all that it has started are ended
before another candidate can lead, and the exit status is 79. 'zooctl elect resign' ends CMD,
too, and the next candidate leads after that. --on-lost is a line for sh that runs after
leadership was lost and CMD has ended, for example to raise an alarm. It finds the path in
ZOOCTL_LOCK_PATH and the reason in ZOOCTL_LOST.

Candidates of Curator's LeaderLatch take part in the election. With --layout both, those of
Curator's LeaderSelector and kazoo's Election wait for this leader, too; without it, zooctl
warns when one of them joins.

CMD is told what it holds, and ended, as 'zooctl help lock run' says.` + cli.LateWritesHelp,
		Example: `  zooctl elect run /leaders/billing --id "$HOSTNAME" -- ./billing
  zooctl elect run /leaders/cron --rejoin --on-lost 'logger "lost: $ZOOCTL_LOST"' -- ./cron`,
		Annotations: spec.Writes(spec.Znode, spec.Program, spec.OnlyHolds),
	}, 1, func(cmd *cobra.Command, paths, argv []string) error {
		if strings.ContainsRune(s.id, '\n') {
			return cli.UsageErrorf(cmd, "--id has more than one line")
		}
		s.Kind = recipes.Latch
		if s.selector {
			s.Kind = recipes.Selector
		}
		if s.id != "" {
			s.Data = []byte(s.id)
		}
		return runCandidate(a, cmd, paths[0], s, argv)
	})
	s.flags(cmd)
	cmd.Flags().StringVar(&s.id, "id", "", "the `ID` that others see; HOST:PID unless given")
	cmd.Flags().BoolVar(&s.rejoin, "rejoin", false, "join the election again when CMD has ended or leadership was lost")
	cmd.Flags().StringVar(&s.onLost, "on-lost", "", "have sh run `CMD` after leadership was lost")
	cmd.Flags().Var(&s.Layout, "layout", "which other clients wait for this leader: `LAYOUT` is curator or both")
	spec.Choices(cmd.Flags(), "layout", recipes.Curator, recipes.Both)
	cmd.Flags().BoolVar(&s.selector, "selector", false, "take part in elections of Curator's LeaderSelector instead of LeaderLatch")
	return cmd
}

func takeLeadership(ctx context.Context, conn *ops.Conn, path string, opts recipes.LockOptions) (*recipes.Held, error) {
	h, err := recipes.Acquire(ctx, conn, path, opts)
	if errors.Is(err, recipes.ErrBusy) {
		err = errtext.New(recipes.ErrBusy, "somebody else leads")
	}
	return h, err
}

// minRestartInterval is the least time between two starts of CMD: one that fails at once must
// not keep the servers busy.
const minRestartInterval = time.Second

// runCandidate runs argv while it is the leader.
func runCandidate(a *cli.App, cmd *cobra.Command, path string, s *candidate, argv []string) error {
	ctx := cmd.Context()
	if !s.Try {
		a.KeepTrying()
	}
	defer a.OutlastReloads()()
	led, alone := false, false
	for {
		began := time.Now()
		a.Shell.LastSignal.Store(0)
		o, err := runWhileHeld(a, cmd, path, &s.lockRequest, argv)
		if sig, ok := errors.AsType[*runner.SignalError](err); ok && sig.Signal == syscall.SIGHUP && a.Shell.LastSignal.Load() == 0 {
			continue // a reload just before the start of the command
		}
		if errors.Is(err, election.ErrResign) {
			err = nil
			a.Notice("resigned, as requested")
		}
		if o.Lost && s.onLost != "" {
			runOnLost(ctx, a, path, s.onLost, o.LostErr)
		}
		asked := a.Shell.LastSignal.Load() != 0 || o.Signal == syscall.SIGINT || o.Signal == syscall.SIGQUIT
		away := led && errors.Is(err, ops.ErrNoServer) // after leadership was lost, for example
		if !s.rejoin || (err != nil && !away) || asked || ctx.Err() != nil {
			return holdResult(a, cmd, path, &s.lockRequest, o, err)
		}
		if o.Lost {
			a.Notice(fmt.Sprintf("leadership lost: %v; rejoining the election", o.LostErr))
		}
		if away && !alone {
			a.Notice("no server can be reached; waiting for one")
		}
		led, alone = true, away
		ops.Pause(ctx, time.Until(began.Add(minRestartInterval))) // runWhileHeld sees the end of ctx
	}
}

// runOnLost runs the line of --on-lost after leadership was lost.
func runOnLost(ctx context.Context, a *cli.App, path, line string, why error) {
	t, err := a.Target(ctx)
	if err == nil {
		run := a.ChildCommand(t, []string{"sh", "-c", line})
		run.Env = append(run.Env, recipes.EnvLockPath+"="+path, fmt.Sprintf("ZOOCTL_LOST=%v", why))
		var o runner.Outcome
		if o, err = runner.Run(ctx, run, nil); err == nil && o.Code != 0 {
			err = fmt.Errorf("exit status %d", o.Code)
		}
	}
	if err != nil {
		a.Notice(fmt.Sprintf("--on-lost: %v", err))
	}
}
