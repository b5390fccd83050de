package wal

import (
	"bytes"
	"fmt"
	"os"
)

// replay calls fn for each record in the named segment files, oldest first, and opens the last segment for
// appending.
func (l *Log) replay(names []string, fn func([]byte) error) error {
	for i, name := range names {
		seg, err := os.ReadFile(name) // segments are small enough to read into memory
		if err != nil {
			return err
		}
		if err := l.checkAndAddSegment(name, seg); err != nil {
			return err
		}
		end, err := l.replayRecords(name, seg, fn)
		if err != nil {
			return err
		}
		if i == len(names)-1 {
			return l.openForAppend(name, seg, end)
		}
	}
	return nil
}

// checkAndAddSegment verifies that the header of seg continues the log without a gap, and adds the segment to
// l.segments.
func (l *Log) checkAndAddSegment(name string, seg []byte) error {
	salt, number, first, ok := parseHeader(seg)
	if !ok {
		return &DamagedError{name, 0, "the segment has no valid header"}
	}

	if n := len(l.segments); n > 0 {
		last := l.segments[n-1]
		switch {
		case salt != l.salt:
			return &DamagedError{name, 0, "the segment belongs to another log"}
		case number != last.number+1:
			return &DamagedError{name, 0, fmt.Sprintf("segment %d is out of sequence after segment %d", number, last.number)}
		case first != l.nextRecord:
			// The missing records were at the end of the previous segment.
			return &DamagedError{l.segmentPath(last.number), l.offset, fmt.Sprintf("record %d is corrupt", l.nextRecord)}
		}
	}
	if l.segmentPath(number) != name {
		return &DamagedError{name, 0, fmt.Sprintf("the header identifies the file as segment %d", number)}
	}

	l.salt, l.nextRecord = salt, first
	l.segments = append(l.segments, segment{number: number, firstRecord: first})
	return nil
}

// replayRecords calls fn for each record in a segment, and returns the offset after the last intact record.
func (l *Log) replayRecords(name string, seg []byte, fn func([]byte) error) (int64, error) {
	last := &l.segments[len(l.segments)-1]
	for l.offset = segmentHeaderLen; ; l.nextRecord++ {
		data, number, tag, ok := parseRecord(seg, l.offset, l.salt, l.nextRecord)
		if !ok || number != l.nextRecord {
			break
		}
		if err := fn(data); err != nil {
			return 0, &DamagedError{name, l.offset, err.Error()}
		}
		last.maxTag = max(last.maxTag, tag)
		l.offset += recordLen(len(data))
	}

	if l.nextRecord == last.firstRecord {
		return 0, &DamagedError{name, segmentHeaderLen, "the first record is corrupt"}
	}
	if isZero(seg[min(l.offset, int64(len(seg))):]) {
		return l.offset, nil
	}

	// Distinguish a torn write from corruption. An intact record further on proves that the damaged record
	// had already been synced.
	for at := l.offset; at+recordHeaderLen <= int64(len(seg)); at += 8 {
		if _, number, _, ok := parseRecord(seg, at, l.salt, l.nextRecord); ok {
			return 0, &DamagedError{name, l.offset, fmt.Sprintf("record %d is corrupt, and record %d follows at offset %d", l.nextRecord, number, at)}
		}
	}
	return l.offset, nil
}

// isZero reports whether b contains only zeros. It must be fast, because most of the last segment is
// preallocated space.
func isZero(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }

// openForAppend opens the last segment for appending at offset end. It first erases the remains of any torn write,
// so that stale bytes cannot follow a new record.
func (l *Log) openForAppend(name string, seg []byte, end int64) error {
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	l.file = f
	if isZero(seg[min(end, int64(len(seg))):]) && int64(len(seg)) >= l.opt.SegmentBytes {
		return nil
	}

	if err := f.Truncate(end); err != nil {
		return err
	}
	if err := preallocate(f, max(l.opt.SegmentBytes, end)); err != nil {
		return err
	}
	return f.Sync()
}
