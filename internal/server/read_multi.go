package server

import (
	"unicode/utf16"

	"github.com/zooctl/zooctl/internal/server/tree"
	"github.com/zooctl/zooctl/internal/server/watch"
	"github.com/zooctl/zooctl/internal/wire"
)

// maxMultiReadReply limits the size of a multiRead reply. Once it is exceeded, the remaining reads fail with
// CodeThrottled. Otherwise a request within jute.maxbuffer could ask for more data than fits in memory.
// Config.MaxMultiReadBytes replaces this limit.
const maxMultiReadReply = 16 << 20

// multiRead answers a list of reads. Each has its own result or error.
func (s *Server) multiRead(a readRequest, d *wire.Decoder) wire.Code {
	kinds := map[wire.Op]watch.Kind{wire.OpGetData: watch.Data, wire.OpGetChildren: watch.Child}
	var ops []wire.Op
	var reads []wire.PathWatchRequest
	for {
		op := wire.Op(d.Int32())
		done := d.Bool()
		d.Int32() // the error code, which a request does not use
		if _, ok := kinds[op]; d.Err() != nil || (!done && !ok) {
			return wire.CodeMarshallingError
		}
		if done {
			break
		}

		var r wire.PathWatchRequest
		r.Decode(d)
		ops, reads = append(ops, op), append(reads, r)
	}

	if s.cfg.MaxMultiReadOps > 0 && len(ops) > s.cfg.MaxMultiReadOps {
		return wire.CodeBadArguments
	}

	// As in Apache ZooKeeper, the reads up to the one that exceeds the limit set their watches.
	hasSizeLimit := s.cfg.MaxMultiReadBytes > 0
	if hasSizeLimit {
		var size int64
		for i, op := range ops {
			if n, code := s.findAndWatch(a, &reads[i], kinds[op]); code == wire.CodeOK {
				size += resultSize(op, n)
			}
			if size > s.cfg.MaxMultiReadBytes {
				return wire.CodeBadArguments
			}
		}
	}

	return s.replyOK(a, func(b []byte) []byte {
		start := len(b)
		for i, op := range ops {
			n, code := (*tree.Node)(nil), wire.CodeThrottled
			if hasSizeLimit || len(b)-start <= maxMultiReadReply {
				n, code = s.findAndWatch(a, &reads[i], kinds[op])
			}
			switch {
			case code != wire.CodeOK:
				b = wire.AppendInt32(wire.AppendMultiHeader(b, wire.OpError, false, code), int32(code))
			case op == wire.OpGetChildren:
				b = appendChildren(wire.AppendMultiHeader(b, op, false, 0), n)
			default:
				reply := wire.GetDataResponse{Data: n.Data(), Stat: n.Stat()}
				b = reply.Append(wire.AppendMultiHeader(b, op, false, 0))
			}
		}
		return wire.AppendMultiHeader(b, wire.OpError, true, -1)
	})
}

// resultSize returns how much a read of n counts towards Config.MaxMultiReadBytes. Apache ZooKeeper counts only values
// and child lists, and measures a name as the length of a Java string.
func resultSize(op wire.Op, n *tree.Node) int64 {
	if op == wire.OpGetData {
		return int64(len(n.Data()))
	}

	const lengthPrefix = 4
	var size int64
	for name := range n.Children() {
		size += lengthPrefix
		for _, r := range name {
			size += int64(utf16.RuneLen(r))
		}
	}
	return size
}
