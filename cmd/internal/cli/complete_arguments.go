package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// completeByKind installs argument completion on cmd and its subcommands, based on the declared argument
// kinds.
func (c *Completer) completeByKind(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		c.completeByKind(sub)
	}

	if spec.Of(cmd).Access == spec.AccessNone {
		return
	}

	own := cmd.ValidArgsFunction
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		kind := spec.Of(cmd).KindAt(len(args))
		_, _, onDisk := c.app.Shell.DiskSide(word)
		_, _, namesEnsemble := argument.CutEnsemble(word)

		switch {
		case spec.Has(cmd, spec.Program) && c.app.Line.parsed.HasDoubleDash():
			return nil, cobra.ShellCompDirectiveDefault // the child command and its arguments
		case onDisk && kind != spec.Word && !kind.IsZnode() && cmd.Flags().Lookup("at") != nil:
			return argument.Reader{Getenv: c.app.Shell.Getenv}.CompleteDisk(word), cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
		case strings.HasPrefix(word, "@") && kind != spec.Word && !kind.IsZnode() && !c.app.Shell.InShell:
			return argument.Reader{Getenv: c.app.Shell.Getenv}.CompleteAtFile(word), cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
		case kind == spec.Location, namesEnsemble && (kind == spec.Source || (kind.IsZnode() && strings.Contains(word, ":/"))):
			return c.completeLocation(cmd, word)
		case kind.IsZnode():
			return c.completePath(cmd, word)
		case kind == spec.File, kind == spec.Source:
			return nil, cobra.ShellCompDirectiveDefault
		case own == nil:
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return own(cmd, args, word)
	}
}

// wordsToComplete installs completion functions in the command tree and returns the arguments for cobra's
// completion command. partial is the word being completed.
func (c *Completer) wordsToComplete(root *cobra.Command, partial string) []string {
	c.completeByKind(root)

	read := c.app.Line.parsed
	flag := read.PartialValue(partial)
	var complete cobra.CompletionFunc
	if flag.Kind == token.Flag {
		complete = c.valueCompletion(read.Command, flag.Declared)
	}
	if complete == nil {
		return append(read.ForCompletion(), partial)
	}

	// Complete the flag value as the argument of a temporary hidden command. Registering a flag completion
	// function would leak: cobra keeps those for the life of the process, and every invocation creates new
	// flags.
	values := &cobra.Command{Use: "__value", Hidden: true}
	values.Flags().AddFlagSet(read.Command.LocalFlags())
	values.ValidArgsFunction = func(values *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		return complete(values, nil, flag.Value)
	}
	root.AddCommand(values)

	given := slices.DeleteFunc(slices.Clone(read.Tokens), func(t token.Token) bool { return t.Kind != token.Flag || t.LacksValue() })
	return slices.Concat([]string{values.Use}, token.Join(given), []string{"--", ""})
}

// valueCompletion returns the completion function for a flag's value, or nil to complete local files.
func (c *Completer) valueCompletion(cmd *cobra.Command, flag *pflag.Flag) cobra.CompletionFunc {
	choices := spec.ChoicesOf(flag)
	switch global := cmd.Root().PersistentFlags(); {
	case flag == global.Lookup("context"):
		return c.Contexts
	case flag == global.Lookup("cluster"):
		return CompleteClusters
	case flag == global.Lookup("output"):
		choices = slices.Concat(render.Formats(), spec.Of(cmd).Formats)
	case flag.Name == fieldFlag:
		return func(cmd *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
			return c.completeField(cmd, flag, word)
		}
	case spec.KindOf(flag).IsZnode():
		return func(cmd *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
			return c.completePath(cmd, word)
		}
	case spec.KindOf(flag) == spec.Source:
		return c.completeSource
	case choices == nil:
		return nil
	}

	_, isList := flag.Value.(pflag.SliceValue)
	return func(_ *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
		earlier := ""
		if isList {
			earlier = word[:strings.LastIndexByte(word, ',')+1]
		}

		var matches []string
		for _, choice := range choices {
			if strings.HasPrefix(earlier+choice, word) {
				matches = append(matches, earlier+choice)
			}
		}
		return matches, cobra.ShellCompDirectiveNoFileComp
	}
}

// completeSource completes data directories after "disk:", znodes after "CONTEXT:/", and local files
// otherwise.
func (c *Completer) completeSource(cmd *cobra.Command, _ []string, word string) ([]string, cobra.ShellCompDirective) {
	if _, _, onDisk := c.app.Shell.DiskSide(word); onDisk {
		return argument.Reader{Getenv: c.app.Shell.Getenv}.CompleteDisk(word), cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
	}
	if _, _, namesEnsemble := argument.CutEnsemble(word); namesEnsemble {
		return c.completeLocation(cmd, word)
	}
	return nil, cobra.ShellCompDirectiveDefault
}

// completeLocation completes word as [argument.Reader.Location] would interpret it. It queries the ensemble
// of a named context, but never connects to a server address, which may be incomplete.
func (c *Completer) completeLocation(cmd *cobra.Command, word string) ([]string, cobra.ShellCompDirective) {
	if prefix, path, found := argument.CutEnsemble(word); found {
		name, ok := strings.CutSuffix(prefix, ":")
		if !ok || name == "" {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		paths, directive := NewCompleter(c.app.InContext(name)).completePath(cmd, path)
		for i := range paths {
			paths[i] = prefix + paths[i]
		}
		return paths, directive
	}

	local := strings.HasPrefix(word, "@") || strings.HasPrefix(word, "~")
	switch {
	case strings.HasPrefix(word, "/"), c.app.Shell.AtPrompt() && !local:
		return c.completePath(cmd, word)
	case word == "":
		return c.completePath(cmd, "/")
	}
	return nil, cobra.ShellCompDirectiveDefault
}
