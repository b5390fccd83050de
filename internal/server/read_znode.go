package server

import (
	"strings"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/server/watch"
	"github.com/zooctl/zooctl/internal/wire"
)

func (s *Server) ping(a readRequest, _ *wire.Decoder) wire.Code { return s.replyOK(a, nil) }

// exists replies with a znode's Stat. Unlike getData and getChildren, it sets the requested watch even if the
// znode is missing.
func (s *Server) exists(a readRequest, d *wire.Decoder) wire.Code {
	var r wire.PathWatchRequest
	r.Decode(d)
	if d.Err() != nil {
		return wire.CodeMarshallingError
	}
	if strings.Contains(r.Path, "\x00") {
		return wire.CodeBadArguments
	}

	n, code := s.findAndWatch(a, &r, watch.Data)
	if code == wire.CodeNoNode && r.Watch {
		s.watches.Add(watch.Data, watch.Once, r.Path, a.conn)
	}
	if code != wire.CodeOK {
		return code
	}

	stat := n.Stat()
	return s.replyOK(a, stat.Append)
}

func (s *Server) getData(a readRequest, d *wire.Decoder) wire.Code {
	n, code := s.decodeFindAndWatch(a, d, watch.Data)
	if code != wire.CodeOK {
		return code
	}
	reply := wire.GetDataResponse{Data: n.Data(), Stat: n.Stat()}
	return s.replyOK(a, reply.Append)
}

// getChildren answers getChildren and getChildren2; the reply to the latter includes the Stat.
func (s *Server) getChildren(a readRequest, d *wire.Decoder) wire.Code {
	n, code := s.decodeFindAndWatch(a, d, watch.Child)
	if code != wire.CodeOK {
		return code
	}
	return s.replyOK(a, func(b []byte) []byte {
		b = appendChildren(b, n)
		if a.header.Op == wire.OpGetChildren2 {
			stat := n.Stat()
			b = stat.Append(b)
		}
		return b
	})
}

func appendChildren(b []byte, n *tree.Node) []byte {
	b = wire.AppendInt32(b, int32(n.NumChildren()))
	for name := range n.Children() {
		b = wire.AppendString(b, name)
	}
	return b
}

// getACL returns the ACL to clients with read or admin permission. Password hashes are redacted unless the
// client has admin permission.
func (s *Server) getACL(a readRequest, d *wire.Decoder) wire.Code {
	n, code := s.decodeAndFind(a, d, wire.PermRead|wire.PermAdmin)
	if code != wire.CodeOK {
		return code
	}
	reply := wire.GetACLResponse{ACL: s.tree.ACL(n), Stat: n.Stat()}
	if !s.allowed(a, n, wire.PermAdmin) {
		reply.ACL = tree.Redacted(reply.ACL)
	}
	return s.replyOK(a, reply.Append)
}

// getAllChildrenNumber replies with the number of descendants of a znode.
func (s *Server) getAllChildrenNumber(a readRequest, d *wire.Decoder) wire.Code {
	n, code := s.decodeAndFind(a, d, wire.PermRead)
	if code != wire.CodeOK {
		return code
	}
	reply := wire.CountResponse{Total: int32(n.Descendants())}
	return s.replyOK(a, reply.Append)
}

// getEphemerals lists the session's ephemeral znodes whose paths start with the requested prefix.
func (s *Server) getEphemerals(a readRequest, d *wire.Decoder) wire.Code {
	var r wire.PathRequest
	r.Decode(d)
	if d.Err() != nil {
		return wire.CodeMarshallingError
	}
	if p := strings.TrimSpace(r.Path); p == "" || p == "/" {
		r.Path = ""
	}
	paths := s.tree.Ephemerals(a.conn.sessionID.Load(), r.Path)
	return s.replyOK(a, func(b []byte) []byte { return wire.AppendStrings(b, paths) })
}
