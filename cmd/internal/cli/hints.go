package cli

import (
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/text/hints"
)

// Addressed adds this invocation's ensemble and authentication flags to each command suggested in hint, so
// that the user can run it as printed. Settings from the shell or the environment are omitted because they
// still apply.
//
// At the interactive prompt, the leading "zooctl" is dropped. It is kept elsewhere, since a script may pass
// the output to sh.
func (o *IO) Addressed(hint string) string {
	var flags []string
	e := o.line.Ensemble
	// If flag parsing failed before it reached the ensemble flags, take their values from the tokenized line. A value
	// with "@" is left out, because it may contain a password.
	if value := o.line.parsed.Value; e.Count() == 0 && o.line.flags == nil && !strings.Contains(value("servers"), "@") {
		e = Ensemble{Servers: value("servers"), Cluster: value("cluster"), Context: value("context")}
	}

	switch {
	case e.Servers != "":
		flags = []string{"--servers", target.RedactServers(e.Servers)}
	case e.Cluster != "":
		flags = []string{"--cluster", e.Cluster}
	case e.Context != "":
		flags = []string{"--context", e.Context}
	}

	flags = append(flags, o.connectionFlags()...)
	hint = hints.WithTargetFlags(hint, flags)
	if o.shell.AtPrompt() && o.Terminal {
		return o.shell.adaptForShell(hint)
	}
	return hint
}

// connectionFlags returns the arguments that repeat this invocation's connection settings, such as --auth.
func (o *IO) connectionFlags() (flags []string) {
	given := explicitConnectionFlags(o.line.flags)
	for _, name := range slices.Sorted(maps.Keys(given)) {
		for _, value := range given[name] {
			if !token.TakesValue(o.line.flags.Lookup(name)) {
				flags = append(flags, strings.TrimSuffix("--"+name+"="+value, "=true"))
			} else {
				flags = append(flags, "--"+name, value)
			}
		}
	}
	return flags
}

// SharedConnectionFlags returns the connection flags that also apply to the ensemble of a location. If isContext is
// true, the location names a context. See [App.InContext].
func (o *IO) SharedConnectionFlags(isContext bool) []string {
	if o.line.authFlagsScope.Count() > 0 || (isContext && o.line.Ensemble.Count() > 0) {
		return nil
	}
	return o.connectionFlags()
}

// adaptForShell removes the leading "zooctl" from the commands quoted in message when running inside zooctl's
// shell.
func (s *ShellState) adaptForShell(message string) string {
	if s.InShell {
		return hints.ForShell(message)
	}
	return message
}

// noticeWithHint is like [IO.Notice], but first adds the ensemble flags to any command that message
// suggests.
func (o *IO) noticeWithHint(message string) { o.Notice(o.Addressed(message)) }

// destinationFlags returns the flags that select cmd's destination ensemble if its last argument specifies
// one, as in "cp /a prod:/a".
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
	return []string{"--servers", target.RedactServers(prefix)}
}

// locationDeniedHint names no command, because an error does not say which location's ensemble has denied access.
const locationDeniedHint = "the znode's ACL must grant access to the login for its location, which comes from its context or from --auth"

// namesEnsemble reports whether an argument of cmd is a location with an ensemble, as in "prod:/a".
func namesEnsemble(cmd *cobra.Command) bool {
	if cmd == nil {
		return false
	}
	for i, arg := range cmd.Flags().Args() {
		if prefix, _, found := argument.CutEnsemble(arg); found && prefix != ":" && spec.Of(cmd).KindAt(i) == spec.Location {
			return true
		}
	}
	return false
}

// hintApplies reports whether the flag that a hint suggests can be added to cmd. That flag is onlyFlag if
// set, or else the hint's first word. A hint that suggests no flag always applies.
func hintApplies(cmd *cobra.Command, hint, onlyFlag string) bool {
	if cmd == nil {
		return true
	}
	if onlyFlag == "servers" && (cmd.Flags().Changed("context") || cmd.Flags().Changed("cluster")) {
		return false // the flags are mutually exclusive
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
