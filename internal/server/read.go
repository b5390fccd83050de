package server

import (
	"cmp"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/server/watch"
	"github.com/zooctl/zooctl/internal/wire"
)

// readRequest holds the connection and header of a read request.
type readRequest struct {
	conn       *conn
	header     wire.RequestHeader
	encodedIDs []byte // the client's encoded identities when the request arrived
}

// readHandlers holds the handlers for requests that need only the local tree. A handler runs under the tree
// lock, and either appends exactly one reply or returns an error code.
var readHandlers = map[wire.Op]func(*Server, readRequest, *wire.Decoder) wire.Code{
	wire.OpPing:                 (*Server).ping,
	wire.OpExists:               (*Server).exists,
	wire.OpGetData:              (*Server).getData,
	wire.OpGetChildren:          (*Server).getChildren,
	wire.OpGetChildren2:         (*Server).getChildren,
	wire.OpGetACL:               (*Server).getACL,
	wire.OpGetEphemerals:        (*Server).getEphemerals,
	wire.OpGetAllChildrenNumber: (*Server).getAllChildrenNumber,
	wire.OpMultiRead:            (*Server).multiRead,
	wire.OpWhoAmI:               (*Server).whoAmI,
	wire.OpSetWatches:           (*Server).setWatches,
	wire.OpSetWatches2:          (*Server).setWatches,
	wire.OpAddWatch:             (*Server).addWatch,
	wire.OpCheckWatches:         (*Server).checkWatches,
	wire.OpRemoveWatches:        (*Server).checkWatches,
}

// isReplicatedOp reports whether a client request goes through the replicated log. That includes sync, which must
// wait for all earlier entries.
func isReplicatedOp(op wire.Op) bool { return op.IsWrite() }

// handleRead answers one request from the local tree and reports whether to keep the connection open. The caller
// holds the tree lock.
func (s *Server) handleRead(a readRequest, body []byte) bool {
	f, ok := readHandlers[a.header.Op]
	if !ok {
		// An unknown operation also closes the connection, as in Apache ZooKeeper 3.8 and 3.9.
		a.conn.reply(wire.ReplyHeader{Xid: a.header.Xid, Zxid: -1, Err: wire.CodeUnimplemented}, nil)
		a.conn.out.closeGracefully()
		return true
	}

	d := wire.NewDecoder(body)
	code := f(s, a, &d)
	if d.Err() != nil {
		code = wire.CodeMarshallingError
	}
	if code != wire.CodeOK {
		a.conn.reply(s.replyHeader(a.header.Xid, code), nil)
	}
	return true
}

func (s *Server) replyHeader(xid int32, code wire.Code) wire.ReplyHeader {
	return wire.ReplyHeader{Xid: xid, Zxid: s.tree.LastZxid(), Err: code}
}

// replyOK queues a successful reply to a read and returns CodeOK. body appends the reply body to a buffer,
// and is nil if the reply has no body.
func (s *Server) replyOK(a readRequest, body func([]byte) []byte) wire.Code {
	a.conn.reply(s.replyHeader(a.header.Xid, wire.CodeOK), body)
	return wire.CodeOK
}

// findZnode returns the znode at path if it exists and the client has one of the permissions in perm. As in
// Apache ZooKeeper, an empty path means the root.
func (s *Server) findZnode(a readRequest, path string, perm wire.Perm) (*tree.Node, wire.Code) {
	n := s.tree.Node(cmp.Or(path, "/"))
	switch {
	case n == nil:
		return nil, wire.CodeNoNode
	case !s.allowed(a, n, perm):
		return nil, wire.CodeNoAuth
	}
	return n, wire.CodeOK
}

func (s *Server) allowed(a readRequest, n *tree.Node, perm wire.Perm) bool {
	return s.cfg.SkipACL || s.tree.Allowed(n, perm, a.encodedIDs)
}

// decodeAndFind decodes a request that contains only a path, and returns its znode.
func (s *Server) decodeAndFind(a readRequest, d *wire.Decoder, perm wire.Perm) (*tree.Node, wire.Code) {
	var r wire.PathRequest
	r.Decode(d)
	if d.Err() != nil {
		return nil, wire.CodeMarshallingError
	}
	return s.findZnode(a, r.Path, perm)
}

// decodeFindAndWatch decodes a request with a path and a watch flag, and calls findAndWatch.
func (s *Server) decodeFindAndWatch(a readRequest, d *wire.Decoder, kind watch.Kind) (*tree.Node, wire.Code) {
	var r wire.PathWatchRequest
	r.Decode(d)
	if d.Err() != nil {
		return nil, wire.CodeMarshallingError
	}
	return s.findAndWatch(a, &r, kind)
}

// findAndWatch returns the znode that r refers to, and sets a watch if r requests one. No watch is set if the
// znode is missing or the client may not read it.
func (s *Server) findAndWatch(a readRequest, r *wire.PathWatchRequest, kind watch.Kind) (*tree.Node, wire.Code) {
	n, code := s.findZnode(a, r.Path, wire.PermRead)
	if code == wire.CodeOK && r.Watch {
		s.watches.Add(kind, watch.Once, r.Path, a.conn)
	}
	return n, code
}
