//go:build linux || darwin

package costtest

import (
	"bytes"
	"context"
	"fmt"
	"net"
	"time"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// This file has the scenarios for watchers of a subtree that keeps changing.

// parentKeepsBeingRecreated creates and deletes a parent and a child, as a lock does, several times per round trip.
func parentKeepsBeingRecreated(f *fleet) {
	const pause = 7 * time.Millisecond // does not divide the round trip

	f.create(root, "")
	f.start(f.size)
	f.measure(f.size, func() {
		parent := ops.Join(root, "lock")
		for i := range 100 {
			child := fmt.Sprint(parent, "/", i)
			f.commit(ops.CreateOp(parent, nil, ops.CreateOptions{}), ops.CreateOp(child, nil, ops.CreateOptions{}))
			f.sleep(pause)
			f.commit(ops.DeleteOp(child, ops.Any), ops.DeleteOp(parent, ops.Any))
			f.sleep(pause)
		}
		f.create(ops.Join(root, news), "value")
	})
}

// writesFollowARepairOnOldServers writes once a second, on servers without persistent watches. One of the znodes was
// unreadable when the clients started.
//
// Its row must have only one fleet, because the fleets of a row run in parallel and the scenario replaces a global.
func writesFollowARepairOnOldServers(f *fleet) {
	dial := session.SimulatedDial
	defer func() { session.SimulatedDial = dial }()
	session.SimulatedDial = func(ctx context.Context, addr string) (net.Conn, error) {
		c, err := dial(ctx, addr)
		return oldServerConn{c}, err
	}

	for i := range 10 {
		f.create(fmt.Sprint(root, "/", i), "")
	}
	f.permit(root+"/0", wire.PermAll&^wire.PermRead)
	f.start(f.size)
	f.sleep(time.Second)

	f.permit(root+"/0", wire.PermAll)
	f.measure(f.size, func() {
		for range 20 {
			f.commit(ops.SetOp(root+"/1", nil, ops.Any))
			f.sleep(time.Second)
		}
		f.create(ops.Join(root, news), "value")
	})
}

// oldServerConn hides the znode whose absence makes a client take the server for ZooKeeper 3.4.
type oldServerConn struct{ net.Conn }

func (c oldServerConn) Write(b []byte) (int, error) {
	return c.Conn.Write(bytes.ReplaceAll(b, []byte("/zookeeper/config"), []byte("/zookeeper/absent")))
}

func (f *fleet) commit(writes ...ops.Op) {
	_, err := f.w.Operator.Multi(f.ctx, writes)
	f.w.Must(err)
}

func (f *fleet) permit(path string, perms wire.Perm) {
	_, err := f.w.Operator.SetACL(f.ctx, path, []ops.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any)
	f.w.Must(err)
}
