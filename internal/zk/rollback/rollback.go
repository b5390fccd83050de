// Package rollback holds the state that must outlast a session when the servers lose data. It keeps clients
// from mistaking lost znodes for finished work or for released locks.
package rollback

import (
	"context"

	"github.com/zooctl/zooctl/internal/zk/session"
)

// Detector remembers the last state of a znode that a waiter has seen. The zero value has seen nothing.
// A nil *Detector does nothing.
type Detector struct {
	path       string
	pzxid      int64
	connection <-chan struct{} // identifies the connection on which the state was last verified
}

type detectorKey struct{}

// WithDetector returns a context that gives a worker the same Detector in all its sessions.
func WithDetector(ctx context.Context) context.Context {
	return context.WithValue(ctx, detectorKey{}, &Detector{})
}

// DetectorOf returns the Detector of ctx, or nil.
func DetectorOf(ctx context.Context) *Detector {
	d, _ := ctx.Value(detectorKey{}).(*Detector)
	return d
}

// Observe records the Pzxid of the znode at path.
func (d *Detector) Observe(path string, pzxid int64) {
	if d != nil {
		d.path, d.pzxid = path, max(d.pzxid, pzxid)
	}
}

// Conn is the part of *ops.Conn that a Detector needs.
type Conn interface {
	Changed() <-chan struct{}
	RolledBack(ctx context.Context, path string, pzxid int64) (bool, error)
}

// Check fails with session.ErrDataLost if the servers have lost the observed state. Call it after each read,
// before Observe. It sends requests only after a reconnect, because servers cannot be restored without one.
func (d *Detector) Check(ctx context.Context, c Conn) error {
	if d == nil {
		return nil
	}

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
