package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

const listMatches hints.Hint = "this command does not expand wildcards, so specify one znode at a time; run `zooctl ls -d {pattern}` to list the matching znodes"

// checkGlobs detects a glob in an argument that does not support patterns. "*" is legal in a znode name, so a
// path counts as a glob only if it does not exist literally and matches other znodes.
//
// A name such as *.example.com only gets a warning, because it may be the path of an idle recipe, whose znode
// does not exist. A bare "*" or "**" is rejected, unless the command may be meant to create it.
func (c *argumentChecker) checkGlobs(cmd *cobra.Command) error {
	declared := spec.Of(cmd)
	if declared.Access < spec.AccessRead {
		return nil
	}

	for i, arg := range ownArguments(cmd) {
		kind := declared.KindAt(i)
		if !strings.Contains(arg, "*") || (kind != spec.Znode && kind != spec.Location) {
			continue
		}

		on, path := c.sessions, c.shell.Path(arg)
		if kind == spec.Location {
			on, path = c.znodeOfLocation(arg)
			if on == nil {
				continue
			}
		}

		glob := c.shell.Pattern(path)
		match := on.firstGlobMatch(cmd, glob)
		if match == "" {
			continue
		}

		reason := fmt.Sprintf(`this command takes no pattern, so "*" does not stand for %s`, match)
		isSource := kind == spec.Location && i == 0
		mayCreate := declared.Access >= spec.AccessMayWrite && !spec.Has(cmd, spec.CreatesNothing) && !isSource
		if !hasBareStar(glob) || (mayCreate && (!c.shell.AtPrompt() || spec.Has(cmd, spec.NamesNewZnodes))) {
			c.io.ErrorWarning(Label(CommandName(cmd), path) + reason + "; it is part of the name")
			continue
		}
		return &Failure{Op: CommandName(cmd), Path: path, Err: &UsageError{Reason: reason, Hint: listMatches.With(globPrefix(path))}}
	}

	return nil
}

// hasBareStar reports whether a whole component of glob is the wildcard "*" or "**".
func hasBareStar(glob string) bool {
	_, rest := pattern.CutAnchor(glob)
	return strings.Contains(rest+"/", "/*/") || strings.Contains(rest+"/", "/**/")
}

// znodeOfLocation returns the ensemble and the path of /PATH or CONTEXT:/PATH, and nil for other locations.
func (c *argumentChecker) znodeOfLocation(arg string) (on *Sessions, path string) {
	if strings.HasPrefix(arg, "/") {
		return c.sessions, arg
	}
	prefix, path, _ := argument.CutEnsemble(arg)
	name, named := strings.CutSuffix(prefix, ":")
	if _, _, onDisk := c.shell.DiskSide(arg); onDisk || !named || name == "" {
		return nil, ""
	}
	return c.inContext(name), path
}

// globPrefix returns path up to and including the last component that contains "*".
func globPrefix(path string) string {
	last := strings.LastIndexByte(path, '*')
	rest, _, _ := strings.Cut(path[last+1:], "/")
	return path[:last+1] + rest
}

// firstGlobMatch returns a znode that matches glob. It returns "" if nothing matches or the name
// exists literally.
func (s *Sessions) firstGlobMatch(cmd *cobra.Command, glob string) string {
	if _, rest := pattern.CutAnchor(glob); !strings.Contains(rest, "*") {
		return ""
	}

	ctx, cancel := s.WithTimeout(cmd.Context())
	defer cancel()
	conn, err := s.Conn(ctx)
	if err != nil {
		return "" // the command itself will report the error or wait for the servers
	}

	matches, _ := conn.Glob(ctx, globPrefix(glob)) // an invalid pattern is treated as a literal name
	if len(matches) == 0 || matches[0] == pattern.Plain(globPrefix(glob)) {
		return ""
	}
	return matches[0]
}
