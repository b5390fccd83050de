package content

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/snappy"
	"github.com/klauspost/compress/zstd"
)

// ErrEncoding means that data is not in the expected compression format.
var ErrEncoding = errors.New("cannot decompress the value")

// MaxDecoded is the maximum length of a result of Decode, in bytes. A few compressed bytes can expand to
// gigabytes.
const MaxDecoded = 64 << 20

var errTooLong = fmt.Errorf("%w: the result has more than %d bytes, which is zooctl's limit", ErrEncoding, MaxDecoded)

// Encodings returns the encoding names that [Decode] accepts. "auto" recognizes gzip, zlib, zstd and snappy's
// stream format, and leaves any other data unchanged.
func Encodings() []string { return []string{"auto", "gzip", "zstd", "snappy", "zlib"} }

// The first bytes of compressed data.
var (
	gzipMagic   = []byte{0x1f, 0x8b, 8}
	zstdMagic   = []byte{0x28, 0xb5, 0x2f, 0xfd}
	snappyMagic = []byte("\xff\x06\x00\x00sNaPpY")
)

// Decode decompresses data.
func Decode(data []byte, encoding string) ([]byte, error) {
	var r io.Reader
	var err error
	switch is := func(name string, magic []byte) bool {
		return encoding == name || (encoding == "auto" && bytes.HasPrefix(data, magic))
	}; {
	case is("gzip", gzipMagic):
		r, err = gzip.NewReader(bytes.NewReader(data))
	case is("zstd", zstdMagic):
		var d *zstd.Decoder
		if d, err = zstd.NewReader(bytes.NewReader(data), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(MaxDecoded)); err == nil {
			defer d.Close()
			r = d
		}
	case encoding == "snappy" && !bytes.HasPrefix(data, snappyMagic):
		return decodeSnappyBlock(data)
	case is("snappy", snappyMagic):
		r = snappy.NewReader(bytes.NewReader(data))
	case encoding == "zlib":
		r, err = zlib.NewReader(bytes.NewReader(data))
	case encoding == "auto":
		return decodeIfZlib(data)
	default:
		return nil, fmt.Errorf("%w: unknown encoding %q", ErrEncoding, encoding)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEncoding, err)
	}

	plain, err := readBounded(r)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEncoding, err)
	}
	return checkDecodedSize(len(plain), plain)
}

// EncodingOf returns the compression format that [Decode] would detect with "auto", or "". It decompresses at
// most the first 64 KiB.
func EncodingOf(data []byte) string {
	switch {
	case bytes.HasPrefix(data, gzipMagic):
		return "gzip"
	case bytes.HasPrefix(data, zstdMagic):
		return "zstd"
	case bytes.HasPrefix(data, snappyMagic):
		return "snappy"
	case len(data) < 2 || data[0]&0x8f != 8 || binary.BigEndian.Uint16(data)%31 != 0: // not a zlib header
		return ""
	}

	r, err := zlib.NewReader(bytes.NewReader(data))
	if err == nil {
		_, err = io.Copy(io.Discard, io.LimitReader(r, 64<<10))
	}
	if err != nil {
		return ""
	}
	return "zlib"
}

// decodeIfZlib decompresses data if it is valid zlib, and otherwise returns it unchanged. The two-byte header
// is not enough to decide, because plain text can start with the same bytes.
func decodeIfZlib(data []byte) ([]byte, error) {
	plain, err := Decode(data, "zlib")
	if err != nil && !errors.Is(err, errTooLong) {
		return data, nil
	}
	return plain, err
}

// readBounded reads at most MaxDecoded+1 bytes, so that the caller can detect oversized output. Beyond a few
// megabytes it allocates the maximum at once, because repeatedly growing a buffer would use several times the
// final size.
func readBounded(r io.Reader) ([]byte, error) {
	const smallBytes = 4 << 20
	start, err := io.ReadAll(io.LimitReader(r, smallBytes))
	if err != nil || len(start) < smallBytes {
		return start, err
	}

	all := bytes.NewBuffer(make([]byte, 0, MaxDecoded+1+bytes.MinRead))
	all.Write(start)
	_, err = all.ReadFrom(io.LimitReader(r, MaxDecoded+1-smallBytes))
	if all.Len() < MaxDecoded/4 {
		return bytes.Clone(all.Bytes()), err
	}
	return all.Bytes(), err
}

// decodeSnappyBlock decompresses snappy's block format. The format starts with the decompressed length, so
// the limit is checked before allocating.
func decodeSnappyBlock(data []byte) ([]byte, error) {
	n, err := snappy.DecodedLen(data)
	if err == nil && n <= MaxDecoded {
		data, err = snappy.Decode(nil, data)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrEncoding, err)
	}
	return checkDecodedSize(n, data)
}

func checkDecodedSize(n int, plain []byte) ([]byte, error) {
	if n > MaxDecoded {
		return nil, errTooLong
	}
	return plain, nil
}
