package location

import (
	"context"
	"fmt"
	"io"

	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops"
)

// Ensemble is what a side needs of its ensemble. Two are equal if the user has named the ensemble only once.
type Ensemble interface {
	Conn(ctx context.Context) (*ops.Conn, error)
	Keep(ctx context.Context, service bool) *target.Sessions
	// MaxValue is the size of the largest value, in bytes.
	MaxValue(ctx context.Context) int
	// Gate checks nothing yet.
	Gate() (*mutation.Gate, error)
	// CheckGuards refuses at once what the guards of the gate forbid.
	CheckGuards() error
}

// Names resolves what the arguments of a command refer to.
type Names interface {
	InContext(name string) Ensemble
	OnServers(servers string) Ensemble
	IsEnsemble(name string) bool // a context or a local cluster
	DiskSide(arg string) (dir, path string, ok bool)
	LocalPath(name string) string
}

// Env is what the sides of one command share.
type Env struct {
	Names

	Command  string   // for messages
	Home     Ensemble // that of a path without a context
	In       io.Reader
	StateDir string // for what outlasts the command; may be ""
	Notice   func(message string)
	Progress func(phase string, total int) mutation.Bar

	At         datadir.Point // at which data directories are read
	SkipQuotas bool          // say nothing about the quotas of a subtree
}

// Fail returns err as a failure of the command at a path or file. hint may be "".
func (e *Env) Fail(path string, err error, hint string) error {
	return &failure.Failure{Op: e.Command, Path: path, Err: err, Hint: hint}
}

// FailWithoutFlag is Fail with the hint that a flag has an effect. A command that lacks the flag shows no hint.
func (e *Env) FailWithoutFlag(path string, err error, flag, effect string) error {
	return &failure.Failure{Op: e.Command, Path: path, Err: err, Hint: "--" + flag + " " + effect, HintFlag: flag}
}

// UsageErrorf returns a mistake in the arguments.
func (e *Env) UsageErrorf(format string, args ...any) error {
	return e.Fail("", &failure.UsageError{Reason: fmt.Sprintf(format, args...), Hint: failure.HelpHint(e.Command)}, "")
}

// Subtree returns the side at a path of the home ensemble.
func (e *Env) Subtree(path string) Side {
	return Side{Env: e, Ensemble: e.Home, Znode: true, Path: path, Arg: path}
}

// File returns the side of a file or folder.
func (e *Env) File(name string) Side { return Side{Env: e, Ensemble: e.Home, Path: name, Arg: name} }
