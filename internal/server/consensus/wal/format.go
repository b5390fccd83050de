package wal

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
)

const (
	segmentSuffix    = ".log"
	magic            = "zooctlL1"
	segmentHeaderLen = 40
	recordHeaderLen  = 24
	maxRecordSize    = 1<<31 - 1 // bytes
	maxReusedBuffer  = 1 << 20   // a larger buffer is not kept for the next record
)

// checksum is CRC-32C of the salt, the header without its checksum, and the data.
func checksum(salt uint64, head, data []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli) // hash/crc32 caches the table
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], salt)
	sum := crc32.Update(0, table, b[:])
	sum = crc32.Update(sum, table, head[:4])
	sum = crc32.Update(sum, table, head[8:recordHeaderLen])
	return crc32.Update(sum, table, data)
}

// recordLen returns the length of a record with n bytes of data, including header and padding.
func recordLen(n int) int64 { return (recordHeaderLen + int64(n) + 7) &^ 7 }

func appendRecord(b []byte, salt, number, tag uint64, data []byte) []byte {
	var head [recordHeaderLen]byte
	binary.LittleEndian.PutUint32(head[:], uint32(len(data)))
	binary.LittleEndian.PutUint64(head[8:], number)
	binary.LittleEndian.PutUint64(head[16:], tag)
	binary.LittleEndian.PutUint32(head[4:], checksum(salt, head[:], data))
	b = append(append(b, head[:]...), data...)
	return append(b, make([]byte, int(recordLen(len(data)))-recordHeaderLen-len(data))...)
}

// parseRecord decodes the record at offset in seg. ok is true if the checksum matches and the record number
// is at least minNumber.
func parseRecord(seg []byte, offset int64, salt, minNumber uint64) (data []byte, number, tag uint64, ok bool) {
	if offset+recordHeaderLen > int64(len(seg)) {
		return nil, 0, 0, false
	}
	head := seg[offset : offset+recordHeaderLen]
	n := int64(binary.LittleEndian.Uint32(head))
	number, tag = binary.LittleEndian.Uint64(head[8:]), binary.LittleEndian.Uint64(head[16:])
	if n == 0 || n > int64(len(seg))-offset-recordHeaderLen || number < minNumber {
		return nil, 0, 0, false
	}
	data = seg[offset+recordHeaderLen : offset+recordHeaderLen+n]
	return data, number, tag, checksum(salt, head, data) == binary.LittleEndian.Uint32(head[4:])
}

func appendHeader(b []byte, salt, number, first uint64) []byte {
	b = append(b, magic...)
	b = binary.LittleEndian.AppendUint64(b, salt)
	b = binary.LittleEndian.AppendUint64(b, number)
	b = binary.LittleEndian.AppendUint64(b, first)
	sum := crc32.Checksum(b[len(b)-segmentHeaderLen+8:], crc32.MakeTable(crc32.Castagnoli))
	return binary.LittleEndian.AppendUint64(b, uint64(sum))
}

// parseHeader decodes a segment header into the log's salt, the segment number and the number of the
// segment's first record. ok is false if the header is truncated or corrupt.
func parseHeader(seg []byte) (salt, number, first uint64, ok bool) {
	if len(seg) < segmentHeaderLen {
		return 0, 0, 0, false
	}
	salt = binary.LittleEndian.Uint64(seg[8:])
	number = binary.LittleEndian.Uint64(seg[16:])
	first = binary.LittleEndian.Uint64(seg[24:])
	return salt, number, first, bytes.Equal(seg[:segmentHeaderLen], appendHeader(nil, salt, number, first))
}
