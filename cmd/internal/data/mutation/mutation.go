// Package mutation is the one way by which commands change znodes.
//
// Each method of [Gate] selects znodes and merges overlaps. Then it hands a change to admitAndRun, which checks the
// guards, asks once, saves the old state for undo, and writes. A change that is not saved leaves a mark in the
// journal instead.
package mutation

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/journal"
)

// The refusals of the guards.
var (
	ErrReadOnly  = errors.New("refused: the connection is read-only")
	ErrProtected = errors.New("refused: the context is protected")
)

// Ensemble is the target of a change, with its guards.
type Ensemble struct {
	Servers   string // as --servers takes them
	Context   string // may be empty
	Name      string // for messages
	ReadOnly  bool
	Protected bool
}

func (e Ensemble) String() string {
	if e.Protected {
		return "the protected " + e.Name
	}
	return e.Name
}

// Bar shows the progress of long work.
type Bar interface {
	Set(done int)
	Show(phase string, done int)
	Stop()
}

// NoProgress is a [Gate.Progress] that shows nothing.
func NoProgress(string, int) Bar { return hiddenBar{} }

type hiddenBar struct{}

func (hiddenBar) Set(int)          {}
func (hiddenBar) Show(string, int) {}
func (hiddenBar) Stop()            {}

// Work is a step that needs the servers.
type Work = func(context.Context, *ops.Conn) error

// Gate admits the changes of one command to one ensemble.
type Gate struct {
	Command  string
	Ensemble Ensemble
	Journal  journal.Journal
	Imports  backup.Memory // may be nil

	// DryRun, if set, gets the writes instead of the servers. No guard applies then, and the journal stays as it is.
	DryRun *dryrun.Log

	Confirmed bool                        // the user has agreed, by --yes or by an answer
	Ask       func(question string) error // nil without a terminal
	Typed     bool                        // a user has typed the command, even if its input is a pipe
	Notice    func(message string)
	Progress  func(phase string, total int) Bar

	// Do runs work on the session. Questions come between its calls, so that they use up no timeout.
	Do func(Work) error
}

// Check refuses what no answer could allow. Commands call it early, to spare the user needless work.
func (g *Gate) Check() error {
	switch {
	case g.Ensemble.ReadOnly:
		return &ops.Error{Op: g.Command, Path: g.Ensemble.Name, Err: ErrReadOnly}
	case g.Ensemble.Protected && !g.Confirmed && !g.onTerminal():
		return &ops.Error{Op: g.Command, Path: g.Ensemble.Name, Err: ErrProtected}
	}
	return nil
}

// Admit checks the guards for a command that cannot say yet what it will write.
func (g *Gate) Admit() error {
	_, err := g.admit(&change{})
	return err
}

// Mark stands for an unsaved command in the journal.
type Mark struct {
	g *Gate
	c change
}

// Unsaved admits a command that does its own writing, and leaves its mark.
func (g *Gate) Unsaved() (*Mark, error) {
	if err := g.Admit(); err != nil {
		return nil, err
	}
	m := &Mark{g: g}
	g.save(&m.c)
	return m, nil
}

// Done takes the result of the command, and removes the mark after a refusal.
func (m *Mark) Done(err error) {
	if _, partial := errors.AsType[ops.Failures](err); !partial && isRefusal(err) {
		m.g.discard(&m.c)
	}
}

func (g *Gate) onTerminal() bool { return g.Ask != nil }

// needsConfirmation reports whether a change needs an answer.
func (g *Gate) needsConfirmation(risky bool) bool {
	return g.onTerminal() && !g.Confirmed && (risky || g.Ensemble.Protected)
}

// change is a selection on its way through the gate.
type change struct {
	subject string // the paths, for the journal
	effect  string // for the question: "deletes /a from cluster dev"
	risky   bool   // ask on every ensemble
	lockout string // what the session loses by a new ACL, which undo cannot take back; or ""
	source  *Gate  // the other ensemble of a move

	draft   *journal.Draft // nil leaves only a mark
	valueOf string         // the znode, if the change only sets one value
	refresh Work           // runs after a question, which may have taken long; may be nil
	write   Work

	saved  journal.Entry // its ID is 0 until the draft is saved
	unmark []func()
	warned bool // the user knows that undo cannot restore the change
}

// gates returns the gates of all ensembles that c changes.
func (g *Gate) gates(c *change) []*Gate {
	if c.source == nil {
		return []*Gate{g}
	}
	return []*Gate{g, c.source}
}

func (g *Gate) admitAndRun(c *change) error {
	if g.DryRun != nil {
		return g.record(c)
	}
	asked, err := g.admit(c)
	if err != nil {
		return err
	}
	return g.Do(func(ctx context.Context, conn *ops.Conn) error {
		if asked && c.refresh != nil {
			if err := c.refresh(ctx, conn); err != nil {
				return err
			}
		}
		g.save(c)
		return c.write(ctx, conn)
	})
}

func (g *Gate) admit(c *change) (asked bool, err error) {
	for _, side := range g.gates(c) {
		if err := side.Check(); err != nil {
			return false, err
		}
		asked = asked || side.needsConfirmation(c.risky || (c.lockout != "" && g.Typed)) // a script on a terminal is only warned
	}
	if !asked {
		return false, nil
	}
	question := g.Command + " " + cmp.Or(c.effect, "writes to "+g.Ensemble.String()) + "."
	if c.lockout != "" {
		question += " This cannot be undone: " + c.lockout + "."
	} else if err := g.checkUndoable(c); err != nil {
		question += " This cannot be undone: " + err.Error() + "."
		c.warned = true
	}
	err = g.Ask(question)
	g.Confirmed = err == nil
	return true, err
}

// isRefusal reports whether a request has certainly changed nothing.
func isRefusal(err error) bool {
	refusals := []error{
		ops.ErrNoNode, ops.ErrNodeExists, ops.ErrNotEmpty, ops.ErrBadVersion, ops.ErrNoAuth, ops.ErrBadPath, ops.ErrBadArguments,
		ops.ErrTooLarge, ops.ErrInvalidACL, ops.ErrNoChildrenForEphemerals, ops.ErrNoServer, ops.ErrFenced, ops.ErrNoFence,
	}
	return slices.ContainsFunc(refusals, func(r error) bool { return errors.Is(err, r) })
}
