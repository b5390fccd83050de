package recipes

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/internal/reread"
	"github.com/zooctl/zooctl/recipes/lease"
)

// Ask sends a revocation request to the holders of a lock, asking them to release it as soon as possible, and
// returns the holders. A holder can check for the request with [Contended] or, in Curator, with a
// RevocationListener. Holders may ignore the request.
func Ask(ctx context.Context, c *ops.Conn, path string) ([]Queued, error) {
	queue, err := Contenders(ctx, c, path)
	if err != nil {
		return nil, err
	}

	var holders []Queued
	for _, q := range queue {
		if !q.First {
			continue
		}
		if err := requestRevocation(ctx, c, q.Node); err != nil {
			return holders, err
		}
		holders = append(holders, q)
	}
	return holders, nil
}

func requestRevocation(ctx context.Context, c *ops.Conn, node string) error {
	for {
		data, stat, err := c.Get(ctx, node)
		if err == nil {
			who, revocationRequested := recipelayout.ParseRevocation(data)
			if revocationRequested {
				return nil
			}

			text := who + "\n" + recipelayout.RevokeRequest
			// Such a znode probably belongs to a Curator client, which recognizes the request only if it is the entire
			// value.
			if (who == "" || net.ParseIP(who) != nil) && !strings.Contains(node, "-latch-") {
				text = recipelayout.RevokeRequest
			}
			_, err = c.Set(ctx, node, []byte(text), stat.Version)
		}

		switch {
		case err == nil, errors.Is(err, ops.ErrNoNode): // ErrNoNode means that the holder has already released the lock
			return nil
		case !reread.ShouldRetry(ctx, err) && !errors.Is(err, ops.ErrBadVersion):
			return err
		}
	}
}

// Break forcibly deletes the znodes of a lock's holder or waiter. The next client gets the lock immediately.
// The old holder notices only at its next heartbeat, so two clients may work under the lock until then.
func Break(ctx context.Context, c *ops.Conn, q Queued) error {
	if err := c.DeleteSurely(ctx, append([]string{q.Node}, q.Also...)...); err != nil {
		return err
	}
	return c.Err() // DeleteSurely also succeeds if the session has ended
}

// Contended returns how many clients are waiting for the holder whose lock znode is node, and whether [Ask]
// has requested that holder to release the lock. It fails with [lease.ErrDeleted] if the znode does not
// exist.
func Contended(ctx context.Context, c *ops.Conn, node string) (waiting int, wanted bool, err error) {
	queue, err := Contenders(ctx, c, ops.Parent(node))
	if err != nil {
		return 0, false, err
	}

	var held *Queued
	for i, q := range queue {
		switch {
		case q.Node == node, slices.Contains(q.Also, node):
			held = &queue[i]
		case held != nil && !(held.Shared && q.Shared):
			waiting++
		}
	}

	if held == nil {
		return 0, false, lease.ErrDeleted
	}
	return waiting, held.Asked, nil
}
