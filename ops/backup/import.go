package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/dryrun"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
)

// Errors that reject an import. Test for them with errors.Is.
var (
	// ErrHidden reports an ACL entry that lacks its password hash.
	ErrHidden = errors.New("cannot copy the znode's digest ACL, because the password hash is hidden")
	// ErrLockedOut reports a new ACL that would prevent the importing session from finishing.
	ErrLockedOut = errors.New("the znode's ACL denies access to this session")
	// ErrConflict reports that another client changed a znode after it was compared with the tree.
	ErrConflict = errors.New("another client modified the znode concurrently")
	// ErrEmpty reports that pruning would delete everything because the source has nothing below its root.
	// The source was probably chosen by mistake.
	ErrEmpty = errors.New("the directory is empty, so applying it would delete every znode below the destination")
	// ErrOpens reports a restore that would open an existing restricted znode to every client. To keep the znode's
	// ACL, set [ImportOptions.KeepRestricted] or [Ignore.ACL]. The error wraps [ops.ErrNodeExists].
	ErrOpens = errtext.New(ops.ErrNodeExists, "the restore would open a restricted znode to every client")
	// ErrEdited reports that the source changed between planning and writing.
	ErrEdited = errors.New("the file changed while it was being imported")
)

// ImportOptions are the options of Import and Apply.
type ImportOptions struct {
	Path      string                    // destination path; "" means the tree's own root
	MapACL    func([]ops.ACL) []ops.ACL // rewrites each source ACL before it is used; may be nil
	Overwrite bool                      // change znodes that differ from the tree
	Prune     bool                      // delete znodes that the tree does not have, except ephemeral ones
	Ignore    Ignore                    // differences to disregard
	DryRun    bool                      // change nothing
	Report    func(Step)                // called for every znode before anything is changed; may be nil

	// KeepExisting leaves znodes that differ as they are, and creates the missing ones. Overwrite takes precedence.
	KeepExisting bool

	// KeepRestricted keeps the restricted ACL of an existing znode that is open in the tree, without a warning. A
	// restore otherwise fails with [ErrOpens]. An import to another path always keeps the ACL.
	KeepRestricted bool

	// AllowLockout writes an ACL even if it has another password for one of the session's users. The import otherwise
	// fails with [ErrLockedOut].
	AllowLockout bool

	Memory   Memory // used to recognize znodes written by an interrupted import; may be nil
	Progress Progress

	// RefuseEmpty makes Prune fail with [ErrEmpty] for any kind of empty tree, not only for an export
	// directory.
	RefuseEmpty bool
	// MaxAdvance limits the steps spent on advancing [Counters]. Zero means [DefaultMaxAdvance], and a
	// negative value disables advancing.
	MaxAdvance int64
	// SkipCostlyCounters advances as many counters as MaxAdvance allows, instead of failing with [ErrCounters].
	SkipCostlyCounters bool
	// RequireCounters makes the skipped counter of an existing znode [CounterReport.Fatal] too. Leave it unset for an
	// import that runs regularly, which would otherwise fail every time because of a much-used lock.
	RequireCounters bool
	OnMessage       func(string) // receives warnings; may be nil
	// OnCounters, if set, replaces the warnings about recorded counters, and the error for a fatal loss. It is called
	// before the first write. If the servers refuse to advance a counter, it is called again with only Refused, New
	// and Fatal set.
	OnCounters func(CounterReport)
}

// Action is what Apply does with a znode.
type Action byte

// Values of Action.
const (
	Keep      Action = iota // the znode matches the source, or is to be left alone
	Create                  // the znode does not exist yet
	Change                  // the znode differs from the source
	Finish                  // the znode still has the temporary ACL of an interrupted import
	Unread                  // the znode exists, but this session may not read it
	Ephemeral               // the source znode was ephemeral and is skipped
	Denied                  // the source znode was unreadable at export time
	Delete                  // the znode is not in the source
)

func (a Action) String() string {
	return [...]string{"keep", "create", "change", "finish", "unreadable", "ephemeral", "denied", "delete"}[a]
}

// Counts holds the number of znodes for each [Action].
type Counts [Delete + 1]int

// Step describes the planned action for one znode.
type Step struct {
	Action Action
	Path   string
	Old    *Node // the current znode; nil if it is missing, unreadable, skipped or to be deleted
	New    *Node // the source znode; nil for a deletion

	// Opens is true if the existing znode is restricted and the source znode is open to every client. The znode then
	// keeps its ACL, or the import fails with [ErrOpens]. It is false if MapACL has made the source znode open.
	Opens bool
}

// MissingValueError reports that Prune found a value for which a hand-made directory has no value file. The file may
// have been deleted in order to erase the value, or it may never have existed. The error wraps [ops.ErrNodeExists].
type MissingValueError struct {
	Path string // the znode
	File string // the missing file, relative to the directory
}

func (e *MissingValueError) Error() string {
	return e.Path + " has a value, but the directory has no file " + e.File + " for it"
}

func (e *MissingValueError) Unwrap() error { return ops.ErrNodeExists }

// DiffersError reports that existing znodes differ from the tree. It wraps [ops.ErrNodeExists].
type DiffersError struct {
	Path  string // first znode that differs
	count int    // number of znodes that differ
}

func (e *DiffersError) Error() string {
	switch e.count {
	case 1:
		return e.Path + " exists and differs from the file"
	case 2:
		return e.Path + " and 1 more znode exist and differ from the file"
	}
	return fmt.Sprintf("%s and %d more znodes exist and differ from the file", e.Path, e.count-1)
}
func (e *DiffersError) Unwrap() error { return ops.ErrNodeExists }

// Apply makes the ensemble's znodes match a tree. It compares all znodes before writing. If existing znodes
// differ and neither Overwrite nor KeepExisting is set, it changes nothing and returns a [DiffersError].
// After an interruption, call Apply again to resume.
//
// If the session may not read some existing znodes, Apply writes the rest and returns an [ops.Failures].
//
// Like the import command, Apply also fails in these cases:
//
//   - The tree was saved under a chroot, c has none, and Path is not set. The error is [ops.ErrBadArguments], and
//     nothing is written.
//   - An ACL has another password for c's user, and would lock that user out. The error is [ErrLockedOut], and nothing
//     is written. A tree of the caller's own type is exempt if Path is not set.
//   - The tree is from a mirror that may have private znodes, and every client could read a new znode. The error is
//     [ops.ErrInvalidACL], and nothing is written. MapACL, Ignore.ACL or [ops.Config.DefaultACL] choose the ACL instead.
//   - The sequence counter of a new znode cannot be restored, and none of MaxAdvance, SkipCostlyCounters and OnCounters
//     is set. The error is [ErrCounters], and the znodes are written.
func Apply(ctx context.Context, c *ops.Conn, tree Tree, o ImportOptions) (Counts, error) {
	p, err := NewPlan(ctx, c, tree, o)
	if err != nil || o.DryRun {
		return p.Counts(), cmp.Or(err, p.Unread())
	}

	err = p.Run(ctx)
	return p.Counts(), cmp.Or(err, p.importer.checkLostCounters())
}

// Plan holds the writes needed to make an ensemble's znodes match a tree.
type Plan struct{ importer *importer }

// NewPlan compares a tree with the existing znodes without writing. It rejects the same input as [Apply].
func NewPlan(ctx context.Context, c *ops.Conn, tree Tree, o ImportOptions) (*Plan, error) {
	i := newImporter(c, tree, o)
	p := &Plan{i}

	_, err := o.Destination(c, tree)
	if err != nil {
		return p, err
	}
	if i.ignored, err = parseTrackedSubtrees(ctx, selector.From(ctx).ForBothTrees(o.Ignore.Paths, i.root, tree.Root())); err != nil {
		return p, err
	}
	i.warnOfOtherChroot(tree)

	if err := i.plan(ctx); err != nil {
		return p, err
	}
	if i.counts[Change] > 0 && !o.Overwrite {
		return p, &DiffersError{i.firstDifferent, i.counts[Change]}
	}
	if err := i.checkOpened(); err != nil {
		return p, err
	}

	if err := i.checkMissingParents(ctx); err != nil {
		return p, err
	}

	if i.wrongPassword != nil {
		err := fmt.Errorf("%w; log in with both passwords, or set ImportOptions.MapACL: %w", i.wrongPassword, ErrLockedOut)
		return p, &ops.Error{Op: "import", Path: i.wrongPassword.Path, Err: err}
	}

	i.reportACLs()
	i.matchEarlierImport()
	return p, nil
}

// Counts returns the number of znodes for each action.
func (p *Plan) Counts() Counts { return p.importer.counts }

// Written returns how many znodes Run is known to have created and changed, even if Run failed.
func (p *Plan) Written() (created, changed int) {
	return p.importer.written[Create], p.importer.written[Change]
}

// Advances returns how many znodes have [Counters] that Run advances. They may be unchanged otherwise.
func (p *Plan) Advances() int { return len(p.importer.countersToAdvance) }

// Unread returns an [ops.Failures] that lists the znodes that could not be read for comparison, or nil. After
// Run, it also lists failures to prune a znode or to advance a required counter.
func (p *Plan) Unread() error { return p.importer.failures.OrNil() }

// Run executes the plan. It changes or deletes a znode only at the version that was compared, and otherwise
// fails with [ErrConflict]. If the source has changed since the comparison, it fails with [ErrEdited]. After
// writing, it returns [Plan.Unread]. Unlike [Apply], it does not fail for a [CounterReport.Fatal] loss of counters.
func (p *Plan) Run(ctx context.Context) error {
	if err := p.importer.write(ctx); err != nil {
		return err
	}
	return p.Unread()
}

// write executes the plan. It writes the znodes, advances their counters, prunes, and then sets the final
// ACLs.
func (i *importer) write(ctx context.Context) error {
	if i.counts[Create] > 0 && i.root != "/" {
		if err := makeParents(ctx, i.conn, i.root); err != nil {
			return err
		}
	}

	if i.counts[Create]+i.counts[Change] > 0 {
		if err := i.forEachBatch(ctx, "written", i.writeBatch); err != nil {
			return err
		}
	}

	if dryrun.From(ctx) != nil { // skip the counters and final ACLs, which need the new znodes to exist
		return i.prune(ctx)
	}
	if err := i.advanceCounters(ctx); err != nil {
		return err
	}

	// Prune first, since the final ACLs may forbid deletions.
	if err := i.prune(ctx); err != nil || !i.hasTemporaryACLs {
		return err
	}
	i.saveLastZxid()
	return i.forEachBatch(ctx, "checked", i.finalizeACLs)
}

// makeParents creates the missing ancestors of path.
func makeParents(ctx context.Context, c *ops.Conn, path string) error {
	parent, sent := ops.Parent(path), false
	err := ops.Retry(ctx, func(err error) bool { return sent && ops.Unanswered(err) }, func() error {
		if sent { // a create whose reply was lost may still be in flight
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
