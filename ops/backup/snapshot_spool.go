package backup

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"iter"
	"math"
	"os"
	"slices"

	"github.com/zooctl/zooctl/internal/ops/sequence"
	"github.com/zooctl/zooctl/internal/sys/userdir"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/unstable"
	"github.com/zooctl/zooctl/ops"
)

const spoolBufferBytes = 64 << 10

// spool holds a scan in a file, with one length-prefixed frame per znode.
type spool struct {
	file io.ReadWriteSeeker // nil until open has created a temporary file
	temp *os.File           // the same file, if the spool owns it
	size int64              // of the current scan, which may be followed by the rest of an earlier one
}

// open creates a temporary file, unless the spool has a file.
func (s *spool) open() error {
	if s.file != nil {
		return nil
	}

	f, err := userdir.CreateUnlinked()
	if err != nil {
		return spoolError(err)
	}
	s.file, s.temp = f, f
	return nil
}

func spoolError(err error) error {
	return &unstable.Error{Cause: unstable.NoTempFile, Detail: userdir.TempError(ErrUnstable, err)}
}

// write replaces the content of the spool with a scan.
func (s *spool) write(scan iter.Seq2[ops.Visit, error]) error {
	s.empty()
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		return spoolError(err)
	}

	out := bufio.NewWriterSize(s.file, spoolBufferBytes)
	var frame []byte
	for v, err := range scan {
		if err != nil {
			return err
		}

		frame = appendVisit(wire.AppendInt32(frame[:0], 0), v)
		if _, err := out.Write(wire.PutLength(frame, 0)); err != nil {
			return spoolError(err)
		}
		s.size += int64(len(frame))
	}

	if err := out.Flush(); err != nil {
		return spoolError(err)
	}
	return nil
}

// read yields the znodes in the spool.
func (s *spool) read(yield func(ops.Visit, error) bool) {
	if _, err := s.file.Seek(0, io.SeekStart); err != nil {
		yield(ops.Visit{}, err)
		return
	}

	in := bufio.NewReaderSize(io.LimitReader(s.file, s.size), spoolBufferBytes)
	for {
		frame, err := wire.ReadFrame(in, math.MaxInt32, nil)
		if errors.Is(err, io.EOF) {
			return
		}

		v, decodeErr := decodeVisit(frame)
		err = cmp.Or(err, decodeErr)
		if !yield(v, err) || err != nil {
			return
		}
	}
}

// empty drops the content of the spool. That may have filled the disk that the export is written to.
func (s *spool) empty() {
	s.size = 0
	truncate(s.file) // if the disk stays full, the export reports that
}

// truncate empties a file, and reports whether that was possible.
func truncate(file io.Writer) bool {
	f, ok := file.(interface{ Truncate(size int64) error })
	return ok && f.Truncate(0) == nil
}

// unusableFile is a file on which every operation fails.
type unusableFile struct{ err error }

func (f unusableFile) Read([]byte) (int, error)       { return 0, f.err }
func (f unusableFile) Write([]byte) (int, error)      { return 0, f.err }
func (f unusableFile) Seek(int64, int) (int64, error) { return 0, f.err }

// close removes the temporary file.
func (s *spool) close() {
	if s.temp != nil {
		_ = s.temp.Close() // the content is no longer needed
	}
}

// appendVisit encodes a znode. Of the Stat and the child list, it keeps only what a snapshot and [CountersOf] need.
func appendVisit(b []byte, v ops.Visit) []byte {
	b = (&wire.CreateRequest{Path: v.Path, Data: v.Data, ACL: v.ACL}).Append(b)

	var sequential []string
	if i := slices.IndexFunc(v.Children, sequence.HasSuffix); i >= 0 {
		sequential = v.Children[i : i+1]
	}
	b = wire.AppendStrings(b, sequential)

	for _, n := range [...]int64{v.Stat.Czxid, v.Stat.Mzxid, v.Stat.Pzxid, v.Stat.EphemeralOwner} {
		b = wire.AppendInt64(b, n)
	}
	for _, n := range [...]int32{v.Stat.Version, v.Stat.Cversion, v.Stat.Aversion, v.Stat.NumChildren} {
		b = wire.AppendInt32(b, n)
	}
	return wire.AppendBool(b, v.Err != nil)
}

// decodeVisit is the inverse of [appendVisit].
func decodeVisit(frame []byte) (ops.Visit, error) {
	d := wire.NewDecoder(frame)
	var znode wire.CreateRequest
	znode.Decode(&d)

	v := ops.Visit{Path: znode.Path, Data: znode.Data, Children: d.Strings()}
	if len(znode.ACL) > 0 {
		v.ACL = znode.ACL
	}

	for _, n := range [...]*int64{&v.Stat.Czxid, &v.Stat.Mzxid, &v.Stat.Pzxid, &v.Stat.EphemeralOwner} {
		*n = d.Int64()
	}
	for _, n := range [...]*int32{&v.Stat.Version, &v.Stat.Cversion, &v.Stat.Aversion, &v.Stat.NumChildren} {
		*n = d.Int32()
	}
	if d.Bool() {
		v.Err = ops.ErrNoAuth // a scan yields no other error for a znode
	}
	return v, d.Err()
}
