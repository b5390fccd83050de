package cli

import (
	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/zk/pattern"
)

// Path converts arg to an absolute znode path. A relative path starts at the shell's working directory, or at
// "/" outside a shell. The result is not validated until an operation uses it.
func (s *ShellState) Path(arg string) string { return argument.Absolute(s.Dir, arg) }

// Pattern is like [ShellState.Path], but for an argument that may be a glob pattern. The components that it shares with the
// shell's working directory are marked as literal, so the result is meant for [ops.Conn.Glob] and other functions that
// take patterns. Use Path in messages.
func (s *ShellState) Pattern(arg string) string { return pattern.Anchor(s.Path(arg), s.Dir) }

// Paths applies [ShellState.Path] to each argument. If args is empty, it returns the working directory.
func (s *ShellState) Paths(args []string) []string {
	if len(args) == 0 {
		return []string{s.Dir}
	}

	paths := make([]string, len(args))
	for i, arg := range args {
		paths[i] = s.Path(arg)
	}
	return paths
}

// LocalPath expands a leading "~" in a file name to the home directory.
func (s *ShellState) LocalPath(name string) string { return userdir.Expand(s.Getenv, name) }

// DiskSide splits a location of the form disk:DIR[:/PATH]. It reports false for any other argument.
func (s *ShellState) DiskSide(arg string) (dir, path string, ok bool) {
	return argument.Reader{Getenv: s.Getenv}.SplitDiskLocation(arg)
}

// DataDirectory applies LocalPath to DIR, or to both of DATADIR,DATALOGDIR.
func (s *ShellState) DataDirectory(name string) string {
	return argument.Reader{Getenv: s.Getenv}.DataDirectory(name)
}

// Dirs returns zooctl's per-user directories.
func (s *ShellState) Dirs() config.Dirs { return config.Find(s.Getenv) }
