package backup

import (
	"bufio"
	"cmp"
	"errors"
	"io"
	"iter"
	"math"
	"slices"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/internal/sequence"
	"github.com/zooctl/zooctl/ops/wire"
)

const spoolBufferBytes = 64 << 10

// writeSpool writes a scan to an empty file, with one length-prefixed frame per znode.
func writeSpool(w io.Writer, scan iter.Seq2[ops.Visit, error]) error {
	out := bufio.NewWriterSize(w, spoolBufferBytes)
	var frame []byte
	for v, err := range scan {
		if err != nil {
			return err
		}

		frame = appendVisit(wire.AppendInt32(frame[:0], 0), v)
		if _, err := out.Write(wire.PutLength(frame, 0)); err != nil {
			return err
		}
	}
	return out.Flush()
}

// readSpool yields the znodes that [writeSpool] has written.
func readSpool(r io.ReadSeeker) iter.Seq2[ops.Visit, error] {
	return func(yield func(ops.Visit, error) bool) {
		if _, err := r.Seek(0, io.SeekStart); err != nil {
			yield(ops.Visit{}, err)
			return
		}

		in := bufio.NewReaderSize(r, spoolBufferBytes)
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
}

// freeSpool empties a spool that is no longer needed. It may have filled the disk that the export is written to.
func freeSpool(spool io.Writer) {
	if f, ok := spool.(interface{ Truncate(size int64) error }); ok {
		_ = f.Truncate(0) // if the disk stays full, the export reports that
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
	return b
}

// decodeVisit is the inverse of [appendVisit].
func decodeVisit(frame []byte) (ops.Visit, error) {
	d := wire.NewDecoder(frame)
	var znode wire.CreateRequest
	znode.Decode(&d)

	v := ops.Visit{Path: znode.Path, Found: ops.Found{Data: znode.Data, Children: d.Strings()}}
	if len(znode.ACL) > 0 {
		v.ACL = znode.ACL
	}

	for _, n := range [...]*int64{&v.Stat.Czxid, &v.Stat.Mzxid, &v.Stat.Pzxid, &v.Stat.EphemeralOwner} {
		*n = d.Int64()
	}
	for _, n := range [...]*int32{&v.Stat.Version, &v.Stat.Cversion, &v.Stat.Aversion, &v.Stat.NumChildren} {
		*n = d.Int32()
	}
	return v, d.Err()
}
