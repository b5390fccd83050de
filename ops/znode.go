package ops

import (
	"context"
	"errors"

	"github.com/zooctl/zooctl/internal/wire"
)

// Any matches any version of a znode.
const Any int32 = -1

// decoder decodes a reply.
type decoder interface{ Decode(*wire.Decoder) }

// doAndDecode sends a request and decodes the reply into r, if r is not nil. Errors are labelled with the
// operation name and path.
func (c *Conn) doAndDecode(ctx context.Context, name string, op wire.Op, path string, req wire.Record, r decoder) error {
	body, err := c.roundTripWithRetry(ctx, request{op: op, path: path, body: req})
	if err == nil && r != nil {
		err = decode(body, r)
	}
	return wrapError(name, path, err)
}

func decode(body []byte, r decoder) error {
	d := wire.NewDecoder(body)
	r.Decode(&d)
	return d.Err()
}

// Get returns the data of a znode. ZooKeeper distinguishes null from empty data: the result is nil only for
// null.
func (c *Conn) Get(ctx context.Context, path string) ([]byte, Stat, error) {
	if err := CheckPath(path); err != nil {
		return nil, Stat{}, wrapError("get", path, err)
	}
	var r wire.GetDataResponse
	err := c.doAndDecode(ctx, "get", wire.OpGetData, path, &wire.PathWatchRequest{Path: addChroot(c.cfg.Chroot, path)}, &r)
	return r.Data, statOf(&r.Stat), err
}

// Set replaces the data of a znode if its version matches. Pass [Any] to skip the version check.
func (c *Conn) Set(ctx context.Context, path string, data []byte, version int32) (Stat, error) {
	if err := CheckPath(path); err != nil {
		return Stat{}, wrapError("set", path, err)
	}
	var s wire.Stat
	err := c.doAndDecode(ctx, "set", wire.OpSetData, path, &wire.SetDataRequest{Path: addChroot(c.cfg.Chroot, path), Data: data, Version: version}, &s)
	return statOf(&s), err
}

// Delete deletes a childless znode if its version matches. Pass [Any] to skip the version check.
func (c *Conn) Delete(ctx context.Context, path string, version int32) error {
	if err := CheckPath(path); err != nil {
		return wrapError("rm", path, err)
	}
	return c.doAndDecode(ctx, "rm", wire.OpDelete, path, &wire.DeleteRequest{Path: addChroot(c.cfg.Chroot, path), Version: version}, nil)
}

// Stat returns the Stat of a znode.
func (c *Conn) Stat(ctx context.Context, path string) (Stat, error) {
	if err := CheckPath(path); err != nil {
		return Stat{}, wrapError("stat", path, err)
	}
	var s wire.Stat
	err := c.doAndDecode(ctx, "stat", wire.OpExists, path, &wire.PathWatchRequest{Path: addChroot(c.cfg.Chroot, path)}, &s)
	return statOf(&s), err
}

// Exists reports whether a znode exists, and returns its Stat.
func (c *Conn) Exists(ctx context.Context, path string) (Stat, bool, error) {
	s, err := c.Stat(ctx, path)
	if errors.Is(err, ErrNoNode) {
		return Stat{}, false, nil
	}
	if bad, ok := errors.AsType[*Error](err); ok {
		bad.Op = "exists"
	}
	return s, err == nil, err
}

// Children returns the names of a znode's children, unsorted.
func (c *Conn) Children(ctx context.Context, path string) ([]string, Stat, error) {
	if err := CheckPath(path); err != nil {
		return nil, Stat{}, wrapError("ls", path, err)
	}
	var r childrenAndStat
	err := c.doAndDecode(ctx, "ls", wire.OpGetChildren2, path, &wire.PathWatchRequest{Path: addChroot(c.cfg.Chroot, path)}, &r)
	return r.names, statOf(&r.stat), err
}

type childrenAndStat struct {
	names []string
	stat  wire.Stat
}

// Decode reads a reply to getChildren2.
func (s *childrenAndStat) Decode(d *wire.Decoder) {
	s.names = d.Strings()
	s.stat.Decode(d)
}

// Sync waits until the connected server has caught up with the leader. Later reads see the session's own earlier
// writes, even those whose replies were lost.
//
// Sync does not make reads linearizable. Apache ZooKeeper's leader treats a sync from one of its own clients as a read,
// which can overtake a write that a follower has just acknowledged to another client. To be sure of seeing such a
// write, send a transaction first, such as a [Conn.Multi] with one check.
func (c *Conn) Sync(ctx context.Context, path string) error {
	if err := CheckPath(path); err != nil {
		return wrapError("sync", path, err)
	}
	return c.doAndDecode(ctx, "sync", wire.OpSync, path, &wire.PathRequest{Path: addChroot(c.cfg.Chroot, path)}, nil)
}
