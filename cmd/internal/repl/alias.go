package repl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/shell"
)

// alias is the JSON and YAML form of a shell alias.
type alias struct {
	Name    string `json:"name"`
	Command string `json:"command"`
}

// aliasFlags holds the flags of alias.
type aliasFlags struct {
	remove bool
}

func newAlias(a *cli.App) *cobra.Command {
	var f aliasFlags
	cmd := &cobra.Command{
		Use:   "alias [NAME COMMAND [ARG…]]",
		Short: "Define or list command aliases",
		Long: `Give a command and its first arguments a short name, or list the aliases.

Aliases last until the shell exits. To make them permanent, define them in a file named shellrc in
the same directory as config.yaml. The interactive shell runs that file at startup.`,
		Example: `  alias ll ls -l
  alias t='tree --values'
  alias --delete ll`,
		GroupID:           cli.GroupShell,
		Annotations:       spec.Local(spec.Word.ZeroOrMore(), spec.ShellOnly, spec.ExitCodes(exit.NotFound), spec.IfEmpty("no aliases")),
		ValidArgsFunction: completeCommand(a, 1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().BoolVarP(&f.remove, "delete", "d", false, "remove the alias")
	cmd.Flags().SetInterspersed(false) // later flags belong to the inner command

	return cmd
}

// run removes, defines or lists aliases.
func (f *aliasFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	args, err := splitDefinition(args)
	switch {
	case err != nil:
		return cli.UsageErrorf(cmd, "%v", err)
	case f.remove && len(args) != 1:
		return cli.UsageErrorf(cmd, "expected one NAME, got %d arguments", len(args))
	case f.remove && a.Shell.Aliases[args[0]] == nil:
		return &cli.Failure{Op: "alias", Path: args[0], Err: errtext.New(cli.ErrNoJob, "no such alias")}
	case f.remove:
		delete(a.Shell.Aliases, args[0])
		return nil
	case len(args) == 1:
		return cli.UsageErrorf(cmd, "a command is missing after %s", args[0])
	case len(args) > 1:
		if a.Shell.Aliases == nil {
			a.Shell.Aliases = make(map[string][]string)
		}
		a.Shell.Aliases[args[0]] = slices.Clone(args[1:])
		return nil
	}

	var all []alias
	for _, name := range slices.Sorted(maps.Keys(a.Shell.Aliases)) {
		all = append(all, alias{name, shell.Quote(a.Shell.Aliases[name])})
	}
	return a.IO.Print(render.Table[alias]{
		Rows: render.Rows(all),
		Columns: []render.Column[alias]{
			{Name: "name", Cell: func(a alias) any { return a.Name }},
			{Name: "command", Cell: func(a alias) any { return a.Command }},
		},
	})
}

// splitDefinition converts an sh-style alias definition, NAME='COMMAND ARG…', into separate words. Other
// arguments are returned unchanged.
func splitDefinition(args []string) ([]string, error) {
	if len(args) == 0 {
		return nil, nil
	}
	name, text, ok := strings.Cut(args[0], "=")
	if !ok || name == "" {
		return args, nil
	}

	words, err := shell.Split(text)
	for _, word := range words {
		if slices.Contains([]string{"|", "||", "&", "&&", ">", ">>"}, word) || strings.HasSuffix(word, ";") {
			return nil, fmt.Errorf("an alias must be a single command, so it cannot contain %q", word)
		}
	}
	return slices.Concat([]string{name}, words, args[1:]), err
}

// expandAlias expands an alias at the start of words. Aliases may refer to other aliases, but each is
// expanded at most once.
func expandAlias(a *cli.App, words []string) []string {
	for seen := map[string]bool{}; len(words) > 0 && a.Shell.Aliases[words[0]] != nil && !seen[words[0]]; {
		seen[words[0]] = true
		words = slices.Concat(a.Shell.Aliases[words[0]], words[1:])
	}
	return words
}

// runWithAliases expands a leading alias in words and runs the command.
func runWithAliases(ctx context.Context, a *cli.App, words []string) int {
	return a.Run(ctx, expandAlias(a, words))
}
