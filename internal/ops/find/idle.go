package find

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// ErrIdleOnKeeper reports that [Filter.Idle] is unreliable, because the servers do not raise a znode's Pzxid when
// its child is deleted.
var ErrIdleOnKeeper = errtext.New(ops.ErrUnsupported, "ClickHouse Keeper does not record deletions, so --idle also selects a subtree whose client is only restarting")

// ErrNoLongerIdle reports that a subtree has come back into use after [Filter.Idle] selected it.
var ErrNoLongerIdle = errtext.New(ops.ErrBadVersion, "the subtree has changed since the search")

// Idle requires the root of a subtree that has no ephemeral or unreadable znode, and no write after t.
//
// It selects only znodes at the depth of [Filter.MaxDepth], which must be set. A subtree that is in use has idle
// parts, such as its configuration, so only the caller knows which level to judge.
func (f *Filter) Idle(t time.Time) {
	if f.idle == nil || t.Before(f.idle.time) {
		f.idle = &cutoff{time: t, firstNew: math.MaxInt64}
	}
}

// SelectsSubtrees reports whether each match stands for its whole subtree.
func (f *Filter) SelectsSubtrees() bool { return f.idle != nil }

// candidate is a subtree at the level that [Filter.Idle] judges.
type candidate struct {
	path     string
	stat     ops.Stat
	activity activity
}

// yieldIdle yields the roots of the idle subtrees, and reports those that it cannot judge. Any znode may date a
// deletion, so it reads all of them first.
func (f *Filter) yieldIdle(ctx context.Context, conn *ops.Conn, roots []string, failures *ops.Failures, yield func(ops.Visit, error) bool) {
	candidates, err := f.readCandidates(ctx, conn, roots, failures)
	if err != nil {
		yield(ops.Visit{}, err)
		return
	}

	// Only a deletion is unsafe if the servers may be ClickHouse Keeper.
	if err := conn.DetectServers(ctx); err != nil && f.MayDelete {
		yield(ops.Visit{}, err)
		return
	}
	if conn.IsClickHouseKeeper() {
		if f.MayDelete {
			yield(ops.Visit{}, ErrIdleOnKeeper)
			return
		}
		f.OnNotice(ErrIdleOnKeeper.Error())
	}

	var undated []string
	for _, c := range candidates {
		switch {
		case f.idle.isOld(c.activity.lastZxid):
			if !yield(ops.Visit{Path: c.path, Depth: *f.maxDepth, Stat: c.stat}, nil) {
				return
			}
		case !f.idle.isNew(c.activity.lastZxid):
			undated = append(undated, c.path)
		}
	}

	if len(undated) > 0 {
		f.OnNotice("--idle leaves out " + zpath.Summarize(undated) + ": the other writes below PATH do not show whether the last change there is old enough")
	}
}

// readCandidates walks the subtrees at roots, and converts the time limit to a zxid on the way. It returns the
// candidates that meet the other conditions and are not known to be in use.
func (f *Filter) readCandidates(ctx context.Context, conn *ops.Conn, roots []string, failures *ops.Failures) ([]*candidate, error) {
	var all []*candidate
	var current *candidate
	finish := func() {
		if current != nil && !current.activity.isInUse() && f.matchesWithoutACL(current.path, &current.stat, nil) {
			all = append(all, current)
		}
		current = nil
	}

	level := *f.maxDepth
	for v, err := range Subtrees(ctx, conn, roots, ops.ScanOptions{Stat: true}, failures) {
		if err != nil {
			return nil, err
		}
		if v.Depth <= level {
			finish()
		}

		// The times of the servers' own znodes do not match their zxids. /zookeeper/config can have the zxid 0
		// and the time of the last election.
		if conn.IsInternal(v.Path) {
			continue
		}
		f.idle.observe(v)

		isPlaceholder := recipelayout.IsPlaceholder(v.Path)
		if v.Depth == level && !isPlaceholder {
			current = &candidate{path: strings.Clone(v.Path), stat: v.Stat} // v.Path shares memory with other paths
		}
		if current == nil {
			continue
		}

		current.activity.add(v, f.idle.time)
		if v.Depth == level+1 && isPlaceholder {
			current.stat.NumChildren-- // as with ops.ScanOptions.HidePlaceholders
		}
	}

	finish()
	return all, nil
}

// Subtree is the current state of a subtree that [Filter.Idle] has selected.
type Subtree struct {
	Root string

	// Deletions deletes the znodes at their current versions, children first. It is nil if the subtree is no longer
	// idle.
	Deletions []ops.Op
}

// Recheck reads the subtrees at roots again, and judges them like the search that has selected them. It skips those
// that no longer exist.
func (f *Filter) Recheck(ctx context.Context, conn *ops.Conn, roots []string) iter.Seq2[Subtree, error] {
	return func(yield func(Subtree, error) bool) {
		var current Subtree
		var seen activity
		finish := func() bool {
			if seen.isInUse() || !f.idle.isOld(seen.lastZxid) {
				current.Deletions = nil
			}
			slices.Reverse(current.Deletions)
			return current.Root == "" || yield(current, nil)
		}

		for v, err := range conn.ScanAll(ctx, roots, ops.ScanOptions{Stat: true}) {
			if errors.Is(err, ops.ErrNoNode) {
				continue
			}
			if err != nil {
				yield(Subtree{}, err)
				return
			}

			if v.Depth == 0 {
				if !finish() {
					return
				}
				current = Subtree{Root: v.Path}
				seen = activity{}
			}
			seen.add(v, f.idle.time)
			current.Deletions = append(current.Deletions, ops.DeleteOp(v.Path, v.Stat.Version))
		}
		finish()
	}
}

// StillIdle yields the matches in found, for a caller that runs a command for each. It rechecks each subtree just
// before its turn, and adds it to failures instead if it has changed. Without [Filter.Idle], it returns found.
func (f *Filter) StillIdle(ctx context.Context, conn *ops.Conn, found iter.Seq2[ops.Visit, error], failures *ops.Failures) iter.Seq2[ops.Visit, error] {
	if f.idle == nil {
		return found
	}

	return func(yield func(ops.Visit, error) bool) {
		for v, err := range found {
			if err == nil {
				err = f.checkIdle(ctx, conn, v.Path)
			}

			if errors.Is(err, ErrNoLongerIdle) {
				*failures = append(*failures, &ops.Error{Op: "find", Path: v.Path, Err: fmt.Errorf("%w; the command was not run", err)})
			} else if !yield(v, err) {
				return
			}
		}
	}
}

// checkIdle returns [ErrNoLongerIdle] if the subtree at root exists and has changed since the search.
func (f *Filter) checkIdle(ctx context.Context, conn *ops.Conn, root string) error {
	for s, err := range f.Recheck(ctx, conn, []string{root}) {
		if err != nil {
			return err
		}
		if s.Deletions == nil {
			return ErrNoLongerIdle
		}
	}
	return nil
}
