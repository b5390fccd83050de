package content

import (
	"bytes"
	"errors"
	"slices"
	"unicode/utf8"

	"github.com/klauspost/compress/zstd"
)

// IsUnknownBinary reports whether the value is neither text nor in a known compression format. Text need not be UTF-8.
func (u Unpacked) IsUnknownBinary() bool {
	isControl := func(b byte) bool { return b < '\t' || (b > '\r' && b < ' ') }
	return u.Encoding == "" && !utf8.Valid(u.Plain) && slices.ContainsFunc(u.Plain, isControl)
}

// IsDamagedCopy reports whether next begins like the intact compressed value old, but cannot be decompressed. That is
// what a text filter makes of compressed bytes.
func IsDamagedCopy(old, next []byte) bool {
	encoding := EncodingOf(old)
	if encoding == "" || !bytes.HasPrefix(next, old[:2]) || bytes.Equal(old, next) {
		return false
	}

	if _, err := Decode(next, encoding); isCorruption(err) {
		_, err = Decode(old, encoding)
		return !isCorruption(err)
	}

	// Decode ignores the bytes after a zlib stream, but Solr relies on them.
	if encoding == "zlib" {
		_, _, before := unpackZlib(old)
		_, _, after := unpackZlib(next)
		return !isCorruption(before) && isCorruption(after)
	}
	return false
}

// isCorruption reports whether a decompression has failed for another reason than zooctl's limits on memory.
func isCorruption(err error) bool {
	limits := []error{errTooLong, zstd.ErrWindowSizeExceeded, zstd.ErrDecoderSizeExceeded}
	return err != nil && !slices.ContainsFunc(limits, func(limit error) bool { return errors.Is(err, limit) })
}

// SameContent reports whether two values are equal, or decompress from the same format to equal bytes.
func SameContent(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}

	encoding := EncodingOf(a)
	if encoding == "" || EncodingOf(b) != encoding {
		return false
	}
	plainA, errA := Decode(a, encoding)
	plainB, errB := Decode(b, encoding)
	return errA == nil && errB == nil && bytes.Equal(plainA, plainB)
}
