package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/recipes/react"
)

// reactFlags are the flags of commands that run another one when znodes change.
type reactFlags struct {
	react.Options

	skip, restart bool
}

func (r *reactFlags) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&r.skip, "skip", false, "leave out changes that come while CMD runs")
	f.BoolVar(&r.restart, "restart", false, "end CMD when there are new changes, and run it for them")
	f.Bool("queue", false, "let changes wait while CMD runs, as usual")
	f.IntVar(&r.Retry, "retry", 0, "run a CMD that fails up to `N` times more")
}

// validate rejects flags that conflict, or that need a command.
func (r *reactFlags) validate(cmd *cobra.Command, argv []string) error {
	f := cmd.Flags()
	chosen := 0
	for _, name := range []string{"skip", "restart", "queue"} {
		if f.Changed(name) {
			chosen++
		}
	}
	switch {
	case chosen > 1:
		return cli.UsageErrorf(cmd, "--skip, --restart and --queue exclude each other")
	case argv == nil && (chosen > 0 || f.Changed("retry")):
		return cli.UsageErrorf(cmd, "--skip, --restart, --queue and --retry are for a command after --")
	case r.Retry < 0:
		return cli.UsageErrorf(cmd, "--retry: a number is negative")
	case r.skip:
		r.Busy = react.Skip
	case r.restart:
		r.Busy = react.Restart
	}
	return nil
}
