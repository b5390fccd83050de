package repl

import (
	"io"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func newClear(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "clear",
		Short: "Clear the window",
		Long: `Clear the window, as Ctrl-L does.

Nothing is printed if the output is a pipe or a file.`,
		Example: `  clear
  clear; health`,
		GroupID:     cli.GroupShell,
		Annotations: spec.Local(spec.ShellOnly),
		RunE: func(*cobra.Command, []string) error {
			if !a.IO.Terminal || a.Shell.Getenv("TERM") == "dumb" {
				return nil
			}
			_, err := io.WriteString(a.IO.Out, "\x1b[H\x1b[2J")
			return err
		},
	}
}
