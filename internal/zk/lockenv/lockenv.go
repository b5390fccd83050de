// Package lockenv passes the list of the locks that enclose a process through its environment.
//
// The variable has a line for each znode, the outermost first. A line that is no path names the
// ensemble of the znodes after it: the servers with their chroot, and after a tab the context.
package lockenv

import (
	"slices"
	"strings"
)

// Variable is the name of the list in the environment.
const Variable = "ZOOCTL_FENCE_NODES"

// BarrierVariable has the znodes by which a process is a member of barriers, one on each line. They fence no write.
const BarrierVariable = "ZOOCTL_BARRIER_NODES"

// Ensemble is where a lock is. The zero value is unknown.
type Ensemble struct {
	Servers string // as --servers takes them
	Context string // or ""
}

// Lock is a znode that exists while the process may write.
type Lock struct {
	Ensemble
	Node string // inside the chroot
}

// Parse reads a value of the variable.
func Parse(value string) (locks []Lock) {
	var at Ensemble
	for line := range strings.SplitSeq(value, "\n") {
		if strings.HasPrefix(line, "/") {
			locks = append(locks, Lock{at, line})
		} else {
			at.Servers, at.Context, _ = strings.Cut(line, "\t")
		}
	}
	return locks
}

// Only returns a value of the variable with only some of its znodes.
func Only(value string, nodes []string) string {
	var lines []string
	for _, l := range Parse(value) {
		if slices.Contains(nodes, l.Node) {
			lines = append(lines, l.line(), l.Node)
		}
	}
	return strings.Join(lines, "\n")
}

func (e Ensemble) line() string { return strings.TrimSuffix(e.Servers+"\t"+e.Context, "\t") }

// On returns env with the ensemble of the znodes that Add gets next.
func On(env []string, e Ensemble) []string { return Add(env, e.line()) }

// Add returns env with more znodes.
func Add(env []string, nodes ...string) []string { return AddTo(env, Variable, nodes...) }

// AddTo returns env with more lines in a variable.
func AddTo(env []string, variable string, more ...string) []string {
	lines := append([]string{Lookup(env, variable)}, more...)
	return append(slices.Clip(env), variable+"="+strings.TrimPrefix(strings.Join(lines, "\n"), "\n"))
}

// Lookup returns the last value of a variable in env.
func Lookup(env []string, name string) string {
	for _, v := range slices.Backward(env) {
		if value, ok := strings.CutPrefix(v, name+"="); ok {
			return value
		}
	}
	return ""
}
