package counter

import (
	"encoding/binary"
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/recipes"
)

// Format is the encoding of the value in the znode.
type Format string

// The formats. Empty data is 0 in all of them.
const (
	Text  Format = "text"  // decimal, as kazoo's Counter writes it
	Int32 Format = "int32" // four bytes, big-endian: Curator's SharedCount
	Int64 Format = "int64" // eight bytes, big-endian: Curator's DistributedAtomicLong
)

// Formats returns all formats.
func Formats() []Format { return []Format{Text, Int32, Int64} }

// Errors for invalid values. Test for them with errors.Is.
var (
	// ErrFormat means that the znode's data is not a number in the requested format.
	ErrFormat = errtext.New(recipes.ErrBadData, "the value is not a number in this format")
	// ErrRange means that a number is outside the range of the format.
	ErrRange = errtext.New(recipes.ErrBadData, "the number is out of range for this format")
)

// Decode parses znode data in format f. A decimal value may end in a newline, as the output of echo does.
func (f Format) Decode(data []byte) (int64, error) {
	if len(data) == 0 {
		return 0, nil
	}

	// In a binary format, a final 0x0a is part of the number.
	digits := string(data)
	if f == Text && strings.HasSuffix(digits, "\n") {
		digits = strings.TrimSuffix(digits[:len(digits)-1], "\r")
	}

	text, err := strconv.ParseInt(digits, 10, 64)
	isText := err == nil && strconv.FormatInt(text, 10) == digits
	switch {
	case f == Text && isText:
		return text, nil
	case f == Text && errors.Is(err, strconv.ErrRange):
		return 0, errtext.New(ErrRange, "the value %s is out of range", digits)
	case f == Text:
		return 0, errtext.New(ErrFormat, "the %d-byte value is not a decimal number; if it is a binary integer, select its format with --format", len(data))
	case isText:
		// This also rejects the rare binary integers whose bytes are all ASCII digits. Misreading text as
		// binary would be worse: the result would be off by hundreds of millions.
		return 0, errtext.New(ErrFormat, "the znode contains the text %q, not a binary %s", data, f)
	case f == Int32 && len(data) == 4:
		return int64(int32(binary.BigEndian.Uint32(data))), nil
	case f == Int64 && len(data) == 8:
		return int64(binary.BigEndian.Uint64(data)), nil
	}
	return 0, errtext.New(ErrFormat, "the %d-byte value is not an %s", len(data), f)
}

// Encode returns the znode data for v in format f.
func (f Format) Encode(v int64) ([]byte, error) {
	switch f {
	case Int32:
		if v < math.MinInt32 || v > math.MaxInt32 {
			return nil, errtext.New(ErrRange, "%d does not fit into an int32", v)
		}
		return binary.BigEndian.AppendUint32(nil, uint32(v)), nil
	case Int64:
		return binary.BigEndian.AppendUint64(nil, uint64(v)), nil
	}
	return strconv.AppendInt(nil, v, 10), nil
}
