package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/hints"
)

const listMatches hints.Hint = "name one znode at a time; `zooctl ls -d {pattern}` lists the matches"

// checkStars finds a pattern among the arguments that take none. "*" may be part of a name, so a path counts as a
// pattern only if no znode has that name and others match it.
//
// A name such as *.example.com gets only a warning: the znode of an idle recipe is absent, whatever its neighbours
// are called. A name of nothing but stars is refused, except where the command may create it.
func (a *App) checkStars(cmd *cobra.Command) error {
	declared := spec.Of(cmd)
	if declared.Access < spec.AccessRead {
		return nil
	}
	for i, arg := range ownArguments(cmd) {
		kind := declared.KindAt(i)
		if !strings.Contains(arg, "*") || (kind != spec.Znode && kind != spec.Location) {
			continue
		}
		on, path := a, a.Path(arg)
		if kind == spec.Location {
			if on, path = a.znodeOfLocation(arg); on == nil {
				continue
			}
		}
		match := on.matchOfStars(cmd, path)
		if match == "" {
			continue
		}
		reason := fmt.Sprintf(`this command takes no pattern, so "*" does not stand for %s`, match)
		isSource := kind == spec.Location && i == 0
		mayCreate := declared.Access >= spec.AccessMayWrite && !spec.Has(cmd, spec.CreatesNothing) && !isSource
		if !hasBareStar(path) || (mayCreate && (!a.atPrompt() || spec.Has(cmd, spec.NamesNewZnodes))) {
			a.Warn(Label(CommandName(cmd), path) + reason + "; it is part of the name")
			continue
		}
		return &Failure{Op: CommandName(cmd), Path: path, Err: &UsageError{Reason: reason, Hint: listMatches.With(starred(path))}}
	}
	return nil
}

// hasBareStar reports whether a name in path is "*" or "**".
func hasBareStar(path string) bool {
	return strings.Contains(path+"/", "/*/") || strings.Contains(path+"/", "/**/")
}

// znodeOfLocation returns the ensemble and the path of /PATH or CONTEXT:/PATH, and nil for other locations.
func (a *App) znodeOfLocation(arg string) (on *App, path string) {
	if strings.HasPrefix(arg, "/") {
		return a, arg
	}
	prefix, path, _ := argument.CutEnsemble(arg)
	name, named := strings.CutSuffix(prefix, ":")
	if _, _, onDisk := a.DiskSide(arg); onDisk || !named || name == "" {
		return nil, ""
	}
	return a.InContext(name), path
}

// starred returns path up to the end of its last name with a "*".
func starred(path string) string {
	last := strings.LastIndexByte(path, '*')
	rest, _, _ := strings.Cut(path[last+1:], "/")
	return path[:last+1] + rest
}

// matchOfStars returns a znode that the stars in path match, or "" if there is none or they are part of a name.
func (a *App) matchOfStars(cmd *cobra.Command, path string) string {
	if !strings.Contains(path, "*") {
		return ""
	}
	ctx, cancel := a.WithTimeout(cmd.Context())
	defer cancel()
	conn, err := a.Conn(ctx)
	if err != nil {
		return "" // the command reports that, or waits for the servers
	}
	matches, _ := conn.Glob(ctx, starred(path)) // what is no pattern is a name
	if len(matches) == 0 || matches[0] == starred(path) {
		return ""
	}
	return matches[0]
}
