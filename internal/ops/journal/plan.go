package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// ChangedError reports znodes that were modified after the command, so that they match neither their old nor
// their new state. It wraps [ops.ErrBadVersion].
type ChangedError struct {
	Path string // first modified znode
	N    int    // number of modified znodes
}

func (e *ChangedError) Error() string {
	if e.N == 1 {
		return e.Path + " has changed since the original command ran, so zooctl cannot undo that command; nothing was changed"
	}
	return fmt.Sprintf("%s and %d more znodes have changed since the original command ran, so zooctl cannot undo that command; nothing was changed", e.Path, e.N-1)
}

// Unwrap returns [ops.ErrBadVersion].
func (e *ChangedError) Unwrap() error { return ops.ErrBadVersion }

// MissingParentsError reports that znodes cannot be recreated, because their parents were deleted after the command.
// The journal does not have the ACLs of those parents, so creating them could open a private znode. The error wraps
// [ops.ErrBadVersion].
type MissingParentsError struct {
	Paths []string
}

func (e *MissingParentsError) Error() string {
	if len(e.Paths) == 1 {
		return "the parent " + e.Paths[0] + " was deleted after the original command, perhaps as an emptied container; nothing was changed"
	}
	return "the parents " + zpath.Summarize(e.Paths) + " were deleted after the original command, perhaps as emptied containers; nothing was changed"
}

// Unwrap returns [ops.ErrBadVersion].
func (e *MissingParentsError) Unwrap() error { return ops.ErrBadVersion }

// Step is the action that Undo takes on one znode.
type Step struct {
	Action string `json:"action"` // "create", "change" or "delete"
	Path   string `json:"path"`

	current, desired *State // nil means that the znode does not, or should not, exist
	isImplicitParent bool   // see Change.Parent
	onlyACL          bool   // see Change.OnlyACL

	// hasPlaceholder reports whether zooctl has since added a placeholder child (recipelayout.Placeholder), which is
	// deleted too.
	hasPlaceholder bool
}

// planUndo compares the current znodes with a command's changes, and returns the steps that revert the changes
// still in effect. Parents come before children.
func planUndo(ctx context.Context, c *ops.Conn, changes []Change) ([]Step, error) {
	changes = sortedChanges(changes)
	if err := c.Sync(ctx, "/"); err != nil {
		// An error about the root would suggest that the undo affects the whole tree.
		if bad, ok := errors.AsType[*ops.Error](err); ok && len(changes) > 0 {
			err = &ops.Error{Op: bad.Op, Path: changes[0].Path, Err: bad.Err}
		}
		return nil, err
	}

	current, err := readCurrentStates(ctx, c, changes)
	if err != nil {
		return nil, err
	}

	var steps []Step
	conflicts, own := &ChangedError{}, c.Identities()
	for i, change := range changes {
		now := current[i]
		if change.OnlyACL {
			steps = append(steps, planACL(change, now, conflicts)...)
			continue
		}

		switch {
		case now.equals(change.Old):
		case change.Parent && !now.isExplainedBy(change, own):
		case !now.isExplainedBy(change, own):
			conflicts.add(change.Path)
		case change.Old == nil:
			steps = append(steps, Step{Action: "delete", Path: change.Path, current: now, isImplicitParent: change.Parent})
		case now == nil:
			steps = append(steps, Step{Action: "create", Path: change.Path, desired: change.Old})
		default:
			steps = append(steps, Step{Action: "change", Path: change.Path, current: now, desired: change.Old})
		}
	}

	if steps, err = checkChildren(ctx, c, steps, conflicts); err != nil {
		return nil, err
	}
	missing, err := checkParents(ctx, c, steps, conflicts)
	if err != nil {
		return nil, err
	}

	// The user can create missing parents, but that is useless while there is another obstacle.
	hidden := slices.IndexFunc(steps, func(s Step) bool { return needsHiddenHash(s.current, s.desired) })
	switch {
	case conflicts.N > 0:
		return nil, conflicts
	case hidden >= 0:
		return nil, errtext.New(backup.ErrHidden, "%s cannot be restored, because the servers hid a password hash in its ACL; nothing was changed", steps[hidden].Path)
	case len(missing) > 0:
		return nil, &MissingParentsError{missing}
	}
	return steps, nil
}

// readCurrentStates reads the znodes of changes. If only ACLs changed, it does not read values, because the new ACLs
// may forbid that.
func readCurrentStates(ctx context.Context, c *ops.Conn, changes []Change) ([]*State, error) {
	paths := make([]string, len(changes))
	for i, change := range changes {
		paths[i] = change.Path
	}

	if slices.ContainsFunc(changes, func(change Change) bool { return !change.OnlyACL }) {
		return Current(ctx, c, paths...)
	}

	found, err := c.ACLs(ctx, paths)
	states := make([]*State, len(found))
	for i, f := range found {
		if f.Err == nil {
			states[i] = &State{ACL: f.ACL, stat: f.Stat}
		} else if !errors.Is(f.Err, ops.ErrNoNode) {
			return nil, &ops.Error{Op: "get", Path: paths[i], Err: f.Err}
		}
	}
	return states, err
}

// planACL returns the step, if any, that reverts an ACL change. Applications keep creating, writing and
// deleting znodes in the meantime, so only a different ACL is a conflict. A deleted znode is skipped. An
// ephemeral znode gets its old ACL back like any other.
func planACL(change Change, now *State, conflicts *ChangedError) []Step {
	switch {
	case now == nil, backup.SameACL(now.ACL, change.Old.ACL):
	case backup.SameACL(now.ACL, change.New.ACL):
		return []Step{{Action: "change", Path: change.Path, current: now, desired: &State{Data: now.Data, ACL: change.Old.ACL}, onlyACL: true}}
	// The owner has recreated the znode, so the command never changed this one.
	case now.isEphemeral() && now.stat.Aversion == 0:
	default:
		conflicts.add(change.Path)
	}
	return nil
}

// sortedChanges returns a copy of changes in depth-first order.
func sortedChanges(changes []Change) []Change {
	changes = slices.Clone(changes)
	slices.SortFunc(changes, func(a, b Change) int { return strings.Compare(sortKey(a.Path), sortKey(b.Path)) })
	// An entry file may list a znode twice.
	return slices.CompactFunc(changes, func(a, b Change) bool { return a.Path == b.Path })
}

// sortKey returns a key that sorts paths depth-first. It replaces "/" with NUL, which no znode name contains.
func sortKey(path string) string { return strings.ReplaceAll(path, "/", "\x00") }

func (e *ChangedError) add(path string) {
	e.N++
	if e.N == 1 {
		e.Path = path
	}
}

// checkChildren looks for children that other clients created below the znodes that the undo would delete,
// and records them as conflicts. If such a znode is only an implicitly created parent, its deletion is
// dropped from the returned steps instead.
func checkChildren(ctx context.Context, c *ops.Conn, steps []Step, conflicts *ChangedError) ([]Step, error) {
	// Going backward puts children before their parents. An implicit parent that has to stay then leaves toDelete
	// before its own parent is checked, and counts as a remaining child there.
	var paths []string
	toDelete := make(map[string]*Step)
	for i, s := range slices.Backward(steps) {
		if s.desired == nil {
			paths = append(paths, s.Path)
			toDelete[s.Path] = &steps[i]
		}
	}

	found, err := c.ReadAll(ctx, paths, ops.Want{Children: true})
	if err != nil {
		return nil, err
	}

	for i, f := range found {
		if f.Err != nil && !errors.Is(f.Err, ops.ErrNoNode) {
			return nil, &ops.Error{Op: "ls", Path: paths[i], Err: f.Err}
		}

		step := toDelete[paths[i]]
		for _, name := range f.Children {
			switch child := ops.Join(step.Path, name); {
			case toDelete[child] != nil:
			case name == recipelayout.Placeholder:
				step.hasPlaceholder = true
			case step.isImplicitParent:
				delete(toDelete, step.Path)
			default:
				conflicts.add(child)
			}
		}
	}

	return slices.DeleteFunc(steps, func(s Step) bool { return s.desired == nil && toDelete[s.Path] == nil }), nil
}

// checkParents returns the missing parents of the znodes to recreate, and records a conflict for each ephemeral parent.
func checkParents(ctx context.Context, c *ops.Conn, steps []Step, conflicts *ChangedError) (missing []string, err error) {
	var parents []string
	known := make(map[string]bool)
	for _, s := range steps {
		known[s.Path] = true
		if parent := ops.Parent(s.Path); s.current == nil && !known[parent] {
			known[parent] = true
			parents = append(parents, parent)
		}
	}

	found, err := c.ReadAll(ctx, parents, ops.Want{Stat: true})
	for i, f := range found {
		switch {
		case errors.Is(f.Err, ops.ErrNoNode):
			missing = append(missing, parents[i])
		case f.Stat.EphemeralOwner != 0:
			conflicts.add(parents[i])
		}
	}
	return missing, err
}

// equals reports whether the current state s matches o. A nil State means that the znode does not exist.
func (s *State) equals(o *State) bool {
	if s == nil || o == nil {
		return s == o
	}
	return !s.isEphemeral() && s.hasSameData(o) && backup.SameACL(s.ACL, o.ACL)
}

// isExplainedBy reports whether the current state s could result from the change or its undo, even if either
// was interrupted. If not, another client has modified the znode. An interruption can leave a temporary ACL:
// either [backup.Temporary] with the session identities in own, or the result of withChildPerms.
func (s *State) isExplainedBy(change Change, own []wire.ACL) bool {
	if s == nil {
		return change.New == nil
	}

	var data, acl bool
	for _, end := range []*State{change.Old, change.New} {
		if end != nil {
			data = data || s.hasSameData(end)
			acl = acl || backup.SameACL(s.ACL, end.ACL) || backup.SameACL(s.ACL, backup.Temporary(own, end.ACL)) ||
				backup.SameACL(s.ACL, withChildPerms(end.ACL))
		}
	}
	return data && acl && !s.isEphemeral()
}

func (s *State) hasSameData(o *State) bool { return string(s.dataHash()) == string(o.dataHash()) }
