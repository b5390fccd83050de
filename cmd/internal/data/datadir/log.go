package datadir

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/adler32"
	"io"
	"iter"
	"math"

	"github.com/zooctl/zooctl/internal/wire"
)

// A log record consists of the body's Adler-32 checksum (8 bytes), the body's length (4 bytes), the body, and
// endMark. Zero padding follows the last record.
const (
	recordHeadBytes = 12
	endMark         = 0x42

	// apacheMaxRecordBytes is the size of the largest record that a server reads with the default jute.maxbuffer.
	apacheMaxRecordBytes = 2 * wire.DefaultMaxFrame
	maxRecordBytes       = 256 << 20
)

// transactions yields the records in logs. After yielding a [*Damage] error, it resumes at the next intact
// record. Any other error stops the iteration.
func (d *Dir) transactions(ctx context.Context, logs []File) iter.Seq2[*txn, error] {
	return func(yield func(*txn, error) bool) {
		r := &logReader{in: bufio.NewReaderSize(nil, readBufferSize)}
		for i, f := range logs {
			r.isNewestLog = f == d.logs[len(d.logs)-1]
			r.nextLogZxid = 0
			if i+1 < len(logs) {
				r.nextLogZxid = logs[i+1].Zxid
			}

			more, err := r.readFile(ctx, f, yield)
			if err != nil {
				yield(nil, err)
			}
			if err != nil || !more {
				return
			}
		}
	}
}

// logReader reads the records of transaction logs, one file at a time.
type logReader struct {
	file           io.ReaderAt
	in             *bufio.Reader
	offset         int64  // file offset of the next record
	isNewestLog    bool   // the file is the newest log
	nextLogZxid    int64  // the first zxid of the next log, or 0
	largeRecordBuf []byte // buffer for records larger than readBufferSize
	txn            txn
}

// readFile yields the records of one log, and reports whether yield wants more.
func (r *logReader) readFile(ctx context.Context, f File, yield func(*txn, error) bool) (more bool, err error) {
	file, closeFile, err := f.open()
	if err != nil {
		return false, err
	}
	defer closeFile()

	r.file = file
	r.txn.file = f.Path
	r.txn.zxid = f.Zxid - 1
	r.seek(0)

	bad, err := r.readHeader(ctx)
	if err != nil || (bad != nil && !yield(nil, bad)) {
		return false, err
	}

	for n := 0; r.offset >= 0; n++ {
		if n%1024 == 0 && ctx.Err() != nil {
			return false, context.Cause(ctx)
		}

		intact, bad, err := r.next(ctx)
		if err != nil || (bad != nil && !yield(nil, bad)) || (intact && !yield(&r.txn, nil)) {
			return false, err
		}
	}
	return true, nil
}

func (r *logReader) seek(offset int64) {
	r.offset = offset
	r.in.Reset(r.readerFrom(max(offset, 0)))
}

func (r *logReader) readerFrom(offset int64) io.Reader {
	return io.NewSectionReader(r.file, offset, math.MaxInt64-offset)
}

func (r *logReader) newDamage(h damageKind, format string, args ...any) *Damage {
	return &Damage{File: r.txn.file, Offset: r.offset, Text: fmt.Sprintf(format, args...), kind: h, inNewestLog: r.isNewestLog, atEOF: h == truncated}
}

func (r *logReader) readHeader(ctx context.Context) (bad *Damage, err error) {
	header, err := r.in.Peek(headerBytes)
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case len(header) == 0 && r.isNewestLog:
		bad = r.newDamage(tornWrite, "the log is empty")
	case len(header) == 0:
		bad = r.newDamage(corrupt, "the log is empty")
	case len(header) < headerBytes:
		bad = r.newDamage(corrupt, "the log ends within its header")
		bad.atEOF = true
	case bytes.HasPrefix(header, []byte(gzipMagic)):
		bad = r.newDamage(corrupt, "the log is compressed with gzip, which no server reads")
		bad.gzipped = true
	case string(header[:len(logMagic)]) != logMagic:
		bad = r.newDamage(corrupt, "the file does not begin with the header of a log")
	}

	first := int64(headerBytes)
	if bad != nil {
		first, err = r.findIntactRecord(ctx, first, r.txn.zxid)
	}
	r.seek(first)
	return bad, err
}

// next reads a record into r.txn. After damage it moves to the next intact record. At the end of the file,
// r.offset is negative.
func (r *logReader) next(ctx context.Context) (intact bool, bad *Damage, err error) {
	start, prev := r.offset, r.txn.zxid
	intact, bad, err = r.readRecord()
	if intact || err != nil {
		return intact, bad, err
	}

	resume := int64(-1)
	// There is no need to search the padding if the next log continues without a gap.
	if bad != nil || prev+1 != r.nextLogZxid {
		resume, err = r.findIntactRecord(ctx, start+1, prev)
		if err != nil {
			return false, nil, err
		}
	}

	// Read the record again, because a running server may have completed it meanwhile.
	if resume >= 0 || bad != nil {
		r.seek(start)
		intact, bad, err = r.readRecord()
		if intact || err != nil {
			return intact, bad, err
		}
	}

	if resume >= 0 && (bad == nil || bad.kind < hidesRecords) {
		bad = r.newDamage(hidesRecords, "a record is unreadable, and intact ones follow it")
	}
	r.txn.zxid = prev
	r.seek(resume)
	return false, bad, nil
}

// readRecord reads the record at r.offset, and advances if it is intact. After the last record it returns
// false, nil, nil.
func (r *logReader) readRecord() (intact bool, bad *Damage, err error) {
	head, err := r.in.Peek(recordHeadBytes)
	if err != nil {
		return r.endOfFile(err, len(bytes.Trim(head, "\x00")) > 0)
	}
	sum, length := parseHead(head)
	switch {
	case length == 0 && sum == 0:
		return false, nil, nil
	case length == 0:
		return false, r.newDamage(tornWrite, "the last record is incomplete"), nil
	case length < 0 || (length > apacheMaxRecordBytes && !r.verify(r.offset, sum, length)):
		return false, r.newDamage(corrupt, "a record has the impossible length %d", length), nil
	}

	record, err := r.readBytes(recordHeadBytes + length + 1)
	if err != nil {
		return r.endOfFile(err, true)
	}

	body := record[recordHeadBytes : recordHeadBytes+length]
	switch {
	case record[len(record)-1] != endMark:
		return false, r.newDamage(tornWrite, "the last record is incomplete"), nil
	case uint64(adler32.Checksum(body)) != sum:
		return false, r.newDamage(corrupt, "a record has a wrong checksum"), nil
	}

	if err := r.txn.decode(body); err != nil {
		return false, r.newDamage(corrupt, "a record is no transaction: %v", err), nil
	}
	if length > apacheMaxRecordBytes {
		bad = r.newDamage(overlong, "a record has %d bytes, more than the default jute.maxbuffer allows", length)
		bad.length = length
	}

	r.txn.offset = r.offset
	r.offset += int64(len(record))
	return true, bad, nil
}

// readBytes returns the next n bytes, which are valid until the next read.
func (r *logReader) readBytes(n int) ([]byte, error) {
	if n > readBufferSize {
		r.largeRecordBuf = resized(r.largeRecordBuf, n)
		_, err := io.ReadFull(r.in, r.largeRecordBuf)
		return r.largeRecordBuf, err
	}
	b, err := r.in.Peek(n)
	_, _ = r.in.Discard(len(b)) // cannot fail after Peek
	return b, err
}

func (r *logReader) endOfFile(err error, inRecord bool) (bool, *Damage, error) {
	switch {
	case !errors.Is(noEOF(err), io.ErrUnexpectedEOF):
		return false, nil, err
	case inRecord:
		return false, r.newDamage(truncated, "the log ends within a record"), nil
	}
	return false, nil, nil
}

func parseHead(head []byte) (sum uint64, length int) {
	return binary.BigEndian.Uint64(head), int(int32(binary.BigEndian.Uint32(head[8:])))
}

// verify reports whether there is an intact record at offset, without loading the record into memory.
func (r *logReader) verify(offset int64, sum uint64, length int) bool {
	var mark [1]byte
	body := offset + recordHeadBytes
	_, _ = r.file.ReadAt(mark[:], body+int64(length)) // a failed read fails the comparison below
	if mark[0] != endMark || length > maxRecordBytes {
		return false
	}
	h := adler32.New()
	_, err := io.CopyN(h, r.readerFrom(body), int64(length))
	return err == nil && uint64(h.Sum32()) == sum
}

// maxFalseMatches limits how many false candidates findIntactRecord verifies, since znode data can look like
// records.
const maxFalseMatches = 100

// findIntactRecord resynchronizes after damage. It scans forward from offset and returns the position of the
// first intact record whose zxid is greater than prev, or -1 if it finds none.
func (r *logReader) findIntactRecord(ctx context.Context, offset, prev int64) (int64, error) {
	const window = recordHeadBytes + txnHeaderBytes
	r.in.Reset(r.readerFrom(offset))
	for falseMatches := 0; ctx.Err() == nil; {
		chunk, err := r.in.Peek(readBufferSize)
		starts := len(chunk) - window + 1
		if bytes.Count(chunk, []byte{0}) < len(chunk) {
			for i := 0; i < starts && falseMatches < maxFalseMatches; i++ {
				if !looksLikeRecord(chunk[i:], prev) {
					continue
				}
				sum, length := parseHead(chunk[i:])
				if r.verify(offset+int64(i), sum, length) {
					return offset + int64(i), nil
				}
				falseMatches++
			}
		}

		if errors.Is(err, io.EOF) {
			return -1, nil
		}
		if err != nil {
			return -1, err
		}

		_, _ = r.in.Discard(starts) // cannot fail after Peek
		offset += int64(starts)
	}
	return -1, context.Cause(ctx)
}

func looksLikeRecord(b []byte, prev int64) bool {
	sum, length := parseHead(b)
	if sum == 0 || sum > math.MaxUint32 || length < txnHeaderBytes || length > maxRecordBytes {
		return false
	}
	zxid := int64(binary.BigEndian.Uint64(b[recordHeadBytes+12:]))
	op := wire.Op(binary.BigEndian.Uint32(b[recordHeadBytes+28:]))
	return zxid > prev && op >= wire.OpCloseSession && op <= wire.OpCreateTTL && op != 0
}
