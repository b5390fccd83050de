package repl

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/text/plaintext"
)

// maxSourceDepth is the maximum nesting depth of source commands.
const maxSourceDepth = 20

// maxSourceLine limits memory use when reading a file that has no newlines. Package shell enforces a lower
// line limit itself.
const maxSourceLine = 32 << 20

func newSource(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "source FILE",
		Short: "Run commands from a file in this shell",
		Long: `Run commands from a file as if you had typed them, including cd and exit.

source stops at the first line that fails, and returns its exit code. Within a line, the command
after ; runs even after a failure, so use && if it depends on success.`,
		Example: `  source commands.txt
  source commands.txt > answers`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.File, spec.ShellOnly, spec.ExitsLikeAnyCommand()),
		RunE: func(cmd *cobra.Command, args []string) error {
			if a.Shell.Sources == maxSourceDepth {
				return cli.UsageErrorf(cmd, "cannot read the file %q: source is nested more than %d levels deep", args[0], maxSourceDepth)
			}

			f, err := input.Open(cmd.Context(), args[0])
			if err != nil {
				return &cli.Failure{Op: "source", Path: args[0], Err: cli.Unreadable(err)}
			}
			defer f.Close()

			a.Shell.Sources++
			defer func() { a.Shell.Sources-- }()

			s := newCommandShell(cmd.Context(), a)
			text := plaintext.NewReader(f)
			text.MaxLine = maxSourceLine
			text.RefuseCR = true
			text.UTF8 = true
			s.In = text
			s.OnStop = func(line int) { reportStoppedScript(a, "source "+args[0]+": ", line) }
			return cli.Exit(s.Lines(cmd.Context()))
		},
	}
}
