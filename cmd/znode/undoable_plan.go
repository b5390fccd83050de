package znode

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/journal"
)

// undoablePlan is a plan with its undo record.
type undoablePlan struct {
	*backup.Plan

	path    string // where its znodes are
	undo    journal.Draft
	deleted []string
	show    backup.Progress // the bar of the current phase
}

// newUndoablePlan compares a tree with the ensemble. report, which may be nil, gets every step that writes.
func newUndoablePlan(ctx context.Context, a *cli.App, conn *ops.Conn, tree backup.Tree, opts backup.ImportOptions, report func(backup.Step)) (*undoablePlan, error) {
	p := &undoablePlan{path: opts.Path}
	if p.path == "" {
		p.path = tree.Root()
	}
	bar := a.Progress("compared", 0)
	defer bar.Stop()
	p.show = bar.Show
	opts.Progress = func(phase string, done int) { p.show(phase, done) }
	opts.Report = func(s backup.Step) {
		p.keep(s)
		if report != nil && (s.Action == backup.Create || s.Action == backup.Change || s.Action == backup.Delete) {
			bar.Stop() // from here on the output shows the progress
			report(s)
		}
	}
	opts.Memory = importMarks(a)
	var err error
	p.Plan, err = backup.NewPlan(ctx, conn, tree, opts)
	return p, err
}

// keep adds a step to the undo record.
func (p *undoablePlan) keep(s backup.Step) {
	switch s.Action {
	case backup.Create:
		p.undo.Add(journal.Change{Path: s.Path, New: &journal.State{Data: s.New.Data, ACL: aclOf(s.New)}})
	case backup.Change:
		if s.Old == nil {
			p.undo.Fail(&ops.Error{Op: "get", Path: s.Path, Err: ops.ErrNoAuth})
			return
		}
		acl := aclOf(s.New)
		if s.Old.AnyACL {
			acl = s.Old.ACL
		}
		p.undo.Add(journal.Change{Path: s.Path, Old: &journal.State{Data: s.Old.Data, ACL: s.Old.ACL}, New: &journal.State{Data: s.New.Data, ACL: acl}})
	case backup.Delete:
		if len(p.deleted) <= journal.MaxZnodes {
			p.deleted = append(p.deleted, s.Path)
		}
	}
}

// undoError returns why the plan could not be undone, or nil.
func (p *undoablePlan) undoError() error {
	if len(p.deleted)+p.undo.Len() > journal.MaxZnodes {
		p.undo.Fail(journal.ErrTooMuch)
	}
	return p.undo.Err()
}

// run carries the plan out, after it has stored the old state of the znodes for undo.
func (p *undoablePlan) run(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn) error {
	p.save(ctx, a, cmd, conn)
	return p.write(ctx, a)
}

func (p *undoablePlan) write(ctx context.Context, a *cli.App) error {
	bar := a.Progress("written", 0)
	defer bar.Stop()
	p.show = bar.Show
	return p.Run(ctx)
}

func (p *undoablePlan) save(ctx context.Context, a *cli.App, cmd *cobra.Command, conn *ops.Conn) {
	if p.undoError() == nil && len(p.deleted) > 0 {
		old, err := journal.Current(ctx, conn, p.deleted...)
		if err != nil {
			p.undo.Fail(err)
		}
		for i, state := range old {
			if state != nil {
				p.undo.Add(journal.Change{Path: p.deleted[i], Old: state})
			}
		}
	}
	saveForUndo(a, cmd, p.path, &p.undo)
}
