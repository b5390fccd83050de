package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// ChangedError means that znodes are neither as they were before the command nor as it has left them. It
// is an [ops.ErrBadVersion].
type ChangedError struct {
	Path string // the first one
	N    int    // how many there are
}

func (e *ChangedError) Error() string {
	if e.N == 1 {
		return e.Path + " has changed since, so nothing is undone"
	}
	return fmt.Sprintf("%s and %d more znodes have changed since, so nothing is undone", e.Path, e.N-1)
}

// Unwrap returns the kind of the error.
func (e *ChangedError) Unwrap() error { return ops.ErrBadVersion }

// Step is what Undo does with a znode.
type Step struct {
	Action string `json:"action"` // "create", "change" or "delete"
	Path   string `json:"path"`

	now, want *State
}

// plan compares the znodes with the changes of a command, and returns how to undo those that are still
// there. Parents come before their children.
func plan(ctx context.Context, c *ops.Conn, changes []Change) ([]Step, error) {
	changes = slices.Clone(changes)
	slices.SortFunc(changes, func(a, b Change) int { return strings.Compare(inOrder(a.Path), inOrder(b.Path)) })
	paths := make([]string, len(changes))
	for i, change := range changes {
		paths[i] = change.Path
	}
	if err := c.Sync(ctx, "/"); err != nil {
		return nil, err
	}
	current, err := Current(ctx, c, paths...)
	if err != nil {
		return nil, err
	}
	var steps []Step
	changed, own := &ChangedError{}, c.Identities()
	for i, change := range changes {
		now := current[i]
		if change.OnlyACL && now != nil {
			change.Old.hash, change.New.hash = now.sum(), now.sum()
		}
		switch {
		case now.equals(change.Old):
		case !now.isBetween(change, own):
			changed.add(change.Path)
		case change.Old == nil:
			steps = append(steps, Step{"delete", change.Path, now, nil})
		case now == nil:
			steps = append(steps, Step{"create", change.Path, nil, change.Old})
		default:
			steps = append(steps, Step{"change", change.Path, now, change.Old})
		}
	}
	if err := checkChildren(ctx, c, steps, changed); err != nil {
		return nil, err
	}
	if changed.N > 0 {
		return nil, changed
	}
	return steps, nil
}

// inOrder returns a path by which parents sort before children, and those before siblings: no name
// contains the byte that replaces "/".
func inOrder(path string) string { return strings.ReplaceAll(path, "/", "\x00") }

func (e *ChangedError) add(path string) {
	if e.N++; e.N == 1 {
		e.Path = path
	}
}

// checkChildren finds children that other clients have created below the znodes that will be deleted.
func checkChildren(ctx context.Context, c *ops.Conn, steps []Step, changed *ChangedError) error {
	var doomed []string
	known := make(map[string]bool)
	for _, s := range steps {
		if s.want == nil {
			doomed = append(doomed, s.Path)
			known[s.Path] = true
		}
	}
	found, err := c.ReadAll(ctx, doomed, ops.Want{Children: true})
	if err != nil {
		return err
	}
	for i, f := range found {
		if f.Err != nil && !errors.Is(f.Err, ops.ErrNoNode) {
			return &ops.Error{Op: "ls", Path: doomed[i], Err: f.Err}
		}
		for _, name := range f.Children {
			if path := ops.Join(doomed[i], name); !known[path] {
				changed.add(path)
			}
		}
	}
	return nil
}

// equals reports whether a znode is in a state; nil stands for no znode.
func (s *State) equals(o *State) bool {
	if s == nil || o == nil {
		return s == o
	}
	return !s.isEphemeral() && s.hasDataOf(o) && backup.SameACL(s.ACL, o.ACL)
}

// isBetween reports whether a znode is in a state that a change or its undo leaves, also after an interruption.
// Its ACL may then still have the identities own.
func (s *State) isBetween(change Change, own []wire.ACL) bool {
	if s == nil {
		return change.New == nil
	}
	var data, acl bool
	for _, end := range []*State{change.Old, change.New} {
		if end != nil {
			data = data || s.hasDataOf(end)
			acl = acl || backup.SameACL(s.ACL, end.ACL) || backup.SameACL(s.ACL, backup.Temporary(own, end.ACL))
		}
	}
	return data && acl && !s.isEphemeral()
}

func (s *State) hasDataOf(o *State) bool { return string(s.sum()) == string(o.sum()) }
