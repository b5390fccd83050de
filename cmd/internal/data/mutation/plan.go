package mutation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/ops/lockout"
	"github.com/zooctl/zooctl/internal/text/shellquote"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// Plan holds the writes that make an ensemble's znodes match a source tree.
type Plan struct {
	change

	// LostCounters is for the command to report. It is empty if the user has waived the counters with a limit of 0.
	LostCounters LostCounters

	counterSteps  int64
	gate          *Gate
	plan          *backup.Plan
	conn          *ops.Conn
	pathsToDelete []string
	opened        []string
	pruned        int // number of znodes deleted so far
	started       bool
	bar           Bar // progress bar of the current phase
}

// NewPlan compares a tree with the ensemble. It writes nothing, so the safeguards do not apply. If report is
// not nil, it is called for every step that would write.
func (g *Gate) NewPlan(ctx context.Context, conn *ops.Conn, tree backup.Tree, opts backup.ImportOptions, report func(backup.Step)) (*Plan, error) {
	p := &Plan{gate: g, conn: conn, bar: g.Progress("compared", 0)}
	defer p.bar.Stop()

	p.subject = cmp.Or(opts.Path, tree.Root())
	p.draft = &journal.Draft{}
	p.pathsWithNewACL = make(map[string]bool)
	p.refresh = p.draft.Verify

	review := newPlanReview(ctx, conn, p.subject, tree.Root())
	if len(opts.Ignore.Paths) > 0 {
		review.matchTally.CheckReach(p.subject, tree.Root())
	}

	opts.Report = func(s backup.Step) {
		review.checkStep(ctx, s)
		p.recordStep(s)
		if report != nil {
			p.reportStep(ctx, s, report)
		}
	}
	if err := p.compare(ctx, tree, opts); err != nil {
		return p, err
	}

	p.bar.Stop()
	p.lockoutMessage = review.acls.lockoutMessage()
	return p, g.reportReview(review, p.Unread() == nil)
}

// compare compares tree with the ensemble, and stores the result in p.plan. The callbacks that it adds to opts
// stay in use during [Plan.Run].
func (p *Plan) compare(ctx context.Context, tree backup.Tree, opts backup.ImportOptions) error {
	opts.RefuseEmpty = true
	opts.Memory = p.gate.Imports
	opts.OnMessage = p.gate.Notice
	opts.Progress = p.showProgress
	if opts.MaxAdvance >= 0 {
		opts.OnCounters = p.recordCounters
	}

	var err error
	p.plan, err = backup.NewPlan(ctx, p.conn, tree, opts)
	if wrong, ok := errors.AsType[*lockout.PasswordError](err); ok {
		hint := "check the password; add --map-acl " + shellquote.Word("digest:"+wrong.User+"=auth:") + " to use the password of --auth instead, or pass both passwords with --auth"
		return &failure.Failure{Op: p.gate.Command, Path: wrong.Path, Err: wrong, Hint: hint}
	}
	return err
}

// showProgress updates the progress bar, and remembers how many znodes have been deleted.
func (p *Plan) showProgress(phase string, done int) {
	if phase == "deleted" {
		p.pruned = done
	}
	p.bar.Show(phase, done)
}

func (p *Plan) recordCounters(r backup.CounterReport) {
	p.counterSteps += r.Steps
	p.LostCounters.add(r)
}

// reportStep passes s to report if s would write. The creation of the plan's root also creates its missing parents,
// which have no steps of their own, so they are reported first.
func (p *Plan) reportStep(ctx context.Context, s backup.Step, report func(backup.Step)) {
	writes := s.Action == backup.Create || s.Action == backup.Change || s.Action == backup.Delete
	if !writes {
		return
	}

	p.bar.Stop() // from here on the output shows the progress

	if s.Action == backup.Create && s.Path == p.subject {
		for _, parent := range slices.Backward(missingParents(ctx, p.conn, s.Path)) {
			report(backup.Step{Action: backup.Create, Path: parent})
		}
	}
	report(s)
}

// Counts returns the number of znodes for each action. After Run, it counts only the deletions that
// succeeded.
func (p *Plan) Counts() backup.Counts {
	n := p.plan.Counts()
	if p.started {
		n[backup.Delete] = p.pruned
	}
	return n
}

// Changes returns how many znodes the plan creates, changes or deletes.
func (p *Plan) Changes() int {
	n := p.Counts()
	return n[backup.Create] + n[backup.Change] + n[backup.Delete]
}

// Advances returns the number of znodes whose version or sequence counter the plan raises to match the
// source.
func (p *Plan) Advances() int { return p.plan.Advances() }

// Opened returns the restricted znodes that are open to every client in the source. See [backup.Step.Opens].
func (p *Plan) Opened() []string { return p.opened }

// Unread returns an [ops.Failures] that lists the znodes that could not be read for comparison, or nil.
func (p *Plan) Unread() error { return p.plan.Unread() }

// recordStep records the undo data for one step of the plan, and what the command has to report about it.
func (p *Plan) recordStep(s backup.Step) {
	if s.Opens {
		p.opened = append(p.opened, s.Path)
	}

	switch s.Action {
	case backup.Create:
		p.draft.Add(journal.Change{Path: s.Path, New: stateOf(s.New)})
	case backup.Change:
		if s.Old == nil {
			p.draft.Fail(&ops.Error{Op: "get", Path: s.Path, Err: ops.ErrNoAuth})
			return
		}

		next := stateOf(s.New)
		if s.Old.AnyACL {
			next.ACL = s.Old.ACL
		}
		if p.gate.DryRun != nil && !backup.SameACL(s.Old.ACL, next.ACL) {
			p.pathsWithNewACL[s.Path] = true
		}
		p.draft.Add(journal.Change{Path: s.Path, Old: stateOf(s.Old), New: next})
	case backup.Delete:
		if len(p.pathsToDelete) <= journal.MaxZnodes {
			p.pathsToDelete = append(p.pathsToDelete, s.Path)
		}
	}
}

func stateOf(n *backup.Node) *journal.State {
	s := &journal.State{Data: n.Data, ACL: n.ACL}
	if s.ACL == nil {
		s.ACL = wire.WorldACL()
	}
	if s.Data == nil && !n.Null {
		s.Data = []byte{}
	}
	return s
}

// completeDraft adds the undo data that the comparison did not read: the missing parents and the old state of
// the znodes to prune. It does nothing in a dry run.
func (p *Plan) completeDraft(ctx context.Context, conn *ops.Conn) error {
	if p.gate.DryRun != nil {
		return nil
	}
	if p.Counts()[backup.Create] > 0 {
		addMissingParents(ctx, conn, p.draft, p.subject)
	}
	_, err := p.draft.AddDeletions(ctx, conn, p.pathsToDelete)
	return err
}

// PreserveRoot rejects a plan that deletes every znode below "/". An unset shell variable in the path can
// produce such a plan.
func (p *Plan) PreserveRoot() error {
	n := p.plan.Counts()
	shared := n[backup.Keep] + n[backup.Change] + n[backup.Finish] + n[backup.Unread] // includes "/" itself
	if p.subject == "/" && n[backup.Delete] > 0 && shared <= 1 {
		return &ops.Error{Op: p.gate.Command, Path: "/", Err: ErrDeletesEverything}
	}
	return nil
}

// Run executes the plan. If ask is true, it prompts on a terminal even if the ensemble is not protected.
func (p *Plan) Run(ask bool) error {
	p.gate.announceSteps(p.counterSteps)
	if lost := p.LostCounters; p.gate.DryRun != nil && len(lost.Skipped) > 0 {
		p.gate.Notice(fmt.Sprintf("%v; --max-advance %d advances all counters", lost.SkippedError(), lost.Needed))
	}

	if err := p.gate.Do(p.completeDraft); err != nil {
		return err
	}

	n := p.Counts()
	if p.Changes() == 0 && n[backup.Finish]+p.plan.Advances() > 0 {
		p.draft.Fail(errors.New("the command's only changes cannot be undone: it advances sequence counters or completes an interrupted command"))
	}

	p.alwaysConfirm = ask && p.Changes() > 0
	p.promptDescription = fmt.Sprintf("creates %d, changes %d and deletes %d znodes in %s", n[backup.Create], n[backup.Change], n[backup.Delete], p.gate.Ensemble)
	p.write = p.run
	return p.gate.confirmAndApply(&p.change)
}

func (p *Plan) run(ctx context.Context, conn *ops.Conn) error {
	p.bar = p.gate.newWriteProgressBar("written", 0)
	p.started = true
	err := p.plan.Run(ctx)
	p.bar.Stop()

	if created, changed := p.plan.Written(); display.Aborted(err) && created+changed+p.pruned > 0 {
		progress := fmt.Sprintf("%s: created %d, changed %d, deleted %d", FormatZnodeCount(created+changed+p.pruned), created, changed, p.pruned)
		p.gate.reportPartialProgress(ctx, p.subject, progress, err)
	}

	p.gate.forgetUndeleted(&p.change, p.draft, err)
	p.discardIfRejected(ctx, conn, err)
	return err
}

// discardIfRejected removes the plan's journal entry if the servers rejected its first write.
func (p *Plan) discardIfRejected(ctx context.Context, conn *ops.Conn, err error) {
	if isRejection(err) && p.draft.Err() == nil && p.draft.Verify(ctx, conn) == nil {
		p.gate.discardUndo(&p.change)
	}
}
