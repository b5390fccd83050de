// Package healthflags implements --health and --every for leaders, shards and workers.
package healthflags

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/probe"
	"github.com/zooctl/zooctl/recipes/runner"
)

// Flags holds --health and --every.
type Flags struct {
	line  string
	every time.Duration
}

// Add adds the flags to cmd. effect says what the check decides.
func (f *Flags) Add(cmd *cobra.Command, effect string) {
	f.every = probe.DefaultInterval

	cmd.Flags().StringVar(&f.line, "health", "", "a shell `CMD`; "+effect)
	cmd.Flags().Var((*cli.Duration)(&f.every), "every", "`TIME`: how often to run the health check")
	spec.AliasFlag(cmd.Flags(), "every", "interval")
}

// Validate returns a usage error if the flags are invalid.
func (f *Flags) Validate(cmd *cobra.Command) error {
	hasCheck := cmd.Flags().Changed("health")

	switch {
	case !hasCheck && cmd.Flags().Changed("every"):
		return cli.UsageErrorf(cmd, "--every requires --health")
	case f.every <= 0:
		return cli.UsageErrorf(cmd, "--every must be greater than 0")
	case hasCheck && strings.TrimSpace(f.line) == "":
		return cli.UsageErrorf(cmd, "--health is empty; specify a command")
	}
	return nil
}

// ForJob returns the check for a leader's or shard's job, or nil without --health.
func (f *Flags) ForJob(job runner.Command) *runner.Liveness {
	if f.line == "" {
		return nil
	}

	check := shellCheck{line: f.line, noGuard: job.NoGuard}
	return &runner.Liveness{Check: check.run, Every: f.every}
}

// ForWorker returns the check for a worker that runs job, and its interval. The check is nil without --health.
func (f *Flags) ForWorker(job runner.Command) (func(context.Context) error, time.Duration) {
	if f.line == "" {
		return nil, 0
	}

	check := shellCheck{line: f.line, noGuard: job.NoGuard}
	return func(ctx context.Context) error { return check.run(ctx, job.Env) }, f.every
}
