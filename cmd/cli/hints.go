package cli

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// Addressed returns the text of a hint in which each command has the flags with which this line has chosen its
// ensemble and logged in. What a shell or the environment has chosen holds for the user's next line anyway.
// For a user at the prompt, the commands lose the word zooctl. A script may pass an answer to sh.
func (a *App) Addressed(hint string) string {
	var flags []string
	e := a.Line.Ensemble
	if value := a.Line.read.Value; e.Count() == 0 && a.Line.flags == nil && !strings.Contains(value("servers"), "@") { // that may have a password
		e = Ensemble{Servers: value("servers"), Cluster: value("cluster"), Context: value("context")} // cobra has stopped at an earlier flag
	}
	switch {
	case e.Servers != "":
		flags = []string{"--servers", e.Servers}
	case e.Cluster != "":
		flags = []string{"--cluster", e.Cluster}
	case e.Context != "":
		flags = []string{"--context", e.Context}
	}
	given := givenFlags(a.Line.flags)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		for _, value := range given[name] {
			if !token.TakesValue(a.Line.flags.Lookup(name)) {
				flags = append(flags, strings.TrimSuffix("--"+name+"="+value, "=true"))
			} else {
				flags = append(flags, "--"+name, value)
			}
		}
	}
	if hint = hints.Address(hint, flags); a.atPrompt() && a.Terminal {
		return a.asTyped(hint)
	}
	return hint
}

// asTyped returns a message with its commands as they are typed where it is printed.
func (a *App) asTyped(message string) string {
	if a.Shell.InShell {
		return hints.ForShell(message)
	}
	return message
}

// advise is [App.Notice] for a message that may have a hint in it.
func (a *App) advise(message string) { a.Notice(a.Addressed(message)) }

// destinationFlags names the ensemble that cmd writes to, if its last argument has chosen one, as in cp /a prod:/a.
func destinationFlags(cmd *cobra.Command) []string {
	if cmd == nil || cmd.Flags().NArg() == 0 {
		return nil
	}
	last := cmd.Flags().NArg() - 1
	prefix, _, found := argument.CutEnsemble(cmd.Flags().Arg(last))
	switch name, isContext := strings.CutSuffix(prefix, ":"); {
	case !found || name == "" || spec.Of(cmd).KindAt(last) != spec.Location:
		return nil
	case isContext:
		return []string{"--context", name}
	}
	return []string{"--servers", prefix}
}

// canFollow reports whether cmd can take the flag that a hint suggests, if any: onlyFlag, or the one that the
// hint begins with.
func canFollow(cmd *cobra.Command, hint, onlyFlag string) bool {
	if cmd == nil {
		return true
	}
	if onlyFlag == "servers" && (cmd.Flags().Changed("context") || cmd.Flags().Changed("cluster")) {
		return false // they exclude each other
	}
	if onlyFlag != "" {
		flag := cmd.Flags().Lookup(onlyFlag)
		return flag != nil && !flag.Changed
	}
	word := hint[:strings.IndexAny(hint+" ", " =,")]
	if name, long := strings.CutPrefix(word, "--"); name == "" || (!long && (len(word) != len("-x") || word[0] != '-')) {
		return true
	}
	flag := token.FlagsOf(cmd)(word)
	return flag != nil && (!flag.Changed || token.TakesValue(flag) || strings.HasPrefix(hint, word+"="))
}
