package znode

import (
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// patternsOf applies [cli.ShellState.Pattern] to each argument. If args is empty, it returns the current znode. For the
// commands of zkCli.sh, each pattern matches only its own text.
func patternsOf(a *cli.App, args []string) []string {
	patterns := a.Shell.Paths(args)
	for i, path := range patterns {
		if a.Line.Parsed().LiteralPaths {
			patterns[i] = pattern.Anchor(path, path)
		} else {
			patterns[i] = a.Shell.Pattern(path)
		}
	}
	return patterns
}

// isGlob reports whether text has a special character and is a well-formed pattern.
func isGlob(text string) bool {
	if !pattern.HasMeta(text) {
		return false
	}

	_, err := pattern.ParsePath(text)
	return err == nil
}

// splitPatterns separates the literal paths among texts from the globs. As in all commands, a glob is literal if a
// znode with exactly that path exists. A malformed glob is literal too, because its znode may be created later.
func splitPatterns(texts []string, exists func(path string) (bool, error)) (paths, globs []string, err error) {
	for _, text := range texts {
		path := pattern.Plain(text)
		isPath := !isGlob(text)
		if !isPath {
			if isPath, err = exists(path); err != nil {
				return nil, nil, err
			}
		}

		if isPath {
			paths = append(paths, path)
		} else {
			globs = append(globs, text)
		}
	}
	return paths, globs, nil
}
