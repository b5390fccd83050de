package cli

import (
	"cmp"
	"runtime"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

// checkGitBash rejects a path, value or flag mangled by Git Bash's path conversion, which affects only native
// Windows programs.
func (c *argumentChecker) checkGitBash(cmd *cobra.Command) (err error) {
	if runtime.GOOS != "windows" || c.shell.InShell {
		return nil
	}

	check := func(word string, kind spec.Kind) {
		warning, refusal := argument.Reader{Getenv: c.shell.Getenv}.CheckGitBash(word, kind)
		if err = cmp.Or(err, refusal); warning != "" {
			c.io.Warn(CommandName(cmd) + " " + warning)
		}
	}

	for i, arg := range ownArguments(cmd) {
		check(arg, spec.Of(cmd).KindAt(i))
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		words := []string{f.Value.String()}
		if list, repeats := f.Value.(pflag.SliceValue); repeats {
			words = list.GetSlice()
		}
		for _, word := range words {
			check(word, spec.KindOf(f))
		}
	})

	if err != nil {
		return &Failure{Op: CommandName(cmd), Err: err}
	}
	return nil
}
