package work

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/recipes/runner"
)

// addStreamFlags adds the flags that control stdin and output for a worker's commands. output describes the
// printed streams in the help text.
func addStreamFlags(cmd *cobra.Command, s *runner.Streams, output string) {
	f := cmd.Flags()
	f.BoolVar(&s.NoStdin, "no-stdin", false, "give CMD /dev/null as stdin (default with -I)")
	f.BoolVar(&s.LineBuffer, "line-buffer", false, "print "+output+" of the commands one complete line at a time")
	f.BoolVar(&s.Group, "group", false, "print "+output+" of each command all at once, after the command exits")
	f.BoolVar(&s.Prefix, "prefix", false, "begin each line of "+output+" with the command's input and a tab")
}

// resolveStreamFlags validates the flags that addStreamFlags has added, and completes s.
func resolveStreamFlags(cmd *cobra.Command, s *runner.Streams) error {
	if s.LineBuffer && s.Group {
		return cli.UsageErrorf(cmd, "--line-buffer and --group cannot be used together")
	}

	s.KeepStdin = cmd.Flags().Changed("no-stdin") && !s.NoStdin
	return nil
}
