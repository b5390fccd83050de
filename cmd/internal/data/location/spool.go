package location

import (
	"bufio"
	"errors"
	"io"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/ops/backup"
)

// maxForeignStream limits a stream in the format of zk_shell or zoocreeper. Such a backup must fit in memory.
const maxForeignStream = 1 << 30

// foreignStart matches the start of a backup by zk_shell or zoocreeper.
var foreignStart = lazyregexp.New(`^\s*\{\s*"/`)

// spool copies r to an unlinked temporary file. name describes r in errors.
//
// A stream that is not an export may never end, so spool stops at an invalid header. It then returns both the
// error and the partial copy, from which the caller can tell what the stream is. A backup by zk_shell or
// zoocreeper has no header, and the parser would load all of it. spool copies up to maxForeign bytes of it unparsed.
func spool(r io.Reader, name string, maxValue int, maxForeign int64) (*os.File, error) {
	f, err := localfile.CreateTemp()
	if err != nil {
		return nil, err
	}

	stream := &stickyReader{r: io.TeeReader(r, f)}
	in := bufio.NewReader(stream)
	var invalid error
	if start, _ := in.Peek(512); foreignStart().Match(plaintext.Normalize(start)) {
		if n, _ := io.CopyN(io.Discard, in, maxForeign+1); n > maxForeign {
			invalid = errtext.New(backup.ErrFormat, "a zk_shell or zoocreeper backup from a pipe or stdin is limited to %d MiB: save the backup to a file, and pass the file name", maxForeign>>20)
		}
	} else if _, invalid = backup.OpenFileLimit(unseekable{in}, maxValue); invalid == nil {
		_, _ = io.Copy(io.Discard, stream) // stream keeps the error
	}

	if err := stream.err; err != nil && !errors.Is(err, io.EOF) {
		_ = f.Close()
		return nil, localfile.WriteError("the copy of "+name, localfile.TempError(err))
	}
	return f, invalid
}

// stickyReader keeps the first I/O error, which the parser would report as a format error.
type stickyReader struct {
	r   io.Reader
	err error
}

func (s *stickyReader) Read(p []byte) (n int, err error) {
	if s.err == nil {
		n, s.err = s.r.Read(p)
	}
	return n, s.err
}

// unseekable lets [backup.OpenFileLimit] read the header of a stream.
type unseekable struct{ io.Reader }

// Seek does nothing, because the parser rewinds only before its first read.
func (unseekable) Seek(int64, int) (int64, error) { return 0, nil }
