package queue

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/cleanup"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
)

// registration is an attempt to create the znode of an idle consumer or a worker. It works like
// [ops.Conn.CreateProtected], whose error does not show whether the znode may exist.
type registration struct {
	q        *Queue
	dir      string // path of the parent
	guid     string // unique prefix of the znode's name
	mayExist bool   // a create request got no reply
}

// register creates an ephemeral sequential znode for this process and returns its path. dir is the name of
// the parent: "idle" or "workers". prefix replaces the start of the znode's random name, to tell other processes what
// this one supports. After a failure, the znode does not exist or the session is closed.
func (q *Queue) register(ctx context.Context, dir, prefix string) (string, error) {
	guid := prefix + strings.ToLower(rand.Text())[len(prefix):]
	r := registration{q: q, dir: q.metaPath(dir), guid: guid}

	node, err := r.create(ctx)
	if err == nil {
		q.batch.begin(q.conn.Seen())
	}
	if err != nil && r.mayExist {
		_ = cleanup.Run(q.conn, cleanup.ExitOf(ctx), q.path, r.undo) // a failure closes the session
	}
	return node, err
}

// create creates the znode and any missing parents. It retries while no server is reachable.
func (r *registration) create(ctx context.Context) (node string, err error) {
	for {
		err = ops.Retry(ctx, reread.ForOneSessionTimeout(r.q.conn.Conn, ops.Unanswered), func() (err error) {
			node, err = r.createOnce(ctx)
			return err
		})
		if !errors.Is(err, ops.ErrNoNode) {
			return node, err
		}

		if err := r.q.createParent(ctx, r.dir); err != nil {
			return "", err
		}
	}
}

// createOnce creates the znode, unless an earlier request has done so.
func (r *registration) createOnce(ctx context.Context) (string, error) {
	if r.mayExist {
		node, err := r.find(ctx)
		if node != "" || err != nil {
			return node, err
		}
	}

	node, createErr := r.q.conn.Create(ctx, ops.Join(r.dir, r.guid+"-"), []byte(r.q.clientName), ops.CreateOptions{Ephemeral: true, Sequential: true})
	if !isOutcomeUnknown(createErr) {
		return node, createErr
	}

	// If ctx is done, this returns its error. An unknown outcome would suggest that an item may have been claimed.
	r.mayExist = true
	node, err := r.find(ctx)
	if node != "" || err != nil {
		return node, err
	}
	return "", createErr
}

// find returns the znode of an unanswered request, or "" if there is none. It deletes any duplicates.
func (r *registration) find(ctx context.Context) (string, error) {
	names, err := r.q.conn.FreshChildren(ctx, r.dir)
	if err != nil && !errors.Is(err, ops.ErrNoNode) {
		return "", err
	}

	var nodes []string
	for _, name := range names {
		if strings.HasPrefix(name, r.guid) {
			nodes = append(nodes, ops.Join(r.dir, name))
		}
	}
	if len(nodes) == 0 {
		return "", nil
	}

	slices.SortFunc(nodes, ops.BySequence)
	return nodes[0], r.q.conn.DeleteSurely(session.WithoutFence(ctx), nodes[1:]...)
}

// undo deletes the znode of an unanswered request.
func (r *registration) undo(ctx context.Context) error {
	return ops.Retry(ctx, ops.Transient, func() error {
		node, err := r.find(ctx)
		if node == "" || err != nil {
			return err
		}
		return r.q.conn.DeleteSurely(ctx, node)
	})
}

// unregister deletes a znode created by register.
func (q *Queue) unregister(node string) error {
	ctx, cancel := context.WithTimeout(context.Background(), q.conn.SessionTimeout())
	defer cancel()
	return q.conn.DeleteSurely(ctx, node)
}
