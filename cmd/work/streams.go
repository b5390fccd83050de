package work

import (
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/recipes/runner"
)

// addStreamFlags adds the flags that control stdin and output for a worker's commands. output describes the
// printed streams in the help text.
func addStreamFlags(cmd *cobra.Command, s *runner.Streams, output string) {
	f := cmd.Flags()
	f.BoolVar(&s.NoStdin, "no-stdin", false, "give CMD /dev/null as stdin, as xargs does")
	f.BoolVar(&s.LineBuffer, "line-buffer", false, "print "+output+" of the commands one complete line at a time")
	f.BoolVar(&s.Group, "group", false, "print "+output+" of each command all at once, after the command exits")
	f.BoolVar(&s.Prefix, "prefix", false, "begin each line of "+output+" with the command's input and a tab")
}

func validateStreamFlags(cmd *cobra.Command, s runner.Streams) error {
	if s.LineBuffer && s.Group {
		return cli.UsageErrorf(cmd, "--line-buffer and --group cannot be used together")
	}
	return nil
}

// warnOfFFmpegStdin warns if ffmpeg would also receive its file name on stdin. ffmpeg treats a "q" there as
// the quit key and exits with code 0.
func warnOfFFmpegStdin(a *cli.App, argv []string, placeholder string, s runner.Streams) {
	usesStdinOtherwise := func(arg string) bool { return arg == "-nostdin" || arg == "pipe:" || arg == "pipe:0" }
	if placeholder != "" && !s.NoStdin && filepath.Base(argv[0]) == "ffmpeg" && !slices.ContainsFunc(argv, usesStdinOtherwise) {
		a.Notice("ffmpeg reads the item on stdin as keyboard commands, and quits early if it contains a q; add --no-stdin before --")
	}
}
