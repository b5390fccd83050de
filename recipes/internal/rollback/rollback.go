// Package rollback keeps a waiter from mistaking lost znodes for deleted ones.
package rollback

import (
	"context"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Detector remembers the last state of a znode that a waiter has seen. The zero value has seen nothing.
type Detector struct {
	path       string
	pzxid      int64
	connection <-chan struct{} // identifies the connection on which the state was last verified
}

// Observe records the state of the znode at path.
func (d *Detector) Observe(path string, stat ops.Stat) {
	d.path, d.pzxid = path, max(d.pzxid, stat.Pzxid)
}

// Check fails with session.ErrDataLost if the servers have lost the observed state. Call it after each read,
// before Observe. It sends requests only after a reconnect, because servers cannot be restored without one.
func (d *Detector) Check(ctx context.Context, c *ops.Conn) error {
	connection := c.Changed()
	if d.path != "" && connection != d.connection {
		if lost, err := c.RolledBack(ctx, d.path, d.pzxid); err != nil {
			return err
		} else if lost {
			return session.ErrDataLost
		}
	}
	d.connection = connection
	return nil
}
