package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"

	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/internal/job"
	"github.com/zooctl/zooctl/recipes/runner"
)

// envKey is the environment variable that holds a command's key.
const envKey = "ZOOCTL_KEY"

// Command returns a function for [Options.Do] that runs a command for each key. The command's environment
// contains the key in ZOOCTL_KEY and the variables that describe the key's lock. If the command exits on its
// own, a message is sent to c.OnMessage.
//
// The member publishes the keys whose command keeps failing, or is slow to pass the check in c.Liveness. An unhealthy
// command is restarted on the same member. If no command can start for a session timeout, the member leaves its keys
// to the other members until the fault is over.
func Command(c runner.Command) func(ctx context.Context, key string, lock *recipes.Held) {
	return func(ctx context.Context, key string, lock *recipes.Held) {
		report, isMember := ctx.Value(resultKey{}).(*result)

		cmd := c
		if c.Liveness != nil {
			cmd.Liveness = livenessOfKey(*c.Liveness, key, report)
		}

		r := job.Attempt{
			Command:    cmd,
			Lease:      lock,
			Env:        []string{envKey + "=" + key},
			Lock:       job.Lock{Path: lock.Path(), Node: lock.Node(), Fence: lock.Fence()},
			FenceNodes: []string{lock.Node()},
		}.Run(ctx)

		cannotRun := r.Verdict == job.WorkerFault && !errors.Is(r.Err, runner.ErrGuardKilled)
		if isMember && r.Verdict != job.LeaseLost && r.Verdict != job.Cancelled {
			report.failure = r.Why
			if cannotRun {
				report.unstartable, report.hitLimit = &c, errors.Is(r.Err, syscall.EAGAIN)
			}
		}

		if ctx.Err() == nil && lock.Err() == nil && c.OnMessage != nil {
			event := "has ended; starting it again"
			if cannotRun {
				event = "cannot run; trying again"
			}
			c.OnMessage(fmt.Sprintf("the command for %s %s: %s", key, event, cmp.Or(r.Why, "exit code 0")))
		}
	}
}

// livenessOfKey returns a version of l that names the key in its messages, and tells the member how the job's
// startup went. report is nil if the caller is not a member.
func livenessOfKey(l runner.Liveness, key string, report *result) *runner.Liveness {
	l.Name = cmp.Or(l.Name, "the command") + " for " + key

	callerHook := l.OnStartup
	l.OnStartup = func(err error) {
		if report != nil {
			report.onStartup(err)
		}
		if callerHook != nil {
			callerHook(err)
		}
	}
	return &l
}
