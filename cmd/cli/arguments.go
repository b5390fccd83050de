package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/internal/lazyregexp"
)

// argumentKind is what an argument names. The synopsis of a command tells it, so that all commands
// read and complete their paths in the same way.
type argumentKind int

const (
	otherArgument argumentKind = iota
	znodeArgument
	fileArgument
	sideArgument // a znode, also of another ensemble, or a local file or folder
)

func kindOf(placeholder string) argumentKind {
	name, _, _ := strings.Cut(strings.Trim(placeholder, "[]…"), "|")
	switch name {
	case "PATH":
		return znodeArgument
	case "F", "FILE", "DIR":
		return fileArgument
	case "FROM", "TO", "A", "B":
		return sideArgument
	}
	return otherArgument
}

// kindAt returns the kind of the argument of cmd with index n.
func kindAt(cmd *cobra.Command, n int) argumentKind {
	for i, word := range strings.Fields(cmd.Use)[1:] {
		if strings.HasPrefix(strings.TrimPrefix(word, "["), "-") {
			break
		}
		if i == n || strings.Contains(word, "…") {
			return kindOf(word)
		}
	}
	return otherArgument
}

// atPrompt reports whether a user has typed the line, in a shell or in browse.
func (a *App) atPrompt() bool { return a.Shell.Interactive && a.Shell.Sources == 0 }

// resolveArguments rewrites the paths among the arguments and flags of cmd, before cmd reads them.
func (a *App) resolveArguments(cmd *cobra.Command) (err error) {
	args := cmd.Flags().Args() // cobra passes this slice to the command
	if dash := cmd.ArgsLenAtDash(); dash >= 0 && strings.Contains(cmd.Use, "-- ") {
		args = args[:dash]
	}
	for i, arg := range args {
		if args[i], err = a.resolve(cmd, kindAt(cmd, i), arg); err != nil {
			return err
		}
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		if kind := kindOf(placeholder); f.Value.Type() == "string" && (kind == fileArgument || kind == znodeArgument) {
			value, _ := a.resolve(cmd, kind, f.Value.String()) // only sides fail
			if value != f.Value.String() {
				err = cmp.Or(err, f.Value.Set(value))
			}
		}
	})
	for i, identity := range a.auth {
		a.auth[i] = a.homeInReference(identity)
	}
	a.tls.Password = a.homeInReference(a.tls.Password)
	a.tls.CAPassword = a.homeInReference(a.tls.CAPassword)
	return err
}

func (a *App) resolve(cmd *cobra.Command, kind argumentKind, arg string) (string, error) {
	switch kind {
	case znodeArgument:
		return a.withoutFinalSlash(cmd, arg), nil
	case fileArgument:
		if a.atPrompt() {
			arg = strings.TrimPrefix(arg, "@")
		}
		return a.LocalPath(arg), nil
	case sideArgument:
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
	case a.atPrompt(), onlyReads(cmd):
		return trimmed
	}
	return path
}

// onlyReads reports whether cmd, with its flags, writes no znode, deletes no file and runs no program.
func onlyReads(cmd *cobra.Command) bool {
	const outcomeUnknown = 74 // only a write ends with it
	if cmd.ArgsLenAtDash() >= 0 || cmd.Name() == "mirror" {
		return false
	}
	if cmd.Name() == "find" {
		return !cmd.Flags().Changed("delete")
	}
	return cmd.Annotations["access"] == "reads" && !slices.Contains(ExitCodesOf(cmd), outcomeUnknown)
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
		return a.homeInReference(arg), nil
	case a.LocalPath(arg) != arg:
		return "@" + a.LocalPath(arg), nil
	case arg[0] == '/' || a.atPrompt():
		return a.Path(a.withoutFinalSlash(cmd, arg)), nil
	case a.Shell.Dir != "/" || a.Shell.PreviousDir != "":
		name := strings.TrimSuffix(arg, "/")
		return "", Misused(cmd, "after cd, %s has two meanings: type %s for the znode, or @%s for a local file (@%s/ for a folder)",
			arg, a.Path(name), name, name)
	}
	return arg, nil
}

// LocalPath replaces "~" at the start of a file's name by the home folder.
func (a *App) LocalPath(name string) string {
	if name != "~" && !strings.HasPrefix(name, "~/") {
		return name
	}
	return cmp.Or(a.Shell.Getenv("HOME"), a.Shell.Getenv("USERPROFILE"), "~") + name[1:]
}

// homeInReference applies LocalPath to the file in @FILE or SCHEME:@FILE.
func (a *App) homeInReference(text string) string {
	if before, file, ok := strings.Cut(text, "@"); ok {
		return before + "@" + a.LocalPath(file)
	}
	return text
}

// completeByKind makes cmd and the commands below it complete the paths that their synopses name.
func (a *App) completeByKind(cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		a.completeByKind(sub)
	}
	own := cmd.ValidArgsFunction
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, word string) ([]string, cobra.ShellCompDirective) {
		kind := kindAt(cmd, len(args))
		switch {
		case a.completesDisk(cmd, kind, word):
			return a.completeDisk(word)
		case kind == sideArgument:
			return a.completeSide(cmd, word)
		case kind == znodeArgument:
			return a.CompletePaths(ManyPaths)(cmd, args, word)
		case kind == fileArgument || own == nil:
			return nil, cobra.ShellCompDirectiveDefault
		}
		return own(cmd, args, word)
	}
}

// completePathFlag makes the value of a flag such as --path complete like an argument. The library
// would keep a function for a flag for as long as the program runs.
func (a *App) completePathFlag(root *cobra.Command) {
	words := a.Line.Words
	at := len(words) - 2
	if at < 1 || !strings.HasPrefix(words[at], "--") {
		return
	}
	cmd, _, _ := root.Find(words[1:at]) // the root takes any arguments
	flag := cmd.Flag(words[at][2:])
	if flag == nil {
		return
	}
	if placeholder, _ := pflag.UnquoteUsage(flag); kindOf(placeholder) == znodeArgument {
		cmd.ValidArgsFunction = a.CompletePaths(ManyPaths)
		a.Line.Words = slices.Delete(words, at, at+1)
	}
}

// completeSide offers what resolveSide takes the word for. It asks the ensemble of a context, but
// no server that is only half typed.
func (a *App) completeSide(cmd *cobra.Command, word string) ([]string, cobra.ShellCompDirective) {
	if m := otherEnsemble().FindStringSubmatch(word); m != nil {
		name, ok := strings.CutSuffix(m[1], ":")
		if !ok || name == "" {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		paths, directive := a.InContext(name).completePath(cmd, m[2])
		for i := range paths {
			paths[i] = m[1] + paths[i]
		}
		return paths, directive
	}
	local := strings.HasPrefix(word, "@") || strings.HasPrefix(word, "~")
	switch {
	case strings.HasPrefix(word, "/"), a.atPrompt() && !local:
		return a.completePath(cmd, word)
	case word == "":
		return a.completePath(cmd, "/")
	}
	return nil, cobra.ShellCompDirectiveDefault
}
