package ops

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/wire"
)

// CreateProtected creates an ephemeral sequential znode exactly once, like Curator's protected mode. The path
// begins with prefix, which must contain guid. If the connection is lost before the reply, the znode may
// exist. CreateProtected then reconnects, syncs, and looks for a znode that this session owns and whose name
// contains guid. If it finds several, it keeps the one with the lowest sequence number and deletes the
// others.
//
// The parent must exist. The returned path ends with the sequence number.
func (c *Conn) CreateProtected(ctx context.Context, prefix, guid string, data []byte) (string, error) {
	return c.createProtected(ctx, nil, prefix, guid, data)
}

func (c *Conn) createProtected(ctx context.Context, scope *recipeScope, prefix, guid string, data []byte) (string, error) {
	for range maxUnansweredAttempts {
		p, err := c.create(ctx, scope, prefix, data, CreateOptions{Ephemeral: true, Sequential: true})
		if !errors.Is(err, ErrOutcomeUnknown) {
			return p, err
		}
		p, err = c.findProtected(ctx, prefix, guid)
		if p != "" || err != nil {
			return p, err
		}
	}
	return "", wrapError("create", prefix, ErrOutcomeUnknown)
}

func (c *Conn) findProtected(ctx context.Context, prefix, guid string) (string, error) {
	parent := Parent(prefix)
	// List the children after a sync, because the new server may lag behind.
	names, err := c.FreshChildren(ctx, parent)
	if err != nil {
		return "", err
	}

	var own []string
	for _, n := range names {
		if !strings.Contains(n, guid) {
			continue
		}
		s, ok, err := c.Exists(ctx, Join(parent, n))
		if err != nil {
			return "", err
		}
		if ok && s.EphemeralOwner == c.SessionID() {
			own = append(own, Join(parent, n))
		}
	}
	if len(own) == 0 {
		return "", nil
	}

	// Keep the znode with the lowest sequence number, and delete the duplicates.
	slices.SortFunc(own, BySequence)
	for _, p := range own[1:] {
		if err := c.Delete(ctx, p, Any); err != nil && !errors.Is(err, ErrNoNode) {
			return "", err
		}
	}
	return own[0], nil
}

// BySequence compares the names or paths of two sequential znodes by their sequence numbers.
func BySequence(a, b string) int {
	return strings.Compare(a[max(len(a)-10, 0):], b[max(len(b)-10, 0):])
}

// DeleteSurely is a guaranteed delete for ephemeral znodes of this session. It deletes them in one
// transaction and retries after a connection loss, within the limits of [Retry]. It also succeeds if the
// session has expired or been closed, since the servers then delete the znodes.
func (c *Conn) DeleteSurely(ctx context.Context, paths ...string) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	err := c.deleteAll(ctx, paths)
	if errors.Is(err, ErrSessionExpired) || (err != nil && c.Err() != nil) {
		return nil
	}
	return err
}

// deleteAll deletes znodes in one transaction, or one by one if some no longer exist. A retry resumes at the
// failed request, because an unstable connection may never last long enough for all of them.
func (c *Conn) deleteAll(ctx context.Context, paths []string) error {
	together := len(paths) > 1
	return Retry(ctx, Unanswered, func() error {
		if together {
			var txn []wire.MultiOp
			for _, p := range paths {
				txn = append(txn, DeleteOp(p, Any))
			}
			if _, err := c.Multi(ctx, txn); !errors.Is(err, ErrNoNode) {
				return err
			}
			together = false
		}

		for ; len(paths) > 0; paths = paths[1:] {
			if err := c.Delete(ctx, paths[0], Any); err != nil && !errors.Is(err, ErrNoNode) {
				return err
			}
		}
		return nil
	})
}
