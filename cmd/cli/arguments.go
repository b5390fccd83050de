package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/localpath"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/lazyregexp"
)

// atPrompt reports whether a user has typed the line, in a shell or in browse.
func (a *App) atPrompt() bool { return a.Shell.Interactive && a.Shell.Sources == 0 }

// resolveArguments rewrites the paths among the arguments and flags of cmd, before cmd reads them.
func (a *App) resolveArguments(cmd *cobra.Command) (err error) {
	args := cmd.Flags().Args() // cobra passes this slice to the command
	if dash := cmd.ArgsLenAtDash(); dash >= 0 && spec.Has(cmd, spec.Program) {
		args = args[:dash]
	}
	declared := spec.Of(cmd)
	for i, arg := range args {
		if args[i], err = a.resolve(cmd, declared.KindAt(i), arg); err != nil {
			return err
		}
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		if kind := spec.KindOf(f); kind != spec.Word {
			value, _ := a.resolve(cmd, kind, f.Value.String()) // only sides fail
			if value != f.Value.String() {
				err = cmp.Or(err, f.Value.Set(value))
			}
		}
	})
	for i, identity := range a.auth {
		a.auth[i] = localpath.ExpandReference(a.Shell.Getenv, identity)
	}
	a.tls.Password = localpath.ExpandReference(a.Shell.Getenv, a.tls.Password)
	a.tls.CAPassword = localpath.ExpandReference(a.Shell.Getenv, a.tls.CAPassword)
	return err
}

func (a *App) resolve(cmd *cobra.Command, kind spec.Kind, arg string) (string, error) {
	switch kind {
	case spec.Znode, spec.Pattern:
		return a.withoutFinalSlash(cmd, arg), nil
	case spec.File, spec.Source:
		if a.atPrompt() {
			arg = strings.TrimPrefix(arg, "@")
		}
		return a.LocalPath(arg), nil
	case spec.Location:
		return a.resolveSide(cmd, arg)
	}
	return arg, nil
}

// withoutFinalSlash removes the slash that Tab adds after a parent. A script that writes keeps it,
// and is refused: "rm -r /app/$NAME" with an empty NAME must not delete /app.
func (a *App) withoutFinalSlash(cmd *cobra.Command, path string) string {
	trimmed := strings.TrimSuffix(path, "/")
	switch {
	case trimmed == "", strings.HasSuffix(trimmed, "/"):
		return path
	case cmd.Flags().Changed("sequential"): // the number is the whole name
		return path
	case a.atPrompt(), spec.OnlyReads(cmd):
		return trimmed
	}
	return path
}

// otherEnsemble matches a side such as CONTEXT:/path or HOST:PORT/path.
var otherEnsemble = lazyregexp.New(`^(:|[^/@][^/]*:(?:\d{3,5})?)(/.*)$`)

// resolveSide decides whether a relative name is a znode or a local folder.
func (a *App) resolveSide(cmd *cobra.Command, arg string) (string, error) {
	if _, _, ok := a.DiskSide(arg); ok {
		return arg, nil
	}
	if m := otherEnsemble().FindStringSubmatch(arg); m != nil {
		return m[1] + a.withoutFinalSlash(cmd, m[2]), nil
	}
	switch {
	case arg == "" || arg == "-":
		return arg, nil
	case arg[0] == '@':
		return localpath.ExpandReference(a.Shell.Getenv, arg), nil
	case a.LocalPath(arg) != arg:
		return "@" + a.LocalPath(arg), nil
	case arg[0] == '/' || a.atPrompt():
		return a.Path(a.withoutFinalSlash(cmd, arg)), nil
	case a.Shell.Dir != "/" || a.Shell.PreviousDir != "":
		name := strings.TrimSuffix(arg, "/")
		return "", UsageErrorf(cmd, "after cd, %s has two meanings: type %s for the znode, or @%s for a local file (@%s/ for a folder)",
			arg, a.Path(name), name, name)
	}
	return arg, nil
}

// LocalPath replaces "~" at the start of a file's name by the home folder.
func (a *App) LocalPath(name string) string { return localpath.Expand(a.Shell.Getenv, name) }
