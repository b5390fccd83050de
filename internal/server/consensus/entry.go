package consensus

import "encoding/binary"

// An entry's data consists of the leader's timestamp followed by length-prefixed payloads.
const (
	timeLen         = 8
	lengthPrefixLen = 4
)

// newBatch returns an empty entry buffer with capacity for a payload of room bytes. The Raft loop fills in
// the timestamp when it proposes the entry.
func newBatch(room int) []byte { return make([]byte, timeLen, timeLen+lengthPrefixLen+max(room, 256)) }

func appendPayload(b, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(payload))), payload...)
}

func setTime(b []byte, ms int64) { binary.BigEndian.PutUint64(b, uint64(ms)) }

// decodeEntry decodes the data of a Raft entry into e, reusing the capacity of e.Payloads. It ignores a
// truncated final payload, which a correct node never writes.
func decodeEntry(data []byte, e *Entry) {
	e.Time, e.Payloads = 0, e.Payloads[:0]
	if len(data) < timeLen {
		return
	}

	e.Time = int64(binary.BigEndian.Uint64(data))
	for data = data[timeLen:]; len(data) >= lengthPrefixLen; {
		n := int(binary.BigEndian.Uint32(data))
		if n < 0 || n > len(data)-lengthPrefixLen {
			return
		}
		e.Payloads = append(e.Payloads, data[lengthPrefixLen:lengthPrefixLen+n:lengthPrefixLen+n])
		data = data[lengthPrefixLen+n:]
	}
}
