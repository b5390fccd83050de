package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
)

// programName matches the word zooctl, but not a file name such as zooctl-deploy.sh.
var programName = lazyregexp.New(`(^|[^\w.-])zooctl(\.exe)?($|[^\w./-])`)

// promptDir returns the current znode of the interactive shell if the typed line names zooctl, and "" otherwise.
// A script that the line merely starts was written without that znode in mind.
func (a *App) promptDir() string {
	switch {
	case !a.Shell.InShell:
		return a.Shell.Getenv(target.EnvPromptDir)
	case !a.atPrompt():
	case programName().MatchString(a.Shell.RunningLine), slices.Contains(a.Line.parsed.Words, "zooctl"): // an alias may have added the word
		return a.Shell.Dir
	}
	return ""
}

// limitPromptDir returns the environment of the job argv. A nested zooctl passes the shell's current znode on only
// if argv names zooctl, for the same reason as in promptDir. At the prompt, promptDir has already decided.
func (a *App) limitPromptDir(env, argv []string) []string {
	if a.atPrompt() || slices.ContainsFunc(argv, programName().MatchString) {
		return env
	}

	return slices.DeleteFunc(slices.Clone(env), func(entry string) bool {
		return strings.HasPrefix(entry, target.EnvPromptDir+"=")
	})
}

// checkNestedWrite applies [argument.CheckNestedWrite] to the paths that a znode command writes. Recipes are
// exempt, because a lock's name must mean the same for all of its users.
func (a *App) checkNestedWrite(cmd *cobra.Command, args []string) error {
	if a.Shell.InShell || a.promptDir() == "" {
		return nil
	}
	declared, top := spec.Of(cmd), cmd
	for top.GroupID == "" && top.HasParent() {
		top = top.Parent()
	}
	writesByFlag := slices.ContainsFunc(declared.WriteFlags, cmd.Flags().Changed)
	if top.GroupID != GroupZnode || declared.Access < spec.AccessMayWrite || (len(declared.WriteFlags) > 0 && !writesByFlag) {
		return nil
	}
	if writesByFlag && len(args) == 0 { // as in 'find --delete'
		args = []string{"."}
	}
	for i, arg := range args {
		var err error
		switch kind := declared.KindAt(i); {
		case kind == spec.Znode, kind == spec.Pattern:
			err = argument.CheckNestedWrite(a.Shell.Getenv, arg)
		case kind == spec.Location && (i > 0 || declared.Access == spec.AccessWrite): // the source of a copy is only read
			_, err = argument.Reader{Getenv: a.Shell.Getenv, Dir: a.promptDir(), AfterCd: a.promptDir() != "/"}.Location(arg)
		}
		if err != nil {
			return &Failure{Op: CommandName(cmd), Err: err}
		}
	}
	return nil
}
