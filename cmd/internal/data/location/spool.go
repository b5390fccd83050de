package location

import (
	"errors"
	"io"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/ops/backup"
)

// spool copies r to an unlinked temporary file. name describes r in errors.
//
// A stream that is not an export may never end, so spool stops at an invalid header. It then returns both the
// error and the partial copy, from which the caller can tell what the stream is.
func spool(r io.Reader, name string, maxValue int) (*os.File, error) {
	f, err := localfile.CreateTemp()
	if err != nil {
		return nil, err
	}
	stream := &headerStream{r: io.TeeReader(r, f)}
	_, badHeader := backup.OpenFileLimit(stream, maxValue)
	if err = stream.err; err == nil && badHeader == nil {
		_, err = io.Copy(f, r)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		_ = f.Close()
		return nil, localfile.WriteError("the copy of "+name, localfile.TempError(err))
	}
	return f, badHeader
}

// headerStream lets [backup.OpenFileLimit] read the header of a stream. It keeps the first I/O error, which the
// parser would report as a format error.
type headerStream struct {
	r   io.Reader
	err error
}

func (s *headerStream) Read(p []byte) (n int, err error) {
	if s.err == nil {
		n, s.err = s.r.Read(p)
	}
	return n, s.err
}

// Seek does nothing, because the parser rewinds only before its first read.
func (*headerStream) Seek(int64, int) (int64, error) { return 0, nil }
