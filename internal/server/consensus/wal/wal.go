package wal

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/dirfiles"
)

// Options configure a log.
type Options struct {
	SegmentBytes int64 // size at which a new segment starts; 0 is 4 MiB
	NoSync       bool  // no fsync

	// Synced receives the duration of each fsync of a record. It may be nil.
	Synced func(time.Duration)

	// Sync, if set, replaces the fsync of each appended record, so that tests can inject disk errors.
	Sync func(*os.File) error

	// Head returns the first record of a new segment. The record must repeat any state that is still needed
	// from earlier segments, so that [Log.DropBefore] can delete them.
	Head func() []byte
}

// DamagedError reports the location and cause of log corruption.
type DamagedError struct {
	File   string
	Offset int64 // in bytes
	Reason string
}

func (e *DamagedError) Error() string {
	return fmt.Sprintf("%s is damaged at offset %d: %s", e.File, e.Offset, e.Reason)
}

// Log is an open log. Only one goroutine at a time may use it.
type Log struct {
	dir        string
	opt        Options
	salt       uint64
	segments   []segment // in order; the last is open
	file       *os.File
	offset     int64  // file offset of the next record
	nextRecord uint64 // number of the next record
	buf        []byte
	err        error // set by the first failed Append, and by Close; later appends return it
}

// segment is one file of the log.
type segment struct {
	number      uint64
	firstRecord uint64 // number of its first record
	maxTag      uint64 // highest tag of any record in the segment
}

// Open opens or creates the log in dir and calls replay for every record. The data is valid only during the
// call. If replay returns an error, Open fails.
func Open(dir string, opt Options, replay func(data []byte) error) (*Log, error) {
	if opt.SegmentBytes == 0 {
		opt.SegmentBytes = 4 << 20
	}
	if opt.Sync == nil {
		opt.Sync = datasync
	}

	l := &Log{dir: dir, opt: opt}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}

	_ = os.Remove(l.unfinishedPath()) // left by a crash; the log is complete without it
	names, err := dirfiles.Match(dir, "*"+segmentSuffix)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		err = l.create()
	} else {
		err = l.replay(names, replay)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

// Exists reports whether there is a log in dir.
func Exists(dir string) bool {
	names, err := dirfiles.Match(dir, "*"+segmentSuffix)
	return err == nil && len(names) > 0
}

// create creates the first segment of a new log.
func (l *Log) create() error {
	var b [8]byte
	if _, err := rand.Read(b[:]); err != nil {
		return err
	}
	l.salt, l.nextRecord = binary.LittleEndian.Uint64(b[:]), 1
	return l.startSegment()
}

// Append adds a record to the log and, unless NoSync is set, waits until it is on disk. data must not be
// empty. tag is a number chosen by the caller, such as a Raft index, by which [Log.DropBefore] finds obsolete
// records.
func (l *Log) Append(data []byte, tag uint64) error {
	if l.err != nil {
		return l.err
	}
	if l.offset+recordLen(len(data)) > l.opt.SegmentBytes && l.nextRecord > l.segments[len(l.segments)-1].firstRecord+1 {
		if l.err = l.startSegment(); l.err != nil {
			return l.err
		}
	}

	l.err = l.write(data, tag)
	if l.err == nil && !l.opt.NoSync {
		began := time.Now()
		if l.err = l.opt.Sync(l.file); l.err == nil && l.opt.Synced != nil {
			l.opt.Synced(time.Since(began))
		}
	}
	return l.err
}

// write writes a record without fsync.
func (l *Log) write(data []byte, tag uint64) error {
	if len(data) == 0 {
		return errors.New("cannot write an empty record")
	}
	if int64(len(data)) > maxRecordSize {
		return fmt.Errorf("a record of %d bytes is too long", len(data))
	}

	l.buf = appendRecord(l.buf[:0], l.salt, l.nextRecord, tag, data)
	if _, err := l.file.WriteAt(l.buf, l.offset); err != nil {
		return err
	}
	if cap(l.buf) > maxReusedBuffer {
		l.buf = nil
	}

	l.offset += recordLen(len(data))
	l.nextRecord++
	last := &l.segments[len(l.segments)-1]
	last.maxTag = max(last.maxTag, tag)
	return nil
}

// startSegment starts a new segment. The file is renamed into place only after its header and first record
// are written and, unless NoSync is set, synced. A crash therefore cannot leave a segment without them.
func (l *Log) startSegment() error {
	number := uint64(1)
	if n := len(l.segments); n > 0 {
		number = l.segments[n-1].number + 1
	}

	f, err := os.OpenFile(l.unfinishedPath(), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	if l.file != nil {
		if err := l.file.Close(); err != nil { // Append has synced it, unless NoSync is set
			return errors.Join(err, f.Close())
		}
	}
	l.file, l.offset = f, segmentHeaderLen

	if err := preallocate(f, l.opt.SegmentBytes); err != nil {
		return err
	}
	if _, err := f.WriteAt(appendHeader(nil, l.salt, number, l.nextRecord), 0); err != nil {
		return err
	}
	l.segments = append(l.segments, segment{number: number, firstRecord: l.nextRecord})
	if err := l.write(l.opt.Head(), 0); err != nil {
		return err
	}
	if !l.opt.NoSync {
		if err := f.Sync(); err != nil {
			return err
		}
	}

	l.file = nil
	if err := f.Close(); err != nil { // Windows cannot rename an open file
		return err
	}
	if err := atomicfile.Rename(l.unfinishedPath(), l.segmentPath(number)); err != nil {
		return err
	}
	if l.file, err = os.OpenFile(l.segmentPath(number), os.O_RDWR, 0); err != nil {
		return err
	}

	if l.opt.NoSync {
		return nil
	}
	return SyncDir(l.dir)
}

// DropBefore deletes segments from the start of the log for as long as all their records have tags less than
// tag. It never deletes the last segment.
func (l *Log) DropBefore(tag uint64) error {
	for len(l.segments) > 1 && l.segments[0].maxTag < tag {
		if err := atomicfile.RetryIfInUse(func() error { return os.Remove(l.segmentPath(l.segments[0].number)) }); err != nil {
			return err
		}
		l.segments = l.segments[1:]
	}
	return nil
}

// Close closes the open segment file without syncing it. Append has synced each record, unless NoSync is set.
func (l *Log) Close() error {
	if l.file == nil {
		return nil
	}
	err := l.file.Close()
	l.file, l.err = nil, errors.Join(l.err, os.ErrClosed)
	return err
}

// unfinishedPath returns the temporary path of a segment that is being created.
func (l *Log) unfinishedPath() string { return filepath.Join(l.dir, "unfinished") }

func (l *Log) segmentPath(number uint64) string {
	return filepath.Join(l.dir, fmt.Sprintf("%016x%s", number, segmentSuffix))
}
