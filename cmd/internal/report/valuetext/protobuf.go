package valuetext

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

const (
	// maxFieldNumber is far below protobuf's own limit, so that arbitrary binary data is rarely mistaken for
	// a message.
	maxFieldNumber = 10_000
	// maxMessageDepth limits the decoding of nested messages.
	maxMessageDepth = 10
)

// The wire types of protobuf, without the obsolete groups.
const (
	wireVarint  = 0
	wireFixed64 = 1
	wireBytes   = 2
	wireFixed32 = 5
)

// cutHBasePrefix returns the protobuf message in an HBase znode. The message follows the magic "PBUF",
// which may be preceded by the byte 0xff, a length and the writer's ID.
func cutHBasePrefix(data []byte) ([]byte, bool) {
	const header = 5
	if len(data) > header && data[0] == 0xff {
		if n := binary.BigEndian.Uint32(data[1:]); int64(n) <= int64(len(data)-header) {
			data = data[header+int(n):]
		}
	} else if isText(data) && !bytes.HasPrefix(data, []byte("PBUF\n")) {
		return nil, false
	}
	return bytes.CutPrefix(data, []byte("PBUF"))
}

// formatProtobuf formats a protobuf message by field number, since its schema is unknown. It returns false
// unless all of data consists of valid fields.
func formatProtobuf(data []byte, depth int) (string, bool) {
	var b strings.Builder
	for len(data) > 0 {
		tag, n := binary.Uvarint(data)
		if n <= 0 || tag>>3 == 0 || tag>>3 > maxFieldNumber {
			return "", false
		}
		text, size := formatProtobufField(tag&7, data[n:], depth)
		if size <= 0 {
			return "", false
		}

		fmt.Fprintf(&b, "%*s%d: %s\n", 2*depth, "", tag>>3, text)
		data = data[n+size:]
	}
	return b.String(), true
}

// formatProtobufField formats the field value at the start of data and returns its encoded size. size is zero
// or negative if the value is invalid.
func formatProtobufField(wireType uint64, data []byte, depth int) (text string, size int) {
	number, n := binary.Uvarint(data)
	switch {
	case wireType == wireVarint:
		return strconv.FormatInt(int64(number), 10), n
	case wireType == wireFixed64 && len(data) >= 8:
		return fmt.Sprintf("0x%016x", binary.LittleEndian.Uint64(data)), 8
	case wireType == wireFixed32 && len(data) >= 4:
		return fmt.Sprintf("0x%08x", binary.LittleEndian.Uint32(data)), 4
	case wireType != wireBytes || n <= 0 || number > uint64(len(data)-n):
		return "", 0
	}

	size = n + int(number)
	inner := data[n:size]
	// A message that starts with a string in field 1 can look like text, because that tag is the byte "\n".
	if depth < maxMessageDepth && (!isText(inner) || bytes.HasPrefix(inner, []byte("\n"))) {
		if fields, ok := formatProtobuf(inner, depth+1); ok {
			return fmt.Sprintf("{\n%s%*s}", fields, 2*depth, ""), size
		}
	}
	return strconv.Quote(string(inner)), size
}
