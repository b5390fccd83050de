package datadir

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash"
	"hash/adler32"
	"io"
	"io/fs"
	"math"

	"github.com/zooctl/zooctl/internal/wire"
)

const (
	sessionBytes  = 12
	nodeBytes     = 68 // a znode's fixed-size part: its ACL table key and its Stat
	checksumBytes = 13 // Adler-32 of all preceding bytes (8 bytes), then the string "/"
	openACLKey    = -1
)

// snapshot describes an intact snapshot file. Snapshots are fuzzy: clients keep writing while a snapshot is
// taken, so it may contain any of the changes after Zxid, up to endZxid.
type snapshot struct {
	File

	endZxid  int64
	endKnown bool // false if the file has no trailer, as before ZooKeeper 3.6; endZxid is then a lower bound

	lastEarlierZxid int64  // highest zxid below Zxid in any znode's Stat
	compression     string // "", ".gz" or ".snappy"
	maxValueLen     int    // the length of the longest value, path or ACL string
	maxValueOffset  int64
}

// readSnapshot loads the znodes of snapshot f into the given tree. If the tree is nil, it only verifies the
// file, in constant memory.
func readSnapshot(ctx context.Context, f File, into *tree) (snapshot, error) {
	file, closeFile, err := f.open()
	if err != nil {
		return snapshot{}, err
	}
	defer closeFile()

	content, compression := decompress(io.NewSectionReader(file, 0, math.MaxInt64))
	r := &snapshotReader{in: bufio.NewReaderSize(content, readBufferSize), sum: adler32.New(), tree: into}
	r.result = snapshot{File: f, endZxid: max(f.Zxid, 0), compression: compression}
	r.read(ctx)
	if _, unreadable := errors.AsType[*fs.PathError](r.err); unreadable || r.err == nil {
		return r.result, r.err
	}

	if ctx.Err() != nil {
		return snapshot{}, context.Cause(ctx)
	}

	bad := &Damage{File: f.Path, Offset: r.offset, Text: r.err.Error(), kind: corrupt}
	if errors.Is(r.err, io.ErrUnexpectedEOF) {
		bad.Text = "the snapshot ends too early"
		bad.kind = truncated
	}
	return snapshot{}, bad
}

// snapshotReader decodes a snapshot. Its error is sticky: after the first error, reads return zero values.
type snapshotReader struct {
	in     *bufio.Reader
	sum    hash.Hash32
	offset int64
	err    error

	tree       *tree
	acls       map[int64]*[]wire.ACL
	path, data []byte
	result     snapshot
}

func (r *snapshotReader) read(ctx context.Context) {
	if start, _ := r.in.Peek(len(snapshotMagic)); string(start) != snapshotMagic[:len(start)] {
		r.fail("the file does not begin with the header of a snapshot")
	}

	r.readNext(headerBytes)
	r.skip(int64(r.readLength()) * sessionBytes)
	r.readACLs()

	for n := 0; r.err == nil && r.readNode(); n++ {
		if n%1024 == 0 && r.err == nil {
			r.err = ctx.Err()
		}
	}

	r.readChecksum()
	r.readTrailers()
}

func (r *snapshotReader) readACLs() {
	r.acls = make(map[int64]*[]wire.ACL)
	if r.tree != nil {
		r.acls[openACLKey] = r.tree.internACL(wire.AppendACLs(nil, wire.WorldACL()))
	}

	for lists := r.readLength(); lists > 0 && r.err == nil; lists-- {
		key := r.int64()
		var acl []wire.ACL
		for entries := r.readLength(); entries > 0 && r.err == nil; entries-- {
			e := wire.ACL{Perms: wire.Perm(r.int32())}
			e.Scheme = string(r.readBuffer(&r.data))
			e.ID = string(r.readBuffer(&r.data))
			if r.tree != nil {
				acl = append(acl, e)
			}
		}

		if r.tree != nil {
			r.acls[key] = &acl
		}
	}
}

// readNode reads one znode, and returns false at the end of the list. The root has the empty path, and the
// path "/" marks the end.
func (r *snapshotReader) readNode() bool {
	const listEnd = "\x00\x00\x00\x01/"
	if next, _ := r.in.Peek(len(listEnd)); string(next) == listEnd {
		r.readNext(len(listEnd))
		return false
	}

	path := r.readBuffer(&r.path)
	data := r.readBuffer(&r.data)
	d := wire.NewDecoder(r.readNext(nodeBytes))
	key := d.Int64()
	s := stat{czxid: d.Int64(), mzxid: d.Int64(), ctime: d.Int64(), mtime: d.Int64()}
	s.version = d.Int32()
	s.cversion = d.Int32()
	s.aversion = d.Int32()
	s.owner = d.Int64()
	s.pzxid = d.Int64()

	r.result.endZxid = max(r.result.endZxid, s.mzxid, s.pzxid)
	for _, zxid := range [...]int64{s.czxid, s.mzxid, s.pzxid} {
		if zxid < r.result.Zxid {
			r.result.lastEarlierZxid = max(r.result.lastEarlierZxid, zxid)
		}
	}

	if r.tree != nil && r.err == nil {
		r.tree.insert(path, data, r.acls[key], s)
	}
	return true
}

// readTrailers reads the digest trailer (since 3.6) and the last-zxid trailer (since 3.9). Either may be
// disabled, and they can only be distinguished by length. Both begin with the last zxid that the snapshot may
// contain.
func (r *snapshotReader) readTrailers() {
	const digestTrailer, zxidTrailer = 20, 8
	for r.err == nil {
		rest, err := r.in.Peek(digestTrailer + checksumBytes)
		if len(rest) == 0 {
			if !errors.Is(err, io.EOF) {
				r.err = err
			}
			return
		}

		zxid := r.int64()
		if len(rest) != zxidTrailer+checksumBytes {
			r.readNext(digestTrailer - zxidTrailer)
		}
		r.readChecksum()

		r.result.endZxid = max(r.result.endZxid, zxid)
		r.result.endKnown = true
	}
}

func (r *snapshotReader) readChecksum() {
	want := wire.AppendInt64(nil, int64(r.sum.Sum32()))
	want = wire.AppendString(want, "/")
	got := r.readNext(checksumBytes)
	if r.err == nil && string(got) != string(want) {
		r.offset -= checksumBytes
		r.fail("the snapshot has a wrong checksum")
	}
}

func (r *snapshotReader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
}

// readNext returns the next n bytes, at most readBufferSize, which are valid until the next read.
func (r *snapshotReader) readNext(n int) []byte {
	if r.err != nil {
		return nil
	}

	b, err := r.in.Peek(n)
	if err != nil {
		r.offset += int64(len(b))
		r.err = noEOF(err)
		return nil
	}

	_, _ = r.sum.Write(b)  // writing to a hash cannot fail
	_, _ = r.in.Discard(n) // cannot fail after Peek
	r.offset += int64(n)
	return b
}

func (r *snapshotReader) skip(n int64) {
	for ; n > 0 && r.err == nil; n -= readBufferSize {
		r.readNext(int(min(n, readBufferSize)))
	}
}

func (r *snapshotReader) int32() int32 {
	if b := r.readNext(4); b != nil {
		return int32(binary.BigEndian.Uint32(b))
	}
	return 0
}

func (r *snapshotReader) int64() int64 {
	if b := r.readNext(8); b != nil {
		return int64(binary.BigEndian.Uint64(b))
	}
	return 0
}

// readLength reads the length prefix of a list or byte string. -1 means null.
func (r *snapshotReader) readLength() int {
	n := r.int32()
	if n < -1 || n > maxRecordBytes {
		r.offset -= 4
		r.fail("the snapshot has the impossible length %d", n)
		return 0
	}
	return int(n)
}

// readBuffer reads a length-prefixed byte string, reusing *scratch. It returns nil for null, or if the file
// is only being verified.
func (r *snapshotReader) readBuffer(scratch *[]byte) []byte {
	n := r.readLength()
	if n > r.result.maxValueLen {
		r.result.maxValueLen, r.result.maxValueOffset = n, r.offset
	}

	if n < 0 || r.tree == nil {
		r.skip(int64(n))
		return nil
	}

	b := (*scratch)[:0]
	for ; n > 0 && r.err == nil; n -= readBufferSize {
		b = append(b, r.readNext(min(n, readBufferSize))...)
	}
	*scratch = b
	if b == nil {
		return []byte{}
	}
	return b
}
