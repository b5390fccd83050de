package consensus

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/dirfiles"
)

// A snapshot file contains a magic string, a CRC-32C of the remainder, the index, the term, the members and
// the machine's state. It is named after the index, in hexadecimal. It is valid only if the log contains a
// snapshotMark for it.
const (
	snapMagic      = "zooctlS1"
	snapHeaderSize = len(snapMagic) + 8 + 16
	snapSuffix     = ".snap"
)

func (d *disk) snapFile(index uint64) string {
	return filepath.Join(d.snapDir(), fmt.Sprintf("%016x%s", index, snapSuffix))
}

// saveSnapshot writes a snapshot file and returns its size in bytes. The mark must be appended to the log
// only afterwards.
func (d *disk) saveSnapshot(m snapshotMark, write func(io.Writer) error) (size int64, err error) {
	err = atomicfile.ReplaceSingleWriter(d.snapFile(m.index), func(f *os.File) error {
		sum := crc32.New(castagnoli())
		b := bufio.NewWriterSize(io.MultiWriter(f, sum), 64<<10)

		_, err := f.Write(make([]byte, len(snapMagic)+8))
		if err == nil {
			_, _ = b.Write(appendUints(nil, m.index, m.term)) // Flush returns the error
			err = write(b)
		}
		if err == nil {
			err = b.Flush()
		}
		if err == nil {
			size, err = f.Seek(0, io.SeekCurrent)
		}
		if err == nil {
			_, err = f.WriteAt(binary.LittleEndian.AppendUint64([]byte(snapMagic), uint64(sum.Sum32())), 0)
		}
		return err
	})
	return size, err
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) } // hash/crc32 caches the table

// loadSnapshot reads and verifies the snapshot file that m refers to. It returns the encoded membership
// followed by the state machine's state.
func (d *disk) loadSnapshot(m snapshotMark) ([]byte, error) {
	name := d.snapFile(m.index)
	b, err := os.ReadFile(name) // no size limit is needed, because this program wrote the file
	if err != nil {
		return nil, err
	}

	if len(b) < snapHeaderSize || string(b[:len(snapMagic)]) != snapMagic {
		return nil, fmt.Errorf("%s is not a snapshot", name)
	}
	rest := b[len(snapMagic)+8:]
	if binary.LittleEndian.Uint64(b[len(snapMagic):]) != uint64(crc32.Checksum(rest, castagnoli())) || !bytes.Equal(rest[:16], appendUints(nil, m.index, m.term)) {
		return nil, fmt.Errorf("%s is damaged: checksum mismatch", name)
	}
	return rest[16:], nil
}

// restore restores the machine from the newest intact snapshot and returns its mark. The first mark, at index 0 or
// 1, is the empty state and has no file.
func (d *disk) restore(cfg *Config, marks []snapshotMark) (snapshotMark, error) {
	var bad error
	for _, m := range slices.Backward(marks) {
		if m.index <= 1 {
			return m, nil
		}

		data, err := d.loadSnapshot(m)
		if err == nil {
			_, data, err = splitSnapshotData(data)
		}
		if err == nil {
			err = cfg.Machine.Restore(bytes.NewReader(data))
			if err == nil {
				return m, nil
			}
			err = fmt.Errorf("%s: %w", d.snapFile(m.index), err)
		}

		cfg.logf("the snapshot at %d cannot be used: %v", m.index, err)
		bad = errors.Join(bad, err)
	}
	return snapshotMark{}, fmt.Errorf("no snapshot can be used: %w", bad)
}

// dropSnapshots deletes the snapshot files that are older than the oldest retained mark.
func (d *disk) dropSnapshots() error {
	names, err := dirfiles.Match(d.snapDir(), "*"+snapSuffix)
	if err != nil {
		return err
	}
	for _, name := range names {
		if name < d.snapFile(d.snapshotMarks[0].index) {
			if err := os.Remove(name); err != nil {
				return err
			}
		}
	}
	return nil
}
