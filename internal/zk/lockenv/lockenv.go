// Package lockenv passes inherited locks, which an ancestor process holds, to child processes in
// environment variables.
//
// [LocksVariable] has one line per lock znode, outermost first. A line that does not start with "/" identifies
// the ensemble of the znodes that follow it. It contains the connection string and, optionally, a tab and the
// zooctl context name.
package lockenv

import (
	"slices"
	"strings"
)

// Environment variables that tell a job which lock it runs under. With several locks, the paths and znodes are
// separated by newlines.
const (
	PathVariable  = "ZOOCTL_LOCK_PATH" // the path of the lock
	NodeVariable  = "ZOOCTL_LOCK_NODE" // the holder's znode, or the first one if there are several for one lock
	FenceVariable = "ZOOCTL_FENCE"     // the fencing token, in decimal
)

// LocksVariable is the environment variable that lists the inherited locks.
const LocksVariable = "ZOOCTL_FENCE_NODES"

// BarrierVariable is the environment variable that lists a process's barrier member znodes, one per line.
// Unlike inherited locks, these znodes do not have to exist for the process to write.
const BarrierVariable = "ZOOCTL_BARRIER_NODES"

// Ensemble identifies the servers that store a lock. The zero value means unknown.
type Ensemble struct {
	Servers string // connection string, as for --servers
	Context string // zooctl context name, or ""
}

// Lock is an inherited lock. The process may write only while the lock's znode exists.
type Lock struct {
	Ensemble
	Node string // relative to the chroot
}

// Parse parses the value of [LocksVariable].
func Parse(value string) (locks []Lock) {
	var ensemble Ensemble
	for line := range strings.SplitSeq(value, "\n") {
		if strings.HasPrefix(line, "/") {
			locks = append(locks, Lock{ensemble, line})
		} else {
			ensemble.Servers, ensemble.Context, _ = strings.Cut(line, "\t")
		}
	}
	return locks
}

// Filter returns a value for [LocksVariable] that keeps only the given znodes from value.
func Filter(value string, nodes []string) string {
	var lines []string
	for _, l := range Parse(value) {
		if slices.Contains(nodes, l.Node) {
			lines = append(lines, l.headerLine(), l.Node)
		}
	}
	return strings.Join(lines, "\n")
}

func (e Ensemble) headerLine() string { return strings.TrimSuffix(e.Servers+"\t"+e.Context, "\t") }

// WithEnsemble returns a copy of env in which znodes added later by [Add] belong to e.
func WithEnsemble(env []string, e Ensemble) []string { return Add(env, e.headerLine()) }

// Add returns a copy of env with nodes appended to [LocksVariable].
func Add(env []string, nodes ...string) []string { return AddTo(env, LocksVariable, nodes...) }

// AddTo returns a copy of env with lines appended to the named variable.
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
