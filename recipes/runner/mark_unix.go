//go:build unix

package runner

import (
	"crypto/rand"
	"os"
	"strings"
	"syscall"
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
	return append(env[:len(env):len(env)], EnvRun+"="+value), mark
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

// signalAll sends s to the processes of a command, except for one. Processes of another zooctl,
// which the command runs, get signals from that one; only SIGKILL goes to all.
func signalAll(group int, mark string, s syscall.Signal, except int) {
	if group > 0 && except == 0 {
		_ = syscall.Kill(-group, s) // the whole group at once; it may have ended
	}
	for _, r := range family(group, mark) {
		if r.pid == except || r.undecided || r.theirs && s != syscall.SIGKILL || r.group == group && except == 0 {
			continue
		}
		_ = syscall.Kill(r.pid, s)
	}
}
