package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const (
	moveBelow  hints.Hint = "`zooctl mv {from} {below}` moves the znode below it; `zooctl cp {from} {to}` merges the two"
	mergeFirst hints.Hint = "`zooctl diff {from} {to}` compares the two; `zooctl cp {from} {to} --overwrite` merges them, with the values of the source; after that, `zooctl mv {from} {to}` deletes the source"
)

// toSubtree moves the subtree within its ensemble or to another one.
func (m *move) toSubtree(ctx context.Context) error {
	target, err := m.to.Ensemble.Conn(ctx)
	if err != nil {
		return err
	}
	if overlap, err := m.source.Overlaps(ctx, target, m.to.Path); overlap {
		return m.to.UsageErrorf("%s and %s overlap: move the subtree to a third path first", m.from.Path, m.to.Path)
	} else if err != nil {
		return err
	}
	makePlan := m.planFirst
	if m.resumed {
		makePlan = m.planRest
	}
	plan, err := makePlan(ctx, target)
	if err == nil {
		err = m.gate.Move(m.source, plan, mutation.MoveSteps{
			Copying: func(ctx context.Context) error { return m.begin(ctx, target.Identities()) },
			Copied:  m.markCopied,
		})
	}
	if err == nil && !m.opts.DryRun {
		m.to.Notice(fmt.Sprintf("moved %s to %s", mutation.Znodes(m.source.Len()), describe(m.to)))
	}
	return err
}

// planFirst plans a move that replaces nothing, and mixes no znodes.
func (m *move) planFirst(ctx context.Context, target *ops.Conn) (*mutation.Plan, error) {
	stranger, shared, err := compareChildren(ctx, target, m.to.Path, m.source)
	if err != nil {
		return nil, err
	}
	plan, err := planSubtree(ctx, m.to, m.source, m.opts)
	bad, differs := errors.AsType[*backup.DiffersError](err)
	if stranger == "" && differs {
		return nil, m.to.Fail(m.to.Path, differsFromSource(bad), mergeFirst.With(m.from.Arg, m.to.Arg))
	}
	if stranger == "" || (err != nil && !differs) || (err == nil && m.looksInterrupted(plan)) {
		return plan, err
	}
	var hint string
	switch {
	case !shared && ops.Base(m.from.Path) != ops.Base(m.to.Path): // TO is meant as the parent
		hint = moveBelow.With(m.from.Arg, strings.TrimSuffix(m.to.Arg, "/")+"/"+ops.Base(m.from.Path), m.to.Arg)
	case m.hasHadChildren():
		hint = mergeFirst.With(m.from.Arg, m.to.Arg)
	}
	err = errtext.New(ops.ErrNodeExists, "it has other children, such as %s, and TO is the new path of the znode itself", stranger)
	return nil, m.to.Fail(m.to.Path, err, hint)
}

// looksInterrupted reports whether the source looks like what a move without a record has copied and not deleted yet.
func (m *move) looksInterrupted(plan *mutation.Plan) bool {
	return plan.Changes() == 0 && m.hasHadChildren()
}

func (m *move) hasHadChildren() bool { return m.source.Len() > 1 || m.source.RootStat().Cversion > 0 }

// compareChildren returns the name of a child of the znode at path that the root of source lacks, or "", and whether
// the two have a child in common.
func compareChildren(ctx context.Context, conn *ops.Conn, path string, source backup.Tree) (other string, shared bool, err error) {
	found, err := conn.ReadAll(ctx, []string{path}, ops.Want{Children: true})
	if err != nil || len(found[0].Children) == 0 { // the plan reports a znode that cannot be read
		return "", false, err
	}
	own := make(map[string]bool)
	for n, err := range source.Nodes(ctx) {
		if err != nil {
			return "", false, err
		}
		if ops.Parent(n.Path) == source.Root() {
			own[ops.Base(n.Path)] = true
		}
	}
	children := len(found[0].Children)
	others := slices.DeleteFunc(found[0].Children, func(name string) bool { return own[name] })
	if len(others) > 0 {
		other = slices.Min(others)
	}
	return other, len(others) < children, nil
}

// rest is a plan that finishes an earlier move.
type rest struct {
	plan       *mutation.Plan
	steps      []backup.Step // without their znodes
	deleted    []string
	edited     string // the first znode that differs from the source, and that the move has not written
	incomplete bool   // the target lacks what the earlier move has meant to write
}

// planRest plans to bring the copies of an earlier move up to date. Until they have been complete, no move has deleted
// at the source, so the copy of a znode that is gone there is deleted too.
func (m *move) planRest(ctx context.Context, target *ops.Conn) (*mutation.Plan, error) {
	prune := !m.record.Copied
	r, err := m.compareRest(ctx, prune)
	if prune && (err != nil || r.plan.Unread() != nil || (len(r.deleted) > 0 && !(r.incomplete && m.hasWrittenAll(ctx, target, r.deleted)))) {
		r, err = m.compareRest(ctx, false)
	}
	switch {
	case err != nil:
		return nil, err
	case r.edited != "":
		err := errtext.New(ops.ErrNodeExists, "another client has written it, and it differs from the source")
		return nil, m.to.Fail(r.edited, err, mergeFirst.With(m.from.Arg, m.to.Arg))
	}
	m.record.Copied = m.record.Copied || !r.incomplete
	if m.opts.Report != nil {
		for _, s := range r.steps {
			m.opts.Report(s)
		}
	}
	return r.plan, nil
}

func (m *move) compareRest(ctx context.Context, prune bool) (r rest, err error) {
	opts := m.opts
	opts.Overwrite, opts.Prune = true, prune
	opts.Report = func(s backup.Step) {
		r.steps = append(r.steps, backup.Step{Action: s.Action, Path: s.Path})
		switch {
		case s.Action == backup.Delete:
			r.deleted = append(r.deleted, s.Path)
		case s.Action == backup.Create:
			r.incomplete = r.incomplete || (s.New != nil && m.earlier.hasWritten(m.to.Path, *s.New))
		case s.Old == nil || !m.earlier.hasWritten(m.to.Path, *s.Old):
			r.edited = cmp.Or(r.edited, s.Path)
		}
	}
	r.plan, err = planSubtree(ctx, m.to, m.source, opts)
	return r, err
}

// hasWrittenAll reports whether znodes of the target have the values that the earlier move has written. The plan
// deletes them only if they have not changed since before this reading.
func (m *move) hasWrittenAll(ctx context.Context, target *ops.Conn, paths []string) bool {
	const perRead = 1000
	for some := range slices.Chunk(paths, perRead) {
		found, err := target.ReadAll(ctx, some, ops.Want{Data: true})
		if err != nil {
			return false
		}
		for i, f := range found {
			if f.Err != nil || !m.earlier.hasWritten(m.to.Path, backup.Node{Path: some[i], Data: f.Data}) {
				return false
			}
		}
	}
	return true
}
