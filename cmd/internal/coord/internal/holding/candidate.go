package holding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/recipes/election"
	"github.com/zooctl/zooctl/recipes/runner"
)

// minRestartInterval is the minimum time between starts of the leader's command, so that a crash loop does
// not overload the servers.
const minRestartInterval = time.Second

// Candidate takes part in an election.
type Candidate struct {
	Rejoin bool            // join the election again after the command exits or leadership is lost
	OnLost *runner.Command // optional command to run after leadership is lost
	// WasSignalled reports whether, since the last call, a termination signal arrived while signals were
	// being forwarded to a command.
	WasSignalled func() bool

	startLimit time.Duration // replaces firstStartLimit in tests
}

// Run waits for leadership and runs cmd while leading. With Rejoin, it repeats until an error or a signal
// occurs.
func (cand Candidate) Run(ctx context.Context, c Client, r *Request, cmd runner.Command) (Result, error) {
	cmd.Survivors = cmd.Survivors.ForService()

	restarts := restartLog{notice: c.Notice}
	if cand.Rejoin || r.Verbose {
		r.onAcquired = restarts.reportTakeover
	}

	startLimit := cmp.Or(cand.startLimit, firstStartLimit)
	for {
		// Without Rejoin, the next process would not know that it must allow more time, so a slow service would
		// never start.
		if cand.Rejoin {
			cmd = withStartLimit(cmd, c, r.Paths[0], startLimit)
		}

		began := time.Now()
		cand.WasSignalled()
		dumps := threadDumps{wasSignalled: cand.WasSignalled}
		res, err := r.Run(ctx, c, dumps.observe(cmd))
		signalled := dumps.wasAskedToExit(err)
		if sig, ok := errors.AsType[*runner.SignalError](err); ok && sig.Signal == syscall.SIGHUP && !signalled {
			continue // a reload signal arrived just before the command started
		}

		if errors.Is(err, probe.ErrStartTooLong) {
			startLimit *= startLimitGrowth
		}

		// An unhealthy job costs the leadership, whatever its exit code. If the lease was also lost, that reason is
		// kept, because it decides whether another leader may have overlapped with the job.
		if errors.Is(err, probe.ErrUnhealthy) {
			res.Lost, res.LostErr = true, cmp.Or(res.LostErr, err)
			err = nil
		}

		resigned := errors.Is(err, election.ErrResign)
		if resigned {
			err = nil
			c.Notice("resigned, as requested")
		}

		if res.Lost && cand.OnLost != nil {
			if err := cand.runOnLost(ctx, r.Paths[0], res.LostErr); err != nil {
				c.Notice(fmt.Sprintf("--on-lost: %v", err))
			}
			signalled = cand.WasSignalled() || signalled
		}

		interrupted := res.Signal == syscall.SIGINT || res.Signal == syscall.SIGQUIT
		if !cand.Rejoin || err != nil || signalled || interrupted || ctx.Err() != nil {
			return res, err
		}

		if res.Lost {
			c.Notice(fmt.Sprintf("leadership lost: %v; rejoining the election", res.LostErr))
		} else if !resigned {
			restarts.reportExit(res.Outcome)
		}
		if !await.Sleep(ctx, time.Until(began.Add(minRestartInterval))) {
			return Result{}, context.Cause(ctx)
		}
	}
}

func (cand Candidate) runOnLost(ctx context.Context, path string, why error) error {
	cmd := *cand.OnLost
	cmd.Env = append(slices.Clip(cmd.Env), lockenv.PathVariable+"="+path, fmt.Sprintf("ZOOCTL_LOST=%v", why))
	if cmd.Survivors == runner.SurvivorsFail {
		cmd.Survivors = runner.SurvivorsWarn // nothing depends on the hook's success
	}

	out, err := runner.Run(ctx, cmd, nil)
	if err == nil && out.Code != 0 {
		err = fmt.Errorf("exit status %d", out.Code)
	}
	return err
}
