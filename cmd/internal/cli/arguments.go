package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// argumentChecker resolves and validates the arguments of a command before the command runs.
type argumentChecker struct {
	shell    *ShellState
	settings *Settings
	line     *Invocation
	io       *IO
	sessions *Sessions

	inContext func(name string) *Sessions // for arguments with a CONTEXT: prefix
}

func (a *App) newArgumentChecker() *argumentChecker {
	return &argumentChecker{
		shell:     a.Shell,
		settings:  &a.Settings,
		line:      &a.Line,
		io:        &a.IO,
		sessions:  &a.Sessions,
		inContext: func(name string) *Sessions { return &a.InContext(name).Sessions },
	}
}

// argumentResolver rewrites a command's arguments according to their declared kinds.
type argumentResolver struct {
	argument.Reader

	ensembles []Ensemble // one per znode argument; the zero value means the command's default ensemble
}

// resolveArguments rewrites the paths among the arguments and flags of cmd in place, so that commands need not
// interpret what the user typed. The declared kind of each argument says whether it is a znode, a local file or a
// location. For example, the znode argument prod:/app becomes /app, and selects the context prod as --context would.
func (c *argumentChecker) resolveArguments(cmd *cobra.Command) (err error) {
	l := argumentResolver{
		Getenv:    c.shell.Getenv,
		Dir:       c.shell.Dir,
		AfterCd:   c.shell.Dir != "/" || c.shell.PreviousDir != "",
		AtPrompt:  c.shell.AtPrompt(),
		OnlyReads: spec.OnlyReads(cmd),
		KeepSlash: cmd.Flags().Changed("sequential"),
	}

	args := ownArguments(cmd) // modified in place: cobra later passes this same slice to the command
	declared := spec.Of(cmd)
	if err := rejectDashAsOutput(cmd, declared, args); err != nil {
		return err
	}

	for i := 0; i < len(args) && err == nil; i++ {
		if args[i] == "!" && declared.KindAt(i) == spec.Pattern && len(args) > 1 && !l.OnlyReads {
			return UsageErrorf(cmd, "this command cannot exclude paths with an exclamation mark, which only the find command supports; use an absolute path for a znode of that name")
		}
		args[i], err = l.resolve(declared.KindAt(i), args[i])
	}

	cmd.Flags().Visit(func(f *pflag.Flag) {
		if kind := spec.KindOf(f); kind != spec.Word {
			value, failed := l.resolve(kind, f.Value.String())
			err = cmp.Or(err, failed, f.Value.Set(value))
		}
	})

	for i, identity := range c.settings.auth {
		c.settings.auth[i] = userdir.ExpandReference(c.shell.Getenv, identity)
	}
	c.settings.tls.Password = userdir.ExpandReference(c.shell.Getenv, c.settings.tls.Password)
	c.settings.tls.CAPassword = userdir.ExpandReference(c.shell.Getenv, c.settings.tls.CAPassword)

	if err := cmp.Or(err, c.checkRelativePaths(cmd, args)); err != nil {
		return err
	}
	return l.chooseEnsemble(cmd, c.line.Ensemble)
}

// rejectDashAsOutput rejects "-" as an output file or directory. The user would expect output on stdout and get none.
func rejectDashAsOutput(cmd *cobra.Command, declared spec.Command, args []string) (err error) {
	const reason = `this output cannot be written to stdout; use ./- for a file or directory named "-"`

	if last := len(declared.Args) - 1; declared.Traits&spec.WritesLastArgument != 0 && last < len(args) {
		if args[last] == "-" || (args[last] == "@-" && declared.KindAt(last) == spec.Location) {
			if declared.KindAt(last) == spec.Location {
				return UsageErrorf(cmd, "%s: %s", args[last], strings.Replace(reason, "./-", "@./-", 1))
			}
			return UsageErrorf(cmd, "%s: %s", args[last], reason)
		}
	}

	cmd.Flags().Visit(func(f *pflag.Flag) {
		if spec.IsOutputFile(f) && f.Value.String() == "-" {
			err = UsageErrorf(cmd, "--%s -: %s", f.Name, reason)
		}
	})
	return err
}

// ownArguments returns the positional arguments of cmd, excluding a child command after "--".
func ownArguments(cmd *cobra.Command) []string {
	args := cmd.Flags().Args()
	if dash := cmd.ArgsLenAtDash(); dash >= 0 && spec.Has(cmd, spec.Program) {
		return args[:dash]
	}
	return args
}

func (r *argumentResolver) resolve(kind spec.Kind, arg string) (string, error) {
	switch kind {
	case spec.Znode, spec.Pattern:
		path, on, err := r.Znode(arg)
		r.ensembles = append(r.ensembles, on)
		return path, err
	case spec.File:
		return r.File(arg)
	case spec.Source:
		if strings.HasPrefix(arg, ":/") {
			r.ensembles = append(r.ensembles, Ensemble{})
		}
		return r.Source(arg), nil
	case spec.Location:
		return r.Location(arg)
	}
	return arg, nil
}

// chooseEnsemble converts the CONTEXT: prefix of the znode arguments into --context. All paths must refer to
// the same ensemble.
func (r *argumentResolver) chooseEnsemble(cmd *cobra.Command, byFlag Ensemble) error {
	i := slices.IndexFunc(r.ensembles, func(e Ensemble) bool { return e.Count() > 0 })
	if i < 0 {
		return nil
	}

	on := r.ensembles[i]
	switch name := on.Context; {
	case spec.Of(cmd).Access == spec.AccessLocal, spec.Has(cmd, spec.ShellOnly):
		return UsageErrorf(cmd, "this command does not accept an ensemble prefix: remove '%[1]s:', or use an absolute path if the prefix is really a znode name", name)
	case byFlag == on && !slices.ContainsFunc(r.ensembles, func(e Ensemble) bool { return e != on && e.Count() > 0 }):
		return nil
	case byFlag.Count() > 0, slices.ContainsFunc(r.ensembles, func(e Ensemble) bool { return e != on }):
		if byFlag.Count() == 0 {
			return UsageErrorf(cmd, "all paths must be on one ensemble, but only some of them have the prefix '%[1]s:', which selects the context (saved connection) %[1]s: put '%[1]s:' before every path, or run a separate command for each ensemble; if the prefix is part of a znode name, use an absolute path", name)
		}
		return UsageErrorf(cmd, "this command works on one ensemble, but '%[1]s:' conflicts with another path or flag: put '%[1]s:' before every path, and omit flags that select an ensemble; if the prefix is part of a znode name, use an absolute path", name)
	}
	return cmd.Flags().Set("context", on.Context)
}
