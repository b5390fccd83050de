package job

import (
	"bytes"
	"io"
	"os"

	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// spoolMemoryLimit is the number of buffered bytes at which a spool spills to its temporary file.
const spoolMemoryLimit = 256 << 10

// spool buffers output of any size, in memory at first and then in a temporary file. The zero value is empty.
type spool struct {
	file     *os.File // holds the older bytes; unlinked, so that nothing is left behind after a kill
	fileSize int64    // number of bytes in file
	inMemory []byte
}

// add appends b. If spilling to the file fails, b stays in memory, and the caller must drain the spool to
// bound memory use.
func (s *spool) add(b []byte) (err error) {
	s.inMemory = append(s.inMemory, b...)
	if len(s.inMemory) < spoolMemoryLimit {
		return nil
	}

	if s.file == nil {
		if s.file, err = userdir.CreateTemp("zooctl-output-"); err != nil {
			return err
		}
		_ = os.Remove(s.file.Name()) // on failure, the temporary file is merely left behind
	}

	if _, err := s.file.WriteAt(s.inMemory, s.fileSize); err != nil {
		return err
	}
	s.fileSize, s.inMemory = s.fileSize+int64(len(s.inMemory)), s.inMemory[:0]
	return nil
}

func (s *spool) isEmpty() bool { return s.fileSize == 0 && len(s.inMemory) == 0 }

// discard empties the spool, and returns the number of bytes that it held.
func (s *spool) discard() int64 {
	size := s.fileSize + int64(len(s.inMemory))
	s.close()
	*s = spool{}
	return size
}

func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
	}
}

func (s *spool) copyTo(w io.Writer) error {
	if s.file != nil {
		if _, err := io.Copy(w, io.NewSectionReader(s.file, 0, s.fileSize)); err != nil {
			return err
		}
	}
	_, err := bytes.NewReader(s.inMemory).WriteTo(w)
	return err
}
