package datadir

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
)

// maxDeletePauseMillis is the longest time between two deletes of one recursive delete, in milliseconds.
const maxDeletePauseMillis = 60_000

// Deletion is a series of deletes by one session within the subtree at Path. ZooKeeper has no recursive
// delete, so clients delete the children first, one by one or in batches.
type Deletion struct {
	Path        string
	Session     int64
	First, Last Point
	Znodes      int
}

// Before returns the last point at which all znodes of the deletion existed.
func (d Deletion) Before() Point { return Point{Zxid: d.First.Zxid - 1} }

func (d Deletion) String() string {
	what := d.Path
	if d.Znodes > 1 {
		what = fmt.Sprintf("%d znodes of %s", d.Znodes, d.Path)
	}
	return fmt.Sprintf("the logs show that session 0x%x deleted %s at %v", uint64(d.Session), what, d.First)
}

func (d *Deletion) add(part Deletion) {
	if d.Znodes == 0 || part.First.Zxid < d.First.Zxid {
		d.First = part.First
	}
	d.Session, d.Last = part.Session, part.Last
	d.Znodes += part.Znodes
}

func (c *Change) point() Point { return Point{Zxid: c.Zxid, Time: time.UnixMilli(c.Millis)} }

// isClientDelete reports whether c is a delete requested by a client, as opposed to the server's cleanup of
// containers and ephemeral znodes.
func (c *Change) isClientDelete() bool { return c.Op == wire.OpDelete && c.Part != wire.OpCloseSession }

func (c *Change) deletion() Deletion {
	return Deletion{Path: string(c.Path), Session: c.Session, First: c.point(), Last: c.point(), Znodes: 1}
}

// deleteRuns groups changes into runs of consecutive deletes by one session. A run ends after a pause longer
// than maxDeletePauseMillis, or when the session makes another kind of write. T is the state kept per run,
// which is passed to onRunEnd when the run ends.
type deleteRuns[T any] struct {
	onRunEnd func(*T)

	open            map[int64]*deleteRun[T] // unfinished runs by session ID
	lastSweepMillis int64
}

type deleteRun[T any] struct {
	state            T
	lastDeleteMillis int64
}

// runOf processes the next change and returns the state of the run that it belongs to, starting a new run if
// necessary. It returns nil if c is not a client's delete.
func (r *deleteRuns[T]) runOf(c *Change) *T {
	// Expire idle runs, since most sessions never write again.
	if c.Millis-r.lastSweepMillis > maxDeletePauseMillis {
		r.lastSweepMillis = c.Millis
		r.endWhere(func(run *deleteRun[T]) bool { return c.Millis-run.lastDeleteMillis > maxDeletePauseMillis })
	}

	// A failed write does not end the run, because clients list the children again and retry.
	if c.Path == nil {
		return nil
	}

	run := r.open[c.Session]
	if run != nil && (!c.isClientDelete() || c.Millis-run.lastDeleteMillis > maxDeletePauseMillis) {
		r.onRunEnd(&run.state)
		delete(r.open, c.Session)
		run = nil
	}
	if !c.isClientDelete() {
		return nil
	}

	if run == nil {
		if r.open == nil {
			r.open = make(map[int64]*deleteRun[T])
		}
		run = &deleteRun[T]{}
		r.open[c.Session] = run
	}
	run.lastDeleteMillis = c.Millis
	return &run.state
}

func (r *deleteRuns[T]) endWhere(shouldEnd func(*deleteRun[T]) bool) {
	for session, run := range r.open {
		if shouldEnd(run) {
			r.onRunEnd(&run.state)
			delete(r.open, session)
		}
	}
}

func (r *deleteRuns[T]) endAll() { r.endWhere(func(*deleteRun[T]) bool { return true }) }

// deletionSearch holds the candidates that findDeletion has seen so far.
type deletionSearch struct {
	rootDeletion        Deletion   // latest run that deleted the subtree's root
	largestPartial      partialRun // largest run after rootDeletion that left the root in place
	earlierRootDeletion Deletion   // largest run before rootDeletion that also deleted the root
	recent              []Deletion // most recently ended partial runs

	// deletesBeforeRootDeletion and deletesBeforeLargestPartial are the totals of the runs shortly before rootDeletion
	// and largestPartial.
	deletesBeforeRootDeletion, deletesBeforeLargestPartial Deletion
}

// partialRun is a run of deletes that removed descendants of the subtree's root, but not the root itself.
type partialRun struct {
	Deletion

	createdBefore int // number of persistent znodes created in the subtree before the run began
	netDeleted    int // deletes minus concurrent creates, so a queue consumer does not look like data loss
}

// exceeds reports whether r removed more data than other. The later run wins a tie.
func (r partialRun) exceeds(other partialRun) bool {
	return other.Znodes == 0 || r.netDeleted > other.netDeleted || (r.netDeleted == other.netDeleted && r.Last.Zxid > other.Last.Zxid)
}

// findDeletion returns the last deletion of the znode at root. Because a recursive delete may have been
// interrupted, it prefers a later and larger deletion below root. notes describe other deletions that the
// user may have meant.
func (d *Dir) findDeletion(ctx context.Context, root string, until Point) (found Deletion, notes []string, err error) {
	var s deletionSearch
	var firstChange int64
	created := 0
	runs := deleteRuns[partialRun]{onRunEnd: s.addPartial}
	for c, err := range d.Changes(ctx, Filter{Path: root, Until: until}) {
		if _, damaged := errors.AsType[*Damage](err); damaged { // the replay rejects any damage that affects the result
			continue
		} else if err != nil {
			return found, nil, err
		}

		firstChange = cmp.Or(firstChange, c.Zxid)
		if c.Path != nil && !c.Ephemeral && c.Op == wire.OpCreate {
			created++
		}

		run := runs.runOf(c)
		if run == nil {
			continue
		}

		if run.Znodes == 0 {
			run.Path, run.createdBefore = root, created
		}
		run.add(c.deletion())
		run.netDeleted = run.Znodes - (created - run.createdBefore)

		if string(c.Path) == root {
			whole := run.Deletion
			*run = partialRun{}
			runs.endAll()
			if s.rootDeletion.Znodes >= s.earlierRootDeletion.Znodes {
				s.earlierRootDeletion = s.rootDeletion
			}
			s.rootDeletion = whole
			s.largestPartial = partialRun{}
			s.deletesBeforeRootDeletion = s.sumBefore(whole)
			s.recent = nil
		}
	}
	runs.endAll()

	found, earlier, alternative := s.rootDeletion, s.deletesBeforeRootDeletion, s.largestPartial.Deletion
	if found.Znodes == 0 || s.largestPartial.netDeleted > found.Znodes {
		found, earlier, alternative = s.largestPartial.Deletion, s.deletesBeforeLargestPartial, s.rootDeletion
	}

	// Mention the other candidates, since only the user knows which deletion is meant.
	if s.earlierRootDeletion.Znodes > found.Znodes {
		notes = append(notes, fmt.Sprintf("earlier, %v; --at %v reads the subtree before that", s.earlierRootDeletion, s.earlierRootDeletion.Before()))
	}
	if alternative.Znodes > 1 {
		notes = append(notes, fmt.Sprintf("also, %v; --at %v reads the subtree before that", alternative, alternative.Before()))
	}
	if earlier.Znodes > 0 {
		notes = append(notes, fmt.Sprintf("%d more znodes of %s were deleted shortly before; --at %v includes them too", earlier.Znodes, root, earlier.Before()))
	}

	if span, err := d.Span(ctx); err == nil && !span.FromTheStart && firstChange == found.First.Zxid &&
		found.First.Time.Sub(span.First.Time).Milliseconds() <= maxDeletePauseMillis {
		notes = append(notes, fmt.Sprintf("the deletion may have begun before the oldest log, which begins at %v", span.First))
	}

	return found, notes, nil
}

// recentWindow is how far back to look for earlier attempts at the same deletion.
const recentWindow = 10 * time.Minute

// maxRecentRuns limits the length of deletionSearch.recent, since queue consumers delete constantly.
const maxRecentRuns = 256

func (s *deletionSearch) addPartial(run *partialRun) {
	if run.Znodes == 0 {
		return
	}
	if run.exceeds(s.largestPartial) {
		s.largestPartial, s.deletesBeforeLargestPartial = *run, s.sumBefore(run.Deletion)
	}
	s.recent = append(s.recent[max(len(s.recent)-maxRecentRuns, 0):], run.Deletion)
}

// sumBefore adds up the runs that began before d and ended less than recentWindow before d began.
func (s *deletionSearch) sumBefore(d Deletion) (sum Deletion) {
	for _, run := range s.recent {
		if run.First.Zxid < d.First.Zxid && d.First.Time.Sub(run.Last.Time) < recentWindow {
			sum.add(run)
		}
	}
	return sum
}

// NotFoundError reports that a znode does not exist in the replayed tree. It wraps [ops.ErrNoNode].
type NotFoundError struct {
	Path     string
	At       Point
	Deletion *Deletion // how the znode was deleted; nil if that is not in the logs
}

func (e *NotFoundError) Error() string {
	return fmt.Sprintf("the data directory has no znode %s as of zxid %v", e.Path, e.At)
}
func (e *NotFoundError) Unwrap() error { return ops.ErrNoNode }

func (d *Dir) notFoundError(ctx context.Context, root string, at Point) error {
	e := &NotFoundError{Path: root, At: at}
	if found, _, err := d.findDeletion(ctx, root, Point{Zxid: at.Zxid}); err == nil && found.Znodes > 0 {
		e.Deletion = &found
	}
	return e
}

// setTargetBeforeDeletion sets l.target to the last zxid before the subtree at root was deleted.
func (l *loader) setTargetBeforeDeletion(ctx context.Context, root string) error {
	found, notes, err := l.findDeletion(ctx, root, Point{})
	if err != nil {
		return err
	}
	if found.Znodes == 0 {
		span, err := l.Span(ctx)
		if err != nil {
			return err
		}
		older := ""
		if !span.FromTheStart {
			older = "; an earlier delete would be in older logs, of another server or a backup"
		}
		return errtext.New(ErrBadData, "no client has deleted %s or a znode below it in these logs; %v%s; if the client used a chroot, include it in the path", root, span, older)
	}

	l.target = found.Before().Zxid
	l.notes = slices.Concat(l.notes, []string{found.String()}, notes)
	return nil
}
