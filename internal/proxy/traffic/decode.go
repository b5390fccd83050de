package traffic

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/zooctl/zooctl/internal/wire"
)

// Decoder decodes the bodies of ZooKeeper requests and replies into a [Request]. It copies znode data only if
// KeepValues is set. Its results do not alias the input buffer.
type Decoder struct {
	KeepValues bool
}

// knownSchemes lists the auth schemes that are safe to show. Any other text may be a password passed in the
// wrong argument.
var knownSchemes = []string{"digest", "ip", "x509", "sasl", "ensemble"}

const (
	// smallMultiBytes is the body size up to which growing the slice of operations is cheaper than counting them first.
	smallMultiBytes = 4 << 10
	// typicalMultiOps is the initial capacity of that slice, enough to acquire a lock or claim a queue item.
	typicalMultiOps = 4
)

var digestSeed = maphash.MakeSeed()

// Request decodes a request. It fails if the operation is known and its body is malformed.
func (dec Decoder) Request(header wire.RequestHeader, body []byte) (*Request, error) {
	r := &Request{Xid: header.Xid, Op: header.Op}
	d := wire.NewDecoder(body)
	switch r.Op {
	case wire.OpMulti, wire.OpMultiRead:
		n := typicalMultiOps
		if len(body) > smallMultiBytes {
			n = countMultiOps(d)
		}
		if n > wire.MaxMultiOps {
			return nil, fmt.Errorf("%s: it has more than %d parts", OpName(r.Op), wire.MaxMultiOps)
		}

		r.Parts = make([]Step, 0, n)
		for op := new(wire.MultiOp); op.Next(&d); {
			r.Parts = append(r.Parts, dec.decodeMultiOp(op))
		}
		r.Opaque = errors.Is(d.Err(), wire.ErrMultiOp)
		if r.Opaque {
			return r, nil
		}
	default:
		r.Opaque = !dec.decodeArguments(&r.Step, &d)
	}

	if d.Err() != nil {
		return nil, fmt.Errorf("%s: %w", OpName(r.Op), d.Err())
	}
	return r, nil
}

// countMultiOps counts the operations in a multi, so that their slice can be allocated once. Growing it would
// leave four times its size in garbage.
func countMultiOps(d wire.Decoder) (n int) {
	for op := new(wire.MultiOp); op.Next(&d); {
		n++
	}
	return n
}

// countWatches returns the number of paths in a setWatches request that contains the given number of path
// lists.
func countWatches(d *wire.Decoder, lists int) (total int) {
	d.Int64() // the last zxid that the client has seen
	for range lists {
		n := d.Count(4)
		for range n {
			d.Bytes()
		}
		total += n
	}
	return total
}

// decodeArguments decodes the request arguments into s. It reports whether the operation is known.
func (dec Decoder) decodeArguments(s *Step, d *wire.Decoder) bool {
	switch s.Op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		var create wire.CreateRequest
		create.Decode(d)
		dec.setCreate(s, &create)
	case wire.OpDelete, wire.OpCheck:
		s.Path, s.Version = d.String(), expectedVersion(d.Int32())
	case wire.OpSetData:
		var set wire.SetDataRequest
		set.Decode(d)
		s.Path, s.Version = set.Path, expectedVersion(set.Version)
		dec.setValue(s, set.Data)
	case wire.OpSetACL:
		var set wire.SetACLRequest
		set.Decode(d)
		s.Path, s.Version = set.Path, expectedVersion(set.Version)
	case wire.OpExists, wire.OpGetData, wire.OpGetChildren, wire.OpGetChildren2:
		s.Path, s.Watch = d.String(), d.Bool()
	case wire.OpGetACL, wire.OpSync, wire.OpGetEphemerals, wire.OpGetAllChildrenNumber, wire.OpCheckWatches, wire.OpRemoveWatches:
		s.Path = d.String()
	case wire.OpAddWatch:
		s.Path = d.String()
		s.Watch = true
		s.Mode = "persistent"
		if wire.AddWatchMode(d.Int32()) == wire.WatchRecursive {
			s.Mode = "persistent recursive"
		}
	case wire.OpSetWatches:
		s.Count = new(countWatches(d, 3)) // data, exists and child watches
	case wire.OpSetWatches2:
		s.Count = new(countWatches(d, 5)) // the same, plus persistent and recursive watches
	case wire.OpAuth:
		var auth wire.AuthRequest
		if auth.Decode(d); slices.Contains(knownSchemes, auth.Scheme) {
			s.Mode = auth.Scheme
		}
	case wire.OpPing, wire.OpCloseSession, wire.OpSASL, wire.OpWhoAmI, wire.OpReconfig, wire.OpCreateSession:
	default:
		return false
	}
	return true
}

func (dec Decoder) decodeMultiOp(op *wire.MultiOp) Step {
	s := Step{Op: op.Op, Path: op.Path}
	switch op.Op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		dec.setCreate(&s, &op.Create)
	case wire.OpSetData:
		dec.setValue(&s, op.Data)
		s.Version = expectedVersion(op.Version)
	case wire.OpDelete, wire.OpCheck:
		s.Version = expectedVersion(op.Version)
	}
	return s
}

func (dec Decoder) setCreate(s *Step, create *wire.CreateRequest) {
	s.Path, s.Mode = create.Path, createMode(create.Flags)
	dec.setValue(s, create.Data)
}

func (dec Decoder) setValue(s *Step, value []byte) {
	s.ValueSize = new(len(value))
	if dec.KeepValues {
		s.Value = append([]byte{}, value...)
	}
}

func expectedVersion(version int32) *int32 {
	if version == -1 {
		return nil
	}
	return new(version)
}

// Reply decodes a reply into r. A malformed body is ignored, because validating it is the client's job.
func (dec Decoder) Reply(r *Request, header wire.ReplyHeader, body []byte) {
	r.Code, r.Zxid = header.Err, header.Zxid
	if IsRead(r.Op) {
		r.Digest = maphash.Bytes(digestSeed, body) + uint64(r.Code)
	}
	if r.Code != wire.CodeOK {
		for i := range r.Parts {
			r.Parts[i].Code = r.Code
		}
		return
	}

	d := wire.NewDecoder(body)
	switch r.Op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		r.Created = d.String()
	case wire.OpSetACL:
		var stat wire.Stat
		stat.Decode(&d)
		r.ACLVersion = stat.Aversion
	case wire.OpGetData:
		if value := d.Bytes(); d.Err() == nil {
			dec.setValue(&r.Step, value)
		}
	case wire.OpGetChildren, wire.OpGetChildren2, wire.OpGetEphemerals, wire.OpGetAllChildrenNumber:
		if n := d.Int32(); d.Err() == nil {
			r.Count = new(max(int(n), 0))
		}
	case wire.OpMulti, wire.OpMultiRead:
		dec.decodeResults(r, &d)
	}
}

// decodeResults decodes the reply to a multi or multiRead. For a multi, r.Code is set to the error of the
// operation that failed.
func (dec Decoder) decodeResults(r *Request, d *wire.Decoder) {
	for i := range r.Parts {
		var result wire.MultiResult
		rest := d.Rest()
		if !result.Next(d) || d.Err() != nil {
			return
		}

		s := &r.Parts[i]
		s.Code, s.Created = result.Err, result.Path
		s.Digest = maphash.Bytes(digestSeed, rest[:len(rest)-d.Len()])
		switch result.Op {
		case wire.OpGetData:
			dec.setValue(s, result.Data)
		case wire.OpGetChildren:
			s.Count = new(len(result.Children))
		}
		if r.Op == wire.OpMulti && r.Code == wire.CodeOK {
			r.Code = s.Code
		}
	}
}
