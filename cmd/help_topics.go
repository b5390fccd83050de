package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/config"
)

// topic is a help page about a subject common to several commands.
type topic struct {
	name, title string
	keywords    string // space-separated search terms that the title lacks
	text        string
	write       func(p *helpPage, a *cli.App, root *cobra.Command) // adds generated content after text

	// appliesTo selects the commands that link to the topic without declaring spec.HelpTopic.
	appliesTo func(*cobra.Command) bool
	// flags are documented in the topic instead of on those commands' pages.
	flags []string
}

var topics = []topic{
	{
		name:  "commands",
		title: "All commands, with one-line summaries",
		text:  "'zooctl help COMMAND' explains a command.",
		write: func(p *helpPage, _ *cli.App, root *cobra.Command) { p.writeSubcommands(root) },
	},
	{
		name:     "flags",
		title:    "Global flags, and how zooctl selects an ensemble",
		text:     flagsHelp,
		keywords: "options environment variables timeout",
		write:    func(p *helpPage, _ *cli.App, root *cobra.Command) { p.writeGlobalFlags(root, false) },
	},
	{
		name:     "auth",
		title:    "Passwords, TLS and Kerberos",
		text:     authHelp,
		keywords: "authentication login credentials security ssl mtls sasl digest certificate keytab keystore",
		write:    func(p *helpPage, _ *cli.App, root *cobra.Command) { p.writeGlobalFlags(root, true) },
	},
	{name: "contexts", title: "The configuration file for contexts, with an example", write: (*helpPage).writeContextsHelp},
	{name: "patterns", title: "Glob patterns: paths with * and **", keywords: "glob wildcard", text: patternsHelp, appliesTo: takesArgKind(spec.Pattern)},
	{
		name:      "conditions",
		title:     "More ways to select znodes with find",
		text:      conditionsHelp,
		appliesTo: hasFlag("min-depth"),
		flags:     []string{"iname", "path", "regex", "type", "children", "ephemeral", "sequential", "owner", "acl"},
	},
	{
		name:      "locations",
		title:     "Subtrees, files and directories as arguments",
		text:      locationsHelp,
		appliesTo: func(c *cobra.Command) bool { return takesArgKind(spec.Location, spec.Source)(c) || hasFlag("at")(c) },
	},
	{
		name:      "running",
		title:     "Signals, the watchdog, and how jobs are stopped",
		text:      runningJobsHelp,
		appliesTo: hasFlag("no-guard"),
		flags:     []string{"grace", "leftovers", "on-suspend", "signal-scope", "no-guard", "status-fd"},
	},
	{name: "once", title: "Jobs that must succeed once, or once per period", keywords: "cron", text: onceHelp, appliesTo: hasFlag("once-per")},
	{name: "fencing", title: "Fencing tokens and late writes", text: fencingHelp},
	{name: "workers", title: "How workers of queues and pools run a command", text: workersHelp, appliesTo: hasFlag("until-empty")},
	{
		name:     "deployment",
		title:    "Services under systemd and in Kubernetes",
		text:     deploymentHelp,
		keywords: "systemd systemctl kubernetes k8s docker",
	},
	{
		name:      "engines",
		title:     "Embedded and Apache servers in local clusters",
		text:      enginesHelp,
		appliesTo: hasFlag("super"),
		flags:     []string{"engine", "dist", "tick", "super"},
	},
	{name: "faults", title: "Rules that inject faults into requests", text: faultsHelp, appliesTo: hasFlag("fault")},
	{name: "sweep", title: "Finding client bugs by making each request fail in turn", text: sweepHelp, appliesTo: hasFlag("sweep")},
	{name: "keys", title: "Key bindings of the interactive shell", write: (*helpPage).writeShellHelp},
	{name: "output", title: "Terminals, pipes, JSON and YAML", keywords: "format", text: outputHelp},
	{
		name:  "exit-codes",
		title: "The exit codes of all commands",
		text:  exitCodesHelp,
		write: func(p *helpPage, _ *cli.App, _ *cobra.Command) { p.writeExitCodes(nil) },
	},
	{name: "manual", title: "Where to find the guides and the reference", keywords: "docs documentation tutorial", text: manualHelp},
}

func hasFlag(name string) func(*cobra.Command) bool {
	return func(c *cobra.Command) bool { return c.Flags().Lookup(name) != nil }
}

func takesArgKind(kinds ...spec.Kind) func(*cobra.Command) bool {
	return func(c *cobra.Command) bool {
		return slices.ContainsFunc(spec.Of(c).Args, func(arg spec.Arg) bool { return slices.Contains(kinds, arg.Kind) })
	}
}

// topicsOf returns the help topics that cmd's page links to.
func topicsOf(cmd *cobra.Command) []topic {
	declared := spec.Of(cmd).Topics
	return slices.DeleteFunc(slices.Clone(topics), func(t topic) bool {
		return !slices.Contains(declared, t.name) && (t.appliesTo == nil || !t.appliesTo(cmd))
	})
}

func (p *helpPage) writeTopic(t topic, a *cli.App, root *cobra.Command) {
	if t.text != "" {
		p.writeProse(t.text)
	}
	if t.write != nil {
		t.write(p, a, root)
	}
	if t.flags != nil {
		p.writeHeading("Flags")
		p.writeFlags(namedFlags(firstCommand(root, t.appliesTo).Flags(), t.flags))
	}
}

// firstCommand returns the first command at or below c that matches, or nil.
func firstCommand(c *cobra.Command, matches func(*cobra.Command) bool) *cobra.Command {
	if matches(c) {
		return c
	}
	for _, sub := range c.Commands() {
		if found := firstCommand(sub, matches); found != nil {
			return found
		}
	}
	return nil
}

func (p *helpPage) writeContextsHelp(a *cli.App, _ *cobra.Command) {
	p.writeProse("A context stores the servers and settings of an ensemble under a name. 'zooctl context add' writes it to " +
		a.Shell.Dirs().ContextFile() + `, which you can also edit. Only the "servers" field is required. Flags
and environment variables override the other fields. The file never contains secrets.
`)
	for line := range strings.Lines(config.Example) {
		field, comment, ok := strings.Cut(line, "# ")
		if ok && len(line) > p.width {
			p.writeComment(strings.TrimSuffix(field, strings.TrimLeft(field, " ")), strings.TrimSpace(comment))
			line = strings.TrimRight(field, " ") + "\n"
		}
		p.WriteString(line)
	}
}
