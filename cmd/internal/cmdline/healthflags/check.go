package healthflags

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/recipes/runner"
)

// checkGrace is the time between SIGTERM and SIGKILL for the processes of a check.
const checkGrace = time.Second

// shellCheck is a health check that runs a shell command.
type shellCheck struct {
	line    string
	noGuard bool
}

// run runs the check once.
func (c shellCheck) run(ctx context.Context, env []string) error {
	return probe.CaptureStderr(func(stderr *os.File) error { return c.execute(ctx, env, stderr) })
}

// execute runs the command. Signals and the terminal are meant for the job, so the check gets neither.
//
// The error never quotes the command line. It may contain a password, and shards publish the error in ZooKeeper.
func (c shellCheck) execute(ctx context.Context, env []string, stderr *os.File) error {
	out, err := runner.Run(ctx, runner.Command{
		Argv:          shellquote.ShellCommand(c.line),
		Env:           env,
		Stdin:         probe.NoInput{},
		Stderr:        stderr,
		Grace:         checkGrace,
		Survivors:     runner.SurvivorsKill,
		NoGuard:       c.noGuard,
		IgnoreSignals: true,
	}, nil)

	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case err != nil:
		return fmt.Errorf("%w: %w", probe.ErrNotRun, err)
	case out.Code != 0:
		return fmt.Errorf("the check exited with code %d", out.Code)
	}
	return nil
}
