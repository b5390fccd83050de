package datadir

import (
	"cmp"
	"fmt"

	"github.com/zooctl/zooctl/internal/wire"
)

const (
	txnHeaderBytes = 32
	digestBytes    = 12
	digestVersion  = 2 // the only digest version that servers have used
)

// txn is a decoded log record. Its byte slices are valid only until the next record is read.
type txn struct {
	file   string
	offset int64

	session, zxid, millis int64
	op                    wire.Op
	steps                 []step    // znode changes; empty if the transaction failed
	failure               wire.Code // error code of a failed transaction
	timeout               int32     // session timeout of a createSession, in milliseconds

	digest    uint64 // digest of the leader's tree after the transaction
	hasDigest bool
}

// step is the part of a transaction that changes one znode. A multi or closeSession can have several steps.
type step struct {
	op         wire.Op
	path, data []byte
	acl        []byte // in wire encoding; see decodeACL
	version    int32  // new version; for a create, the parent's cversion
	ephemeral  bool
	ttl        int64
}

func (t *txn) decode(body []byte) error {
	d := wire.NewDecoder(body)
	*t = txn{file: t.file, offset: t.offset, steps: t.steps[:0]}
	t.session = d.Int64()
	d.Int32() // skip the cxid
	t.zxid = d.Int64()
	t.millis = d.Int64()
	t.op = wire.Op(d.Int32())

	var err error
	switch t.op {
	case wire.OpCreateSession:
		t.timeout = d.Int32()
	case wire.OpCloseSession:
		t.decodeCloseSession(&d)
	case wire.OpMulti:
		err = t.decodeMulti(&d)
	default:
		err = t.decodeStep(t.op, &d)
	}

	if d.Len() >= digestBytes {
		t.hasDigest = d.Int32() == digestVersion
		t.digest = uint64(d.Int64())
	}
	if t.failure != wire.CodeOK { // a failed multi is logged with its earlier steps intact
		t.steps = t.steps[:0]
	}
	return cmp.Or(err, d.Err())
}

// decodeCloseSession reads the paths of the closed session's ephemeral znodes. ZooKeeper 3.6 and later
// include them in the transaction, unless that feature is disabled.
func (t *txn) decodeCloseSession(d *wire.Decoder) {
	ahead := *d
	// The test is unambiguous, because a list of two paths would be longer than a digest.
	onlyDigest := d.Len() == digestBytes && ahead.Int32() == digestVersion
	if d.Len() == 0 || onlyDigest {
		return
	}
	for n := d.Count(4); n > 0 && d.Err() == nil; n-- {
		t.steps = append(t.steps, step{op: wire.OpDelete, path: d.Bytes()})
	}
}

func (t *txn) decodeMulti(d *wire.Decoder) error {
	for range d.Count(8) {
		op := wire.Op(d.Int32())
		part := wire.NewDecoder(d.Bytes())
		if err := t.decodeStep(op, &part); err != nil {
			return cmp.Or(d.Err(), err)
		}
	}
	return nil
}

func (t *txn) decodeStep(op wire.Op, d *wire.Decoder) error {
	if op == wire.OpError {
		code := wire.Code(d.Int32())
		if t.failure == wire.CodeOK { // keep the first error; later steps fail only as a consequence
			t.failure = code
		}
		return d.Err()
	}

	s := step{op: op, path: d.Bytes()}
	switch op {
	case wire.OpCreate, wire.OpCreate2, wire.OpCreateContainer, wire.OpCreateTTL:
		s.data = d.Bytes()
		s.acl = encodedACL(d)
		if op == wire.OpCreate || op == wire.OpCreate2 {
			s.op = wire.OpCreate
			s.ephemeral = d.Bool()
		}
		s.version = d.Int32()
		if op == wire.OpCreateTTL {
			s.ttl = d.Int64()
		}
	case wire.OpDelete, wire.OpDeleteContainer:
	case wire.OpSetData, wire.OpReconfig:
		s.data = d.Bytes()
		s.version = d.Int32()
	case wire.OpSetACL:
		s.acl = encodedACL(d)
		s.version = d.Int32()
	case wire.OpCheck:
		d.Int32()
		return d.Err()
	default:
		return fmt.Errorf("its type %d is unknown", op)
	}

	t.steps = append(t.steps, s)
	return d.Err()
}

// minACLEntryBytes is the encoded length of an ACL entry with an empty scheme and ID.
const minACLEntryBytes = 12

// encodedACL skips over an ACL and returns its encoded bytes.
func encodedACL(d *wire.Decoder) []byte {
	start := d.Rest()
	for range d.Count(minACLEntryBytes) {
		d.Int32()
		d.Bytes()
		d.Bytes()
	}
	return start[:len(start)-d.Len()]
}

func decodeACL(encoded []byte) []wire.ACL {
	d := wire.NewDecoder(encoded)
	acl := make([]wire.ACL, d.Count(minACLEntryBytes))
	for i := range acl {
		acl[i].Decode(&d)
	}
	return acl
}
