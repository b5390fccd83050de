package datadir

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"io"

	"github.com/klauspost/compress/s2"
)

const (
	readBufferSize    = 64 << 10
	snappyHeaderBytes = 16
	maxSnappyBlock    = 4 << 20 // servers write 32 KiB
)

const (
	gzipMagic    = "\x1f\x8b"
	gzipSuffix   = ".gz"
	snappySuffix = ".snappy"
)

var errSnappy = errors.New("a block of snappy is damaged")

// decompress detects whether file is plain, gzip or snappy. It returns the decompressed content and the file
// name suffix for that compression.
func decompress(file io.Reader) (content io.Reader, suffix string) {
	in := bufio.NewReader(file)
	start, _ := in.Peek(snappyHeaderBytes) // the next read reports an error
	switch {
	case bytes.HasPrefix(start, []byte(gzipMagic)):
		unzipped, err := gzip.NewReader(in)
		if err == nil {
			return unzipped, gzipSuffix
		}
	case bytes.HasPrefix(start, []byte("\x82SNAPPY\x00")):
		_, _ = in.Discard(len(start)) // cannot fail after Peek
		return &snappyReader{in: in}, snappySuffix
	}
	return in, ""
}

// snappyReader reads the non-standard framing of Java's snappy library: a sequence of length-prefixed raw
// blocks.
type snappyReader struct {
	in                        io.Reader
	compressed, block, unread []byte
}

func (r *snappyReader) Read(p []byte) (int, error) {
	for len(r.unread) == 0 {
		if err := r.nextBlock(); err != nil {
			return 0, err
		}
	}
	n := copy(p, r.unread)
	r.unread = r.unread[n:]
	return n, nil
}

func (r *snappyReader) nextBlock() error {
	var length uint32
	if err := binary.Read(r.in, binary.BigEndian, &length); err != nil {
		return err
	}
	if length > maxSnappyBlock {
		return errSnappy
	}

	r.compressed = resized(r.compressed, int(length))
	if _, err := io.ReadFull(r.in, r.compressed); err != nil {
		return noEOF(err)
	}

	size, err := s2.DecodedLen(r.compressed)
	if err != nil || size > maxSnappyBlock {
		return errSnappy
	}
	r.block, err = s2.Decode(resized(r.block, size), r.compressed)
	if err != nil {
		return errSnappy
	}

	r.unread = r.block
	return nil
}

// resized returns a slice of length n with unspecified content, reusing b if its capacity is sufficient.
func resized(b []byte, n int) []byte {
	if cap(b) < n {
		return make([]byte, n)
	}
	return b[:n]
}

// noEOF converts io.EOF to io.ErrUnexpectedEOF, for reads in the middle of a record.
func noEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}
