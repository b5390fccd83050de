package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"

	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// The ways in which a tree is refused. Test for them with errors.Is.
var (
	// ErrHidden is an ACL entry without its password hash.
	ErrHidden = errors.New("the password hash is hidden")
	// ErrLockedOut is a new ACL that would keep the importing session from finishing.
	ErrLockedOut = errors.New("its ACL does not permit this session")
	// ErrConflict is a znode that another client has changed since it was compared with the tree.
	ErrConflict = errors.New("another client has changed it meanwhile")
	// ErrEmpty is a tree with nothing below its root, by which everything would be deleted: it may be the wrong one.
	ErrEmpty = errors.New("the folder is empty, and everything below the path would be deleted")
	// ErrEdited is a tree that has changed between the comparison and the writing.
	ErrEdited = errors.New("the file has changed meanwhile")
)

// ImportOptions are the options of Import and Apply.
type ImportOptions struct {
	Path      string                      // where to create the subtree; "" is the path in the tree
	MapACL    func([]wire.ACL) []wire.ACL // replaces entries; may be nil
	Overwrite bool                        // change znodes that differ from the tree
	Prune     bool                        // delete znodes that the tree does not have, except ephemeral ones
	Ignore    Ignore                      // differences that do not count
	DryRun    bool                        // change nothing
	Report    func(Step)                  // gets every znode before anything is changed; may be nil

	// KeepExisting leaves znodes that differ as they are, and creates the missing ones. Overwrite takes precedence.
	KeepExisting bool

	Memory   Memory // recognizes what an interrupted import has finished; may be nil
	Progress Progress

	// RefuseEmpty makes Prune fail with [ErrEmpty] for every kind of tree, as it does for a folder.
	RefuseEmpty bool
	// MaxAdvance limits the steps for [Counters]: 0 is [DefaultMaxAdvance], and less than 0 advances none.
	MaxAdvance int64
	// SkipCostlyCounters advances as many counters as MaxAdvance allows, instead of failing with [ErrCounters].
	SkipCostlyCounters bool
	OnMessage          func(string) // gets warnings; may be nil
}

// Action is what Apply does with a znode.
type Action byte

// The actions.
const (
	Keep      Action = iota // it exists, and is like in the tree or to be kept
	Create                  // it does not exist
	Change                  // it differs from the tree
	Finish                  // an interrupted import has created it, and its ACL is not final
	Unread                  // it exists, and this session may not read it
	Ephemeral               // it was ephemeral, and is left out
	Denied                  // the tree lacks it, because its writer could not read it
	Delete                  // the tree does not have it
)

func (a Action) String() string {
	return [...]string{"keep", "create", "change", "finish", "unreadable", "ephemeral", "denied", "delete"}[a]
}

// Counts is how many znodes Apply has treated in each way, or would treat.
type Counts [Delete + 1]int

// Step is what Apply does with one znode.
type Step struct {
	Action Action
	Path   string
	Old    *Node // nil if it does not exist, or is not changed
	New    *Node // nil if it is deleted
}

// DiffersError means that znodes differ from the tree. It is an [ops.ErrNodeExists].
type DiffersError struct {
	Path string // the first one
	N    int    // how many there are
}

func (e *DiffersError) Error() string {
	switch e.N {
	case 1:
		return e.Path + " exists and differs from the file"
	case 2:
		return e.Path + " and 1 more znode exist and differ from the file"
	}
	return fmt.Sprintf("%s and %d more znodes exist and differ from the file", e.Path, e.N-1)
}
func (e *DiffersError) Unwrap() error { return ops.ErrNodeExists }

// Import is [Apply] with the tree in a file.
func Import(ctx context.Context, c *ops.Conn, file io.ReadSeeker, o ImportOptions) (Counts, error) {
	tree, err := OpenFile(file)
	if err != nil {
		return Counts{}, err
	}
	return Apply(ctx, c, tree, o)
}

// Apply makes znodes like those of a tree. It first compares all of them with those that exist. If some
// differ, and Apply may not overwrite, it changes nothing and returns a [DiffersError]. After an
// interruption, the next call continues.
//
// If znodes exist that this session may not read, Apply writes all others, and the error is of the type
// [ops.Failures].
func Apply(ctx context.Context, c *ops.Conn, tree Tree, o ImportOptions) (Counts, error) {
	p, err := NewPlan(ctx, c, tree, o)
	if err != nil || o.DryRun {
		return p.Counts(), cmp.Or(err, p.Unread())
	}
	return p.Counts(), p.Run(ctx)
}

// Plan is what has to be done to make znodes like those of a tree.
type Plan struct{ i *importer }

// NewPlan compares a tree with the znodes that exist. It fails where [Apply] does.
func NewPlan(ctx context.Context, c *ops.Conn, tree Tree, o ImportOptions) (*Plan, error) {
	i := &importer{ImportOptions: o, c: c, tree: cacheTree(tree), sessionIDs: c.Identities(), root: o.Path, seed: maphash.MakeSeed()}
	if i.root == "" {
		i.root = tree.Root()
	}
	p := &Plan{i}
	i.lags = make(map[int]*counterLag)
	var err error
	if i.ignored, err = countedSubtrees(ctx, selector.From(ctx).ForBothTrees(o.Ignore.Paths, i.root, tree.Root())); err != nil {
		return p, err
	}
	i.warnOfOtherChroot(tree)
	if err := i.plan(ctx); err != nil {
		return p, err
	}
	if i.counts[Change] > 0 && !o.Overwrite {
		return p, &DiffersError{i.firstDifferent, i.counts[Change]}
	}
	i.matchEarlierImport()
	return p, nil
}

// Counts returns how many znodes the plan treats in each way.
func (p *Plan) Counts() Counts { return p.i.counts }

// Written returns how many znodes Run is known to have created and changed, also after a failure.
func (p *Plan) Written() (created, changed int) { return p.i.written[Create], p.i.written[Change] }

// Advances returns how many znodes have [Counters] that Run advances. They may be unchanged otherwise.
func (p *Plan) Advances() int { return len(p.i.advances) }

// Unread returns the znodes that were not compared, as an error of the type [ops.Failures], or nil.
func (p *Plan) Unread() error { return p.i.unread.OrNil() }

// Run carries the plan out. It changes and deletes a znode only in the version that was compared, and
// writes only what was in the tree then: else it fails with [ErrConflict]. At the end it returns what
// Unread does.
func (p *Plan) Run(ctx context.Context) error {
	if err := p.i.write(ctx); err != nil {
		return err
	}
	return p.Unread()
}

func (i *importer) write(ctx context.Context) error {
	if i.counts[Create] > 0 && i.root != "/" {
		if err := makeParents(ctx, i.c, i.root); err != nil {
			return err
		}
	}
	if i.counts[Create]+i.counts[Change] > 0 {
		if err := i.forEachBatch(ctx, "written", i.apply); err != nil {
			return err
		}
	}
	if dryrun.From(ctx) != nil { // counters and final ACLs need the new znodes on the servers, and touch no others
		return i.prune(ctx)
	}
	if err := i.advanceCounters(ctx); err != nil {
		return err
	}
	if err := i.prune(ctx); err != nil || !i.unfinished { // the final ACLs may forbid the deletions
		return err
	}
	i.saveFinishedMark()
	return i.forEachBatch(ctx, "checked", i.finalizeACLs)
}

// makeParents creates the znodes above a path that do not exist.
func makeParents(ctx context.Context, c *ops.Conn, path string) error {
	parent, sent := ops.Parent(path), false
	err := ops.Retry(ctx, func(err error) bool { return sent && ops.Unanswered(err) }, func() error {
		if sent { // the create whose answer was lost may come late
			if err := c.Sync(ctx, parent); err != nil {
				return err
			}
		}
		if _, exists, err := c.Exists(ctx, parent); exists || (err != nil && !errors.Is(err, ops.ErrNoAuth)) {
			return err
		}
		sent = true
		_, err := c.Create(ctx, parent, nil, ops.CreateOptions{Parents: true})
		return err
	})
	if errors.Is(err, ops.ErrNodeExists) {
		return nil
	}
	return err
}
