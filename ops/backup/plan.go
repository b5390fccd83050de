package backup

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// The limits of a batch of znodes that are compared and written together.
const (
	batchNodes = 1000
	batchBytes = 4 << 20
)

// importer holds the state behind a [Plan].
type importer struct {
	ImportOptions

	c              *ops.Conn
	tree           Tree
	sessionIDs     []wire.ACL      // the session's digest identities
	serverKnownIDs []wire.Identity // identities reported by WhoAmI; loaded lazily
	root           string          // destination path
	seed           maphash.Seed
	tasks          []task // indexed by the znode's position in the tree
	planned        bool   // planning has finished, so tasks is complete

	unfinished     bool // some znodes have a temporary ACL that must be finalized
	extra          []ops.Entry
	counts         Counts
	written        Counts // the creations and changes that the servers have confirmed
	firstDifferent string // the first znode that differs
	unread         ops.Failures
	finished       finishedImport
	ignored        subtrees
	sourceIgnored  []string            // patterns that were ignored when the tree was exported
	lags           map[int]*counterLag // keyed by the znode's position in the tree
	advances       []*counterLag
	inheritances   map[string]inheritance // keyed by parent path; used if new znodes inherit their parent's ACL
	firstOpen      string                 // first new znode that is unrestricted although the default ACL is restricted

	warnedOfUnmapped bool
}

// task is the planned work for one znode.
type task struct {
	action            Action
	missingPerms      wire.Perm // the permissions that this session lacks under the new ACL
	unfinished        bool      // the current ACL is not the final one
	data, acl         bool      // whether a Change must write the data and the ACL
	kept              bool      // the znode differs, but KeepExisting leaves it alone
	trim              bool      // strip the trailing newline before writing
	available         bool      // the source has the znode's content, and the session can compare or create it
	version, aversion int32
	sequence          uint32 // the sequence counter after the planned children are created
	czxid             int64
	sum               uint64 // hash of the source znode, to detect edits between passes
}

// entry is a source znode with its path mapped to the destination.
type entry struct {
	Node

	index  int   // position in the tree, and index into importer.tasks
	aclErr error // error from determining the default ACL
}

// forEachBatch reads the source tree and calls f with each batch of znodes. phase is passed to [Progress].
// After planning, it fails with [ErrEdited] if the source has changed.
func (i *importer) forEachBatch(ctx context.Context, phase string, f func(context.Context, []entry) error) error {
	var batch []entry
	bytes, at := 0, 0
	for n, err := range i.tree.Nodes(ctx) {
		if err != nil {
			return err
		}
		n.Path = absolutePath(relativePath(n.Path, i.tree.Root()), i.root)
		e := entry{index: at}
		if e.Node, err = i.withACL(ctx, n); errors.Is(err, ops.ErrNoAuth) {
			e.aclErr = err
		} else if err != nil {
			return err
		}
		n = e.Node
		if i.planned && (at >= len(i.tasks) || i.tasks[at].sum != i.sum(n)) {
			return &ops.Error{Op: "import", Path: n.Path, Err: ErrEdited}
		}
		batch, bytes = append(batch, e), bytes+len(n.Data)
		at++
		if len(batch) == batchNodes || bytes > batchBytes {
			if err := f(ctx, batch); err != nil {
				return err
			}
			i.Progress.report(phase, at)
			batch, bytes = nil, 0
		}
	}
	if i.planned && at < len(i.tasks) {
		return &ops.Error{Op: "import", Path: i.root, Err: ErrEdited}
	}
	return f(ctx, batch)
}

// sum hashes a znode's path, data and ACL, to detect source changes between passes.
func (i *importer) sum(n Node) uint64 {
	var h maphash.Hash
	h.SetSeed(i.seed)
	for _, part := range []string{n.Path, string(n.Data)} {
		_, _ = h.WriteString(part) // writes to a hash never fail
		_ = h.WriteByte(0)
	}
	for _, e := range n.ACL {
		_, _ = h.WriteString(ops.FormatACL(e))
	}
	return h.Sum64()
}

// plan decides the action for each znode. It rejects a tree that could not be imported completely.
func (i *importer) plan(ctx context.Context) error {
	known := positions{i.seed, make(map[uint64]int)}
	var unknown []string // roots of subtrees whose contents are unknown
	var lacking []string
	atTarget, _ := parseSubtrees(i.Ignore.Paths) // already validated by NewPlan
	err := i.forEachBatch(ctx, "compared", func(ctx context.Context, batch []entry) error {
		found, err := i.compare(ctx, batch)
		if err != nil {
			return err
		}
		for k, n := range batch {
			t := found[k].task
			t.sum = i.sum(n.Node)
			i.hashNode(n.Node, found[k])
			if err := i.checkPlacement(ctx, known, n, &t); err != nil {
				return err
			}
			if err := i.checkNewACL(ctx, n, t); err != nil {
				return err
			}
			i.warnIfStaysOpen(n.Node, found[k].old)
			if t.action == Denied || t.action == Unread || n.Omitted {
				unknown = append(unknown, n.Path)
			}
			if (n.Denied || n.Omitted) && !atTarget.cover(n.Path) {
				lacking = append(lacking, n.Path)
			}
			i.sourceIgnored = append(i.sourceIgnored, n.ignored...)
			i.noteCounters(known, n, t)
			i.unfinished = i.unfinished || i.hasTemporaryACL(n.Node, t)
			i.tasks = append(i.tasks, t)
			if t.trim {
				n.Data = withoutNewline(n.Data)
			}
			i.reportAction(t.action, n.Node, found[k].old)
			if (t.action == Create || t.acl) && slices.ContainsFunc(n.ACL, IsHidden) {
				return &ops.Error{Op: "import", Path: n.Path, Err: ErrHidden}
			}
		}
		return nil
	})
	i.planned = true
	if err != nil {
		return err
	}
	if i.firstOpen != "" {
		i.warn("%s is open to every client in the source, and so is its copy; with --ignore acl, new znodes get the ACL of --default-acl", i.firstOpen)
	}
	if len(lacking) > 0 {
		i.warn("the source lacks %s, which the export could not read or excluded: nothing is compared or changed there", summarizePaths(lacking))
	}
	if err := i.planCounters(); err != nil {
		return err
	}
	if !i.Prune {
		return i.probeIgnored(ctx)
	}
	if _, ok := i.tree.(*Folder); ok && len(i.tasks) == 1 {
		return ErrEmpty
	}
	return i.findExtra(ctx, known, unknown)
}

func (i *importer) warn(format string, args ...any) {
	if i.OnMessage != nil {
		i.OnMessage(fmt.Sprintf(format, args...))
	}
}

// summarizePaths lists the first few paths and the number of remaining paths.
func summarizePaths(paths []string) string {
	const shown = 5
	if len(paths) <= shown {
		return strings.Join(paths, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(paths[:shown], ", "), len(paths)-shown)
}

// positions maps the hash of a path to the znode's position in the tree.
type positions struct {
	seed maphash.Seed
	of   map[uint64]int
}

func (p positions) find(path string) (at int, ok bool) {
	at, ok = p.of[maphash.String(p.seed, path)]
	return at, ok
}

// checkPlacement checks that a znode appears only once and after its parent, that it fits into a request, and
// that the new ACLs let this session write it.
func (i *importer) checkPlacement(ctx context.Context, known positions, n entry, t *task) error {
	if _, twice := known.find(n.Path); twice {
		return fmt.Errorf("%w: %s appears twice", ErrFormat, n.Path)
	}
	known.of[maphash.String(known.seed, n.Path)] = n.index
	if err := checkSize(len(n.Data), i.c.MaxBuffer()); err != nil && (t.action == Create || t.data) {
		return &ops.Error{Op: "import", Path: n.Path, Err: err}
	}
	if (t.action == Create && !n.defaultACL) || t.acl {
		if err := i.c.CheckACL(ctx, n.ACL); err != nil {
			return &ops.Error{Op: "import", Path: n.Path, Err: err}
		}
		t.missingPerms = i.missingPerms(ctx, i.temporaryACL(n.ACL))
	}
	if t.data && t.missingPerms&wire.PermWrite != 0 && i.Overwrite {
		return &ops.Error{Op: "import", Path: n.Path, Err: fmt.Errorf("%w to write its data", ErrLockedOut)}
	}
	if n.Path == i.root {
		return nil
	}
	parent, ok := known.find(ops.Parent(n.Path))
	if !ok {
		return fmt.Errorf("%w: the parent of %s must appear before it", ErrFormat, n.Path)
	}
	if t.action == Create && i.tasks[parent].missingPerms&wire.PermCreate != 0 {
		return &ops.Error{Op: "import", Path: ops.Parent(n.Path), Err: fmt.Errorf("%w to create its children", ErrLockedOut)}
	}
	return nil
}

// reportAction adds a znode's planned action to the counts and passes it to the Report callback.
func (i *importer) reportAction(a Action, n Node, old *Node) {
	if n.Omitted {
		return
	}
	i.counts[a]++
	switch {
	case a == Change && i.firstDifferent == "":
		i.firstDifferent = n.Path
	case a == Unread:
		i.unread = append(i.unread, &ops.Error{Op: "import", Path: n.Path, Err: ops.ErrNoAuth})
	}
	if i.Report != nil {
		i.Report(Step{a, n.Path, old, &n})
	}
}
