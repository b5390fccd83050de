//go:build unix

package runner

import (
	"crypto/rand"
	"os"
	"os/exec"
	"strings"
)

// EnvRun is the variable that marks the processes of a command. If zooctl runs under another zooctl,
// the value has a mark for each, with "/" between them. A process without the variable is found as
// long as it stays in the group, or its parent lives.
const EnvRun = "ZOOCTL_RUN"

// marked returns env with a new mark, and the mark.
func marked(env []string) (with []string, mark string) {
	if env == nil {
		env = os.Environ()
	}
	mark = rand.Text()
	value := mark
	for _, v := range env {
		if above, ok := strings.CutPrefix(v, EnvRun+"="); ok {
			value = above + "/" + mark
		}
	}
	// Environ keeps the last value of each name. Shells would do that too, but other programs read the first.
	all := exec.Cmd{Env: append(env[:len(env):len(env)], EnvRun+"="+value)}
	return all.Environ(), mark
}

// isMarked reports whether an environment has the mark of a command, and whether other marks follow:
// the process then belongs to another zooctl that the command runs.
func isMarked(environ []byte, mark string) (is, theirs bool) {
	for v := range strings.SplitSeq(string(environ), "\x00") {
		if value, ok := strings.CutPrefix(v, EnvRun+"="); ok {
			_, after, found := strings.Cut(value, mark)
			is, theirs = found, found && after != ""
		}
	}
	return is, theirs
}
