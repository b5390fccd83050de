package cli

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli/internal/nearest"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/ops"
)

// unknownFlag returns the usage error for an unknown flag, with a suggestion if possible. name is the flag
// without its dashes.
func unknownFlag(line token.Line, cmd *cobra.Command, flag, name string) error {
	word, isValue := line.UnknownWord(), token.IsNumber(flag)
	if isValue && word != "" && strings.Trim(word[1:], "0123456789.") == "" {
		flag = word
	}
	err := newUsageError(cmd, "unknown flag %s", flag)
	if hint := zkcompat.Hint(word, zkcompat.InShell(cmd)); hint != "" && word != flag { // one dash and a long name
		return &Failure{Op: CommandName(cmd), Err: err, Hint: hint}
	}
	if line.PrecedesCommand(flag) {
		return &Failure{Op: CommandName(cmd), Err: err, Hint: "put the flags of a command after its name"}
	}
	var names []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			names = append(names, f.Name, f.Shorthand)
		}
	})
	switch near := nearest.Name(name, names); len(near) {
	case 0:
	case 1:
		err.Hint = "did you mean '-" + near + "'?"
	default:
		err.Hint = "did you mean '--" + near + "'?"
	}
	if isValue {
		err.Hint = "a value that begins with - goes after '--'"
	}
	return withCompatHint(cmd, flag, err)
}

const operatorsNeedSpaces = "put spaces around |, && and ||, after ; and before >"

// suggestCommand returns a "did you mean" hint if word looks like a misspelled subcommand of parent, or "".
func suggestCommand(parent *cobra.Command, word string) string {
	for _, c := range parent.Commands() {
		for i, name := 1, c.Name(); i < len(name); i++ {
			if word == name[:i-1]+name[i:i+1]+name[i-1:i]+name[i+1:] {
				return "did you mean '" + name + "'?"
			}
		}
	}
	parent.SuggestionsMinimumDistance = min(len(word)/2, 2) // all two-letter words are within edit distance 2
	if near := parent.SuggestionsFor(word); len(near) > 0 {
		return "did you mean '" + strings.Join(near, "' or '") + "'?"
	}
	return ""
}

// findNearestPath looks for a similar path to suggest if err reports a missing znode. It never opens a new
// session.
func (a *App) findNearestPath(ctx context.Context, err error) {
	if failures, ok := errors.AsType[ops.Failures](err); ok && len(failures) > 0 {
		err = failures[0]
	}
	if a.Quiet || a.Line.Target == nil || !errors.Is(err, ops.ErrNoNode) {
		return
	}
	path := a.Explain(err).Path
	conn := a.Shell.conn(a.Line.Target.Key())
	typed := slices.Contains(a.Paths(a.Line.cmd.Flags().Args()), path) // excludes paths on another ensemble
	if conn == nil || !typed {
		return
	}
	if near := nearest.Path(ctx, conn, path); near != "" && near != path {
		a.Line.missing, a.Line.nearest = path, near
	}
}
