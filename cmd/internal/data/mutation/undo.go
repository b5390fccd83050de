package mutation

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// The hint names the entry, because a second undo without a number would revert the previous command.
const undoWithCounters hints.Hint = "run `zooctl undo {entry} --max-advance {steps}` to restore all counters"

// Undo reverts the changes of a journal entry on this ensemble. If the entry is a move between ensembles,
// source is the Gate of the ensemble that the znodes came from. Otherwise it is nil. A dry run skips the
// safeguards.
func (g *Gate) Undo(e journal.Entry, source *Gate, opts journal.UndoOptions) (steps []journal.Step, err error) {
	return g.undo(e, source, "", opts)
}

// UndoLast is like [Gate.Undo] for an entry that the user did not select by number. If it can prompt, it asks for
// confirmation unless e is the latest remaining write from the user's terminal. If namedEnsemble is not "", only the
// writes to that connection string count.
func (g *Gate) UndoLast(e journal.Entry, source *Gate, namedEnsemble string, opts journal.UndoOptions) ([]journal.Step, error) {
	if !g.onTerminal() {
		return g.Undo(e, source, opts)
	}

	reason, err := g.reasonToAsk(e, namedEnsemble)
	if err != nil {
		return nil, err
	}
	return g.undo(e, source, reason, opts)
}

// undo implements [Gate.Undo]. If reasonToAsk is not empty, it asks for confirmation on any ensemble.
func (g *Gate) undo(e journal.Entry, source *Gate, reasonToAsk string, opts journal.UndoOptions) (steps []journal.Step, err error) {
	opts.OnMessage = g.Notice
	undo := func(ctx context.Context, conn *ops.Conn) (err error) {
		if source == nil {
			steps, err = g.Journal.Undo(ctx, conn, e.ID, opts)
			return err
		}
		return source.Do(func(ctx context.Context, from *ops.Conn) (err error) {
			opts.Source = from
			steps, err = g.Journal.Undo(ctx, conn, e.ID, opts)
			return err
		})
	}

	write := func(ctx context.Context, conn *ops.Conn) error {
		var reverted atomic.Int64
		opts.OnRevert = func(znodes int) { reverted.Add(int64(znodes)) }
		err := undo(ctx, conn)
		if n := int(reverted.Load()); err != nil && n > 0 {
			g.reportPartialProgress(ctx, strconv.Itoa(e.ID), display.CountPhrase(n, "znode", "reverted"), err)
		}
		return err
	}

	c := &change{sourceGate: source, write: write, draft: &journal.Draft{}} // Undo saves its own journal entry

	// If restoring the ACLs would lock the session out, report that before anything is changed.
	if changed := g.changedACLs(e); len(changed) > 0 {
		dryRun := opts.DryRun
		opts.DryRun = true
		err = g.Do(func(ctx context.Context, conn *ops.Conn) error {
			if checkRestoredACLs(ctx, conn, changed, nil).lockouts == 0 {
				return nil
			}
			// This dry run finds the changes that still need undoing.
			if err := undo(ctx, conn); err != nil || len(steps) == 0 {
				return err
			}
			check := checkRestoredACLs(ctx, conn, changed, steps)
			c.lockoutMessage = check.lockoutMessage()
			return g.reportACLProblems(check)
		})
		opts.DryRun = dryRun
		if err != nil {
			return nil, err
		}
	}

	var lost LostCounters
	var unannounced int64
	opts.OnCounters = func(r backup.CounterReport) {
		lost.add(r)
		unannounced += r.Steps
		if g.announceSteps(unannounced) {
			unannounced = 0
		}
	}
	defer g.reportCountersOfUndo(&lost, e, opts)

	if opts.DryRun {
		err = g.Do(func(ctx context.Context, conn *ops.Conn) error {
			err := undo(ctx, conn)
			if err == nil && source == nil { // steps do not say which of two ensembles they belong to
				g.checkUndoPermissions(ctx, conn, steps)
			}
			return err
		})
		return steps, err
	}

	c.alwaysConfirm = reasonToAsk != ""
	c.promptReason = reasonToAsk
	c.promptDescription = fmt.Sprintf("takes back '%s' (%s, %s) in %s", e.Command, FormatZnodeCount(e.Znodes), display.Ago(e.Time), g.Ensemble)
	if opts.Part != "" {
		c.promptDescription = fmt.Sprintf("takes back what '%s' (%s) has done at %s in %s", e.Command, display.Ago(e.Time), pattern.Plain(opts.Part), g.Ensemble)
	}
	if source != nil {
		c.promptDescription += " and " + source.Ensemble.String()
	}

	err = g.confirmAndApply(c)

	// Record a no-op, so that the next undo moves on to the previous command.
	if err == nil && len(steps) == 0 && !e.Undone && opts.Part == "" {
		_, err = g.Journal.Save(journal.Entry{Command: fmt.Sprintf("undo %d", e.ID), Ensemble: e.Ensemble, EnsembleName: e.EnsembleName, Undoes: e.ID}, c.draft)
	}
	return steps, err
}

// reasonToAsk returns a sentence that explains why e is not the latest remaining write from the user's terminal. It
// returns "" if e is that write, or if e does not record its terminal.
func (g *Gate) reasonToAsk(e journal.Entry, namedEnsemble string) (string, error) {
	if e.Terminal == "" {
		return "", nil
	}
	if e.Terminal != g.Terminal.ID {
		return "That command did not run on this terminal.", nil
	}

	later, err := g.Terminal.writesAfter(g.Journal, e)
	for _, write := range later {
		counts := namedEnsemble == "" || sharesServer(write.Ensemble, namedEnsemble) || sharesServer(write.Source, namedEnsemble)
		if counts {
			return fmt.Sprintf("After that command, you ran '%s' in %s.", write.Command, write.EnsembleName), nil
		}
	}
	return "", err
}

// sharesServer reports whether two connection strings have the same chroot and a server in common.
func sharesServer(a, b string) bool {
	serversA, chrootA, _ := strings.Cut(a, "/")
	serversB, chrootB, _ := strings.Cut(b, "/")
	isInB := func(server string) bool { return slices.Contains(strings.Split(serversB, ","), server) }
	return chrootA == chrootB && slices.ContainsFunc(strings.Split(serversA, ","), isInB)
}

// reportCountersOfUndo warns of the counters that the undo of e has left too low.
func (g *Gate) reportCountersOfUndo(lost *LostCounters, e journal.Entry, opts journal.UndoOptions) {
	warn := g.Warn
	if opts.DryRun || opts.MaxAdvance < 0 {
		warn = g.Notice
	}
	if warning := lost.RefusedWarning(); warning != "" {
		warn(warning)
	}

	args := []string{strconv.Itoa(e.ID)}
	if opts.Part != "" {
		args = append(args, pattern.Plain(opts.Part))
	}
	if err := lost.SkippedError(); err != nil {
		warn(err.Error() + "; " + undoWithCounters.With(args, lost.Needed))
	}
}

// changedACLs returns the changes in e that modified an ACL.
func (g *Gate) changedACLs(e journal.Entry) []journal.Change {
	changes, _ := g.Journal.Changes(e.ID) // the undo reports an entry that cannot be read
	return slices.DeleteFunc(changes, func(c journal.Change) bool {
		return c.Old == nil || c.New == nil || slices.Equal(c.Old.ACL, c.New.ACL)
	})
}

// checkRestoredACLs checks the ACLs that an undo would restore. If steps is not nil, it checks only the paths in
// steps.
func checkRestoredACLs(ctx context.Context, conn *ops.Conn, changes []journal.Change, steps []journal.Step) *aclCheck {
	hasStep := make(map[string]bool)
	for _, s := range steps {
		hasStep[s.Path] = true
	}
	k := newACLCheck(conn)
	for _, c := range changes {
		if steps == nil || hasStep[c.Path] {
			k.checkZnode(ctx, c.Path, c.New.ACL, c.Old.ACL)
		}
	}
	return k
}
