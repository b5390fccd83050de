package watch

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// Value calls update with the value of the znode at path, at once and after each change. If the znode does not exist,
// exists is false. Changes that happen during a call are merged into the next one.
//
// Value waits out outages. It returns when ctx is done, the session ends, or the znode may not be read. The servers do
// not announce a changed ACL, so Value can take a minute to notice one.
func Value(ctx context.Context, c *ops.Conn, path string, update func(data []byte, exists bool)) error {
	v := &valueWatch{conn: c, path: path, update: update}
	for {
		err := v.readAndWait(ctx)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err != nil && !ops.Transient(err) {
			return err
		}
	}
}

// valueWatch is one call of Value.
type valueWatch struct {
	conn     *ops.Conn
	path     string
	update   func(data []byte, exists bool)
	reported *valueVersion // nil until the first call of update
}

// valueVersion identifies a write. It includes the time, because servers that have lost their data reuse zxids.
type valueVersion struct {
	exists       bool
	mzxid, mtime int64
}

// readAndWait reports the current value if it is new, and returns when the value may have changed again.
func (v *valueWatch) readAndWait(ctx context.Context) error {
	// Canceling frees a watch that has not fired.
	ctx, cancel := context.WithCancel(session.ReportDenial(ctx))
	defer cancel()

	// A session can survive a restore from a backup, and no watch fires for a value that has gone back in time.
	connectionChanged := v.conn.Changed()

	data, stat, change, err := v.conn.GetW(ctx, v.path)
	exists := err == nil
	if errors.Is(err, ops.ErrNoNode) {
		_, exists, change, err = v.conn.ExistsW(ctx, v.path)
		if exists {
			return nil // the znode was created between the two reads
		}
	}
	if err != nil || ctx.Err() != nil {
		return err
	}

	version := valueVersion{exists, stat.Mzxid, stat.Mtime}
	if v.reported == nil || *v.reported != version {
		v.reported = &version
		v.update(data, exists)
	}

	select {
	case e := <-change:
		return e.Err
	case <-connectionChanged:
		return nil
	}
}
