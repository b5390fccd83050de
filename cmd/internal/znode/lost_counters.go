package znode

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops/backup"
)

const finishCounters hints.Hint = "the znodes are written; before clients use them, run `zooctl {command} --max-advance {steps} {arguments}` to restore all counters"

const refusedCountersHint = "the znodes are written; before clients use them, repeat the command with --auth as a user who may " +
	"create and delete children there; if you do not need the counters, pass --max-advance 0"

// checkCounters returns the outcome of a command that has written its znodes and ended with err. It adds a hint to
// a fatal loss of counters, and warns of any other loss.
func checkCounters(a *cli.App, cmd *cobra.Command, lost mutation.LostCounters, err error) error {
	switch {
	case err != nil:
	case lost.SkippedFatal:
		hint := fmt.Sprintf("%s; with an explicit limit of %d, skipped counters cause only a warning", finishCountersHint(a, cmd, lost.Needed), backup.DefaultMaxAdvance)
		err = &cli.Failure{Op: cmd.Name(), Err: lost.SkippedError(), Hint: hint}
		lost.Skipped = nil
	case lost.RefusedFatal:
		err = &cli.Failure{Op: cmd.Name(), Err: errtext.New(backup.ErrCounters, "%s", lost.RefusedWarning()), Hint: refusedCountersHint}
		lost.Refused = nil
	}

	warnOfCounters(a, func(line string) { a.IO.ErrorWarning(a.IO.Addressed(line)) }, cmd, lost)
	return err
}

// warnOfCounters warns of the counters that cmd has left too low.
func warnOfCounters(a *cli.App, warn func(string), cmd *cobra.Command, lost mutation.LostCounters) {
	if warning := lost.RefusedWarning(); warning != "" {
		warn(warning)
	}
	if err := lost.SkippedError(); err != nil {
		warn(err.Error() + "; " + finishCountersHint(a, cmd, lost.Needed))
	}
}

// finishCountersHint suggests repeating cmd with a limit of steps.
func finishCountersHint(a *cli.App, cmd *cobra.Command, steps int64) string {
	// A pipe cannot be read again, and --map-acl may contain a password hash.
	if isPipe(cmd.Flags().Arg(0)) || cmd.Flags().Changed("map-acl") {
		return fmt.Sprintf("the znodes are written; before clients use them, repeat the command with --max-advance %d to restore all counters", steps)
	}
	own := slices.DeleteFunc(slices.Clone(a.Line.Parsed().Tokens), func(t token.Token) bool {
		// Drop the global flags except --yes, because IO.Addressed adds those that matter.
		global := t.Kind == token.Flag && cmd.InheritedFlags().Lookup(t.Declared.Name) != nil
		return (global && !t.Is("yes")) || t.Is("max-advance") || t.Is("watch")
	})
	return finishCounters.With(cmd.Name(), steps, token.Join(own))
}
