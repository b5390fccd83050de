package queue

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/txn"
)

// An item that is a line of text is stored without its newline, because other queue clients expect exactly
// the item's bytes. A command that reads lines from stdin needs the newline, so zooctl has to record which
// items are lines. It cannot do that in the items' znodes (entries), because other clients depend on the
// entry names and cannot delete entries that have children. Each push of lines therefore creates a separate
// znode under lines/, called a mark.
//
// The servers choose the entry names, so the push transaction cannot refer to them. It creates a provisional
// mark instead, which covers the entries with the same czxid. The producer then replaces it with a mark named
// FIRST+COUNT after the entries' sequence numbers, which stays valid if the queue is copied.
const (
	provisionalMarkPrefix = "new-"

	// lineSuffix is a name suffix that is used instead of a mark for delayed entries, whose names zooctl chooses.
	lineSuffix = "-line"
)

// pushesPerCleanup is the number of pushes after which a producer deletes obsolete marks. Consumers normally
// delete them, but not if they use another library.
const pushesPerCleanup = 64

func (q *Queue) linesPath() string { return q.metaPath(recipelayout.QueueLines) }

func (q *Queue) lineMarkPath(name string) string { return q.metaPath(recipelayout.QueueLines, name) }

// createEntries sends a transaction that creates sequential entries. If lines is set, it marks them as lines of text.
func (q *Queue) createEntries(ctx context.Context, all []wire.MultiOp, lines bool, send func([]wire.MultiOp) ([]wire.MultiResult, error)) error {
	if !lines {
		_, err := send(all)
		return err
	}

	// The sequence numbers are not known yet, so the transaction creates a provisional mark, which is replaced below.
	provisional := q.lineMarkPath(provisionalMarkPrefix + rand.Text())
	results, err := send(append(all, txn.Create(provisional, nil)))

	var span lineSpan
	for _, r := range results {
		if n, ok := sequenceOf(r.Path); ok && ops.Parent(r.Path) == q.entriesDir {
			span.count++
			span.first = n + 1 - span.count
		}
	}
	if span.count == 0 {
		return err
	}

	replace := []wire.MultiOp{txn.Delete(provisional), txn.Create(q.lineMarkPath(span.String()), nil)}
	_, _, dir, _ := q.conn.MultiThenGet(ctx, replace, q.linesPath()) // on failure, the provisional mark stays in effect
	if isCleanupDue(dir) {
		q.removeOldLineMarks(ctx)
	}
	return nil
}

// isCleanupDue reports whether a producer should delete obsolete marks, given the Stat of lines/ after its push.
func isCleanupDue(dir ops.Stat) bool {
	created := uint32(dir.Cversion+dir.NumChildren) / 2 // Cversion may have overflowed
	pushes := created / 2                               // each push creates a provisional mark and a final one
	return created > 0 && pushes%pushesPerCleanup == 0
}

// lineSpan is the range of sequence numbers created by one push.
type lineSpan struct{ first, count int64 }

func (s lineSpan) String() string { return fmt.Sprintf("%d+%d", s.first, s.count) }

func parseLineSpan(mark string) (lineSpan, bool) {
	a, b, _ := strings.Cut(mark, "+")
	first, err1 := strconv.ParseUint(a, 10, 32)
	count, err2 := strconv.ParseUint(b, 10, 32)
	return lineSpan{int64(first), int64(count)}, err1 == nil && err2 == nil
}

func (s lineSpan) covers(n int64) bool { return s.first <= n && n < s.first+s.count }

// sequenceOf returns the sequence number at the end of a name.
func sequenceOf(name string) (int64, bool) {
	n, err := strconv.ParseUint(name[max(len(name)-recipelayout.SequenceDigits, 0):], 10, 32)
	return int64(n), err == nil
}

// lineMarks is a snapshot of the marks under lines/.
type lineMarks struct {
	names             []string
	spans             []lineSpan
	provisionalCzxids []int64 // the czxids of the provisional marks
	validUpToZxid     int64   // the snapshot covers all entries created up to this zxid
}

// covers reports whether one of the marks identifies i as a line.
func (m *lineMarks) covers(i *Item) bool {
	n, ok := sequenceOf(i.Name)
	return slices.Contains(m.provisionalCzxids, i.czxid) || (ok && slices.ContainsFunc(m.spans, func(s lineSpan) bool { return s.covers(n) }))
}

// lineCache holds the most recent snapshot of the marks.
type lineCache struct {
	mu       sync.Mutex
	snapshot lineMarks
}

func (c *lineCache) get() lineMarks {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.snapshot
}

func (c *lineCache) set(m lineMarks) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.snapshot = m
}

// forget removes the given marks, which must be sorted, from the cached names, so that they are not deleted a
// second time.
func (c *lineCache) forget(names []string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.snapshot.names = slices.DeleteFunc(slices.Clone(c.snapshot.names), func(name string) bool {
		_, found := slices.BinarySearch(names, name)
		return found
	})
}

// readLineMarks returns a snapshot of the marks. It is valid for all entries that were created up to the last
// zxid that the session had seen before the call.
func (q *Queue) readLineMarks(ctx context.Context) (m lineMarks, err error) {
	m.validUpToZxid = q.conn.Seen()
	if m.names, err = q.children(ctx, q.linesPath()); err != nil {
		return m, err
	}

	replaced := false
	for _, name := range m.names {
		if !strings.HasPrefix(name, provisionalMarkPrefix) {
			continue
		}
		stat, exists, err := q.conn.Exists(ctx, q.lineMarkPath(name))
		if err != nil {
			return m, err
		}
		if exists {
			m.provisionalCzxids = append(m.provisionalCzxids, stat.Czxid)
		}
		replaced = replaced || !exists
	}
	if replaced { // a provisional mark was just replaced, so list again to find its FIRST+COUNT mark
		if m.names, err = q.children(ctx, q.linesPath()); err != nil {
			return m, err
		}
	}

	slices.Sort(m.names)
	for _, name := range m.names {
		if span, ok := parseLineSpan(name); ok {
			m.spans = append(m.spans, span)
		}
	}
	return m, nil
}

// IsLine reports whether the item was pushed as a line of text: see [PushOptions.Lines].
func (i *Item) IsLine(ctx context.Context) (line bool, err error) {
	if strings.HasSuffix(i.Name, lineSuffix) {
		return true, nil
	}
	err = i.q.retryRead(ctx, func() (err error) {
		line, err = i.isLine(ctx)
		return err
	})
	return line, err
}

// isLine checks the marks and the entry's ACL; see lineACL. It takes at most one round trip, unless there are
// provisional marks to read.
func (i *Item) isLine(ctx context.Context) (bool, error) {
	marks := i.q.lineCache.get()
	current := i.czxid <= marks.validUpToZxid
	if current && marks.covers(i) {
		return true, nil
	}

	var wg sync.WaitGroup
	var readErr error
	if !current {
		wg.Go(func() {
			if marks, readErr = i.q.readLineMarks(ctx); readErr == nil {
				i.q.lineCache.set(marks)
			}
		})
	}
	acl, _, err := i.q.conn.ACL(ctx, i.Path())
	wg.Wait()

	if errors.Is(err, ops.ErrNoNode) {
		err = nil // the next operation on the item reports that it is gone
	}
	return marks.covers(i) || slices.Equal(acl, lineACL()), cmp.Or(readErr, err)
}

// lineACL returns an open ACL with a redundant element. A stored queue can have lines that only this ACL marks,
// so consumers must recognize it.
func lineACL() []wire.ACL {
	return append(wire.WorldACL(), wire.ACL{Perms: wire.PermRead, Scheme: "world", ID: "anyone"})
}

// removeOldLineMarks deletes the marks of entries that no longer exist.
func (q *Queue) removeOldLineMarks(ctx context.Context) {
	marks, err := q.children(ctx, q.linesPath())
	if err != nil || len(marks) == 0 {
		return
	}
	if n, err := q.readListing(ctx); err == nil {
		slices.Sort(marks)
		q.removeLineMarks(ctx, marks, n.entries)
	}
}

// removeLineMarks deletes the marks that no longer cover any entry. marks must be sorted and must have been
// read before entries. Errors are ignored: a leftover mark is harmless, and a later call deletes it.
func (q *Queue) removeLineMarks(ctx context.Context, marks []string, entries []entry) {
	if len(marks) == 0 {
		return
	}

	var numbers []int64
	for _, e := range entries {
		if n, ok := sequenceOf(e.name); ok {
			numbers = append(numbers, n)
		}
	}
	slices.Sort(numbers)

	old := slices.DeleteFunc(slices.Clone(marks), func(mark string) bool {
		span, ok := parseLineSpan(mark)
		if !ok {
			return len(entries) > 0 || !strings.HasPrefix(mark, provisionalMarkPrefix)
		}
		next, _ := slices.BinarySearch(numbers, span.first)
		return next < len(numbers) && span.covers(numbers[next])
	})

	q.lineCache.forget(old)
	_ = forEachConcurrently(old, func(_ int, mark *string) error {
		_ = q.conn.Delete(ctx, q.lineMarkPath(*mark), ops.Any)
		return nil
	})
}
