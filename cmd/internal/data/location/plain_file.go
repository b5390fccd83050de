package location

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/ops/content"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// SetFromFile is the hint for a file that is not an export.
const SetFromFile hints.Hint = "if the file is the value of a single znode, run `zooctl set {path} --file {file} --create`"

// ExplainPlainFile improves the error for a file that is not an export, because the user may have meant the file as the
// value of other. It says why the file is not taken as that value, and adds hint, whose placeholders are the znode and
// the file. It returns other errors unchanged.
func (l Location) ExplainPlainFile(ctx context.Context, other Location, hint hints.Hint, err error) error {
	bad, isFailure := errors.AsType[*failure.Failure](err)
	if !isFailure || !errors.Is(err, backup.ErrFormat) || !l.IsLocal() || !other.Znode {
		return err
	}

	// An error with a hint already says what the file is, such as a server's snapshot.
	if bad.Hint != "" {
		return err
	}

	// Storing a damaged export would replace the value that the user wants to restore.
	limit := other.Ensemble.MaxValue(ctx)
	data, ok := l.readStart(limit + 1)
	if !ok || isDamagedExport(data) {
		return err
	}

	if l.AcceptsValueFile {
		bad.Err = errtext.New(bad.Err, "%s", l.whyNoValue(other, data, limit, bad.Err))
	}

	if len(data) > limit {
		bad.Hint = "if the file is a single value, and the servers have a larger jute.maxbuffer, pass that limit with --maxbuffer"
	} else if path, known := l.znodeForValue(ctx, other); known {
		bad.Hint = other.Addressed(hint.With(path, hints.File(l.Path)))
	}
	return err
}

// whyNoValue says why the file at l, which begins with data, does not stand for the value of other. notExport is the
// reason why it is no export.
func (l Location) whyNoValue(other Location, data []byte, limit int, notExport error) string {
	const prefix = "the file is not an export, and is not taken as a value, because "
	isBlank := len(bytes.TrimSpace(data)) == 0

	switch {
	case !isBlank && mayBeExport(data):
		return fmt.Sprintf("the file is not taken as a value, because it looks like a backup, and it cannot be read as one: %v", notExport)
	case len(data) > limit:
		return prefix + fmt.Sprintf("it exceeds the size limit of %d bytes", limit)
	case isBlank:
		return prefix + "it is blank, as after a failed backup"
	case content.EncodingOf(data) != "":
		return prefix + "it is compressed"
	case !isText(data):
		return prefix + "it is not UTF-8 text"
	}
	return prefix + "it does not have the name of the znode " + other.Path
}

// znodeForValue returns the znode whose value the file at l is most likely meant to be. If other has children, the user
// has probably named the parent, whose own value must not be replaced. known is false if other cannot be inspected.
func (l Location) znodeForValue(ctx context.Context, other Location) (path string, known bool) {
	child := strings.TrimSuffix(other.Path, "/") + "/" + filepath.Base(l.Path)
	switch {
	case strings.HasSuffix(other.Path, "/"):
		return child, true
	case l.isNamedLike(other):
		return other.Path, true
	}

	conn, err := other.Ensemble.Conn(ctx)
	if err != nil {
		return "", false
	}
	stat, _, err := conn.Exists(ctx, other.Path)
	if stat.NumChildren > 0 {
		return child, true
	}
	return other.Path, err == nil
}

// isDamagedExport reports whether data, the start of an unreadable file, has the format name of an export. The file may
// be compressed or in UTF-16.
func isDamagedExport(data []byte) bool {
	var r io.Reader = bytes.NewReader(data)
	switch content.EncodingOf(data) {
	case "gzip":
		if unzipped, err := gzip.NewReader(r); err == nil {
			r = unzipped
		}
	case "zstd":
		if unzipped, err := zstd.NewReader(r, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(content.MaxDecoded)); err == nil {
			defer unzipped.Close()
			r = unzipped
		}
	}

	// A compressed file that is cut off may yield nothing, and is of no use as a value.
	plain, err := io.ReadAll(io.LimitReader(r, int64(max(len(data), ops.MaxRequest))))
	return (err != nil && len(plain) == 0) || hasFormatName(strings.ReplaceAll(string(plain), "\x00", ""))
}
