package server

import (
	"github.com/zooctl/zooctl/internal/server/watch"
	"github.com/zooctl/zooctl/internal/wire"
)

// setWatches handles setWatches and setWatches2, which a client sends to restore its watches after
// reconnecting. Changes since the client's last zxid are sent as events before the reply. Persistent watches
// are restored without checking for missed changes.
func (s *Server) setWatches(a readRequest, d *wire.Decoder) wire.Code {
	var r wire.SetWatches2
	if a.header.Op == wire.OpSetWatches2 {
		r.Decode(d)
	} else {
		r.SetWatches.Decode(d)
	}
	if d.Err() != nil {
		return wire.CodeMarshallingError
	}

	c := a.conn
	missed := func(event wire.EventType, path string) { // like other events, a missed event requires read permission
		if _, code := s.findZnode(a, path, wire.PermRead); code == wire.CodeOK {
			c.queueEvent(event, path, noZxid)
		}
	}

	renew := func(paths []string, kind watch.Kind, changed wire.EventType, when func(wire.Stat) int64) {
		for _, p := range paths {
			switch n := s.tree.Node(p); {
			case n == nil:
				c.queueEvent(wire.EventNodeDeleted, p, noZxid)
			case when(n.Stat()) > r.RelativeZxid:
				missed(changed, p)
			default:
				s.watches.Add(kind, watch.Once, p, c)
			}
		}
	}

	renew(r.Data, watch.Data, wire.EventNodeDataChanged, func(st wire.Stat) int64 { return st.Mzxid })
	for _, p := range r.Exist {
		if s.tree.Node(p) != nil {
			missed(wire.EventNodeCreated, p)
		} else {
			s.watches.Add(watch.Data, watch.Once, p, c)
		}
	}
	renew(r.Child, watch.Child, wire.EventNodeChildrenChanged, func(st wire.Stat) int64 { return st.Pzxid })

	for _, p := range r.Persistent {
		s.addPersistentWatch(p, wire.WatchPersistent, c)
	}
	for _, p := range r.Recursive {
		s.addPersistentWatch(p, wire.WatchRecursive, c)
	}

	return s.replyOK(a, nil)
}

func (s *Server) addPersistentWatch(path string, mode wire.AddWatchMode, c *conn) {
	if mode == wire.WatchRecursive {
		s.watches.Add(watch.Data, watch.Recursive, path, c)
		return
	}
	s.watches.Add(watch.Data, watch.Persistent, path, c)
	s.watches.Add(watch.Child, watch.Persistent, path, c)
}

// addWatch adds a persistent or recursive watch. The znode need not exist, and read permission is checked
// only when an event fires.
func (s *Server) addWatch(a readRequest, d *wire.Decoder) wire.Code {
	var r wire.AddWatchRequest
	r.Decode(d)
	if d.Err() != nil || (r.Mode != wire.WatchPersistent && r.Mode != wire.WatchRecursive) {
		return wire.CodeMarshallingError // Apache ZooKeeper also returns this code for an unknown mode
	}
	s.addPersistentWatch(r.Path, r.Mode, a.conn)
	var reply wire.ErrorResponse
	return s.replyOK(a, reply.Append)
}

// checkWatches answers checkWatches and removeWatches, with NoWatcher if there is no such watch.
func (s *Server) checkWatches(a readRequest, d *wire.Decoder) wire.Code {
	var r wire.WatchesRequest
	r.Decode(d)
	if d.Err() != nil || r.Type < wire.WatcherChildren || r.Type > wire.WatcherRecursive {
		return wire.CodeMarshallingError
	}

	findWatches := s.watches.Watches
	if a.header.Op == wire.OpRemoveWatches {
		findWatches = s.watches.Unwatch
	}
	if !findWatches(r.Type, r.Path, a.conn) {
		return wire.CodeNoWatcher
	}
	return s.replyOK(a, nil)
}
