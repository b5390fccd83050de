package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/flagusage"
)

// writeCommandFlags adds the flags of cmd. Flags that appear in its usage line or examples are listed first.
func (p *helpPage) writeCommandFlags(cmd *cobra.Command) {
	const shortList = 6 // up to this many flags share one heading
	all, common := cmd.LocalFlags(), spec.CommonFlags(cmd)
	var elsewhere []string
	for _, t := range topicsOf(cmd) {
		elsewhere = append(elsewhere, t.flags...)
	}
	common = slices.DeleteFunc(common, func(f *pflag.Flag) bool { return slices.Contains(elsewhere, f.Name) })

	var others []*pflag.Flag
	all.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && f.Name != "help" && !slices.Contains(common, f) && !slices.Contains(elsewhere, f.Name) {
			others = append(others, f)
		}
	})

	switch flags := slices.Concat(common, others); {
	case len(flags) == 0:
	case len(flags) <= shortList || len(common) == 0 || len(others) < 2:
		p.writeHeading("Flags")
		p.writeFlags(flags)
	default:
		p.writeHeading("Flags")
		p.writeFlagsAligned(common, flagColumn(flags))
		p.writeHeading("More flags")
		p.writeFlagsAligned(others, flagColumn(flags))
	}

	for _, t := range topicsOf(cmd) {
		if t.flags != nil {
			p.writeHangingIndent("      ", "--"+strings.Join(t.flags, ", --")+": see 'zooctl help "+t.name+"'")
		}
	}
}

// writeGlobalFlags adds the global authentication and TLS flags if auth is set, and the remaining global flags
// otherwise.
func (p *helpPage) writeGlobalFlags(root *cobra.Command, auth bool) {
	all := root.PersistentFlags()
	flags := namedFlags(all, []string{"servers", "context", "cluster", "output", "yes", "auth", "tls"})
	all.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden && !slices.Contains(flags, f) {
			flags = append(flags, f)
		}
	})

	family := func(f *pflag.Flag) int {
		name, _, _ := strings.Cut(f.Name, "-")
		return slices.Index([]string{"auth", "tls", "kerberos"}, name)
	}
	flags = slices.DeleteFunc(flags, func(f *pflag.Flag) bool { return (family(f) >= 0) != auth })
	slices.SortStableFunc(flags, func(a, b *pflag.Flag) int { return family(a) - family(b) })

	p.writeHeading("Flags")
	p.writeFlags(flags)
}

func namedFlags(all *pflag.FlagSet, names []string) (flags []*pflag.Flag) {
	for _, name := range names {
		flags = append(flags, all.Lookup(name))
	}
	return flags
}

func (p *helpPage) writeFlags(flags []*pflag.Flag) { p.writeFlagsAligned(flags, flagColumn(flags)) }

func (p *helpPage) writeFlagsAligned(flags []*pflag.Flag, column int) {
	for _, f := range flags {
		term, meaning := describeFlag(f)
		p.writeItem(term, column, meaning)
	}
}

// flagColumn returns where the descriptions of flags start.
func flagColumn(flags []*pflag.Flag) int {
	const minColumn, maxColumn = 10, 30
	column := minColumn
	for _, f := range flags {
		if term, _ := describeFlag(f); len(term)+4 <= maxColumn {
			column = max(column, len(term)+4)
		}
	}
	return column
}

// describeFlag returns a flag's syntax and its description, including the default. pflag takes the value's
// placeholder from the backquoted word in the usage string. If that word is only a prefix, as in "`TIME`:
// wait at most this long", it is removed from the description.
func describeFlag(f *pflag.Flag) (term, meaning string) {
	alone := pflag.NewFlagSet("", pflag.ContinueOnError)
	alone.AddFlag(f)
	line := flagusage.List(alone)
	name := strings.Index(line, "--")
	term, meaning, _ = strings.Cut(line[name:], "  ")
	value, _ := pflag.UnquoteUsage(f)
	return strings.TrimPrefix(line[:name], "  ") + term, strings.TrimPrefix(strings.TrimSpace(meaning), value+": ")
}
