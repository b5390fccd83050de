package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/shellquote"
)

const useAbsolutePaths hints.Hint = "reading {used}, because a nested zooctl process does not share the shell's current znode; use an absolute path, such as {absolute}"

// programName matches the word zooctl, but not a file name such as zooctl-deploy.sh.
var programName = lazyregexp.New(`(^|[^\w.-])zooctl(\.exe)?($|[^\w./-])`)

// promptDir returns the current znode of the interactive shell if the typed line names zooctl, and "" otherwise.
// A script that the line merely starts was written without that znode in mind.
func (in *Invocation) promptDir() string {
	switch {
	case !in.shell.InShell:
		return in.shell.Getenv(target.EnvPromptDir)
	case !in.shell.AtPrompt():
	// The words are checked as well as the line, because an alias may have added "zooctl".
	case programName().MatchString(in.shell.RunningLine), slices.Contains(in.parsed.Words, "zooctl"):
		return in.shell.Dir
	}
	return ""
}

// limitPromptDir returns the environment of the job argv. A nested zooctl passes the shell's current znode on only
// if argv names zooctl, for the same reason as in promptDir. At the prompt, promptDir has already decided.
func (p *Processes) limitPromptDir(env, argv []string) []string {
	if p.shell.AtPrompt() || slices.ContainsFunc(argv, programName().MatchString) {
		return env
	}

	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool {
		return strings.HasPrefix(entry, target.EnvPromptDir+"=")
	})
}

// noticeNestedRead names the znode that a nested zooctl reads for a relative path. It reports only the first such
// path, because xargs may pass thousands.
func (c *argumentChecker) noticeNestedRead(cmd *cobra.Command, args []string) {
	if c.line.promptDir() == "" {
		return
	}

	for _, arg := range znodeArguments(spec.Of(cmd), args) {
		used := c.shell.Path(arg)
		meant := argument.Absolute(c.line.promptDir(), arg)
		if used != meant {
			c.io.Notice(Label(CommandName(cmd), "") + useAbsolutePaths.With(shellquote.Word(used), shellquote.Word(meant)))
			return
		}
	}
}

// znodeArguments returns the znodes among the arguments of a read, or "." if the user has omitted an optional path.
func znodeArguments(declared spec.Command, args []string) []string {
	var paths []string
	for i, arg := range args {
		if declared.KindAt(i).IsZnode() {
			paths = append(paths, arg)
		}
	}

	// A command that loads a tree, such as plan, takes its default path from that tree.
	least, _ := declared.ArgRange()
	omitsPath := len(paths) == 0 && len(args) >= least && declared.KindAt(len(args)).IsZnode()
	needsPath := len(declared.WriteFlags) > 0 // find, which rejects the command line
	if omitsPath && !needsPath && !declared.Takes(spec.Source) {
		return []string{"."}
	}
	return paths
}
