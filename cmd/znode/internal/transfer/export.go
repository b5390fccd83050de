package transfer

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"io"
	"os"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// maxExportAttempts limits how many times export --stable reads a subtree that keeps changing.
const maxExportAttempts = 3

// ExportResult is the result of an export to a file.
type ExportResult struct {
	backup.Summary

	Unread ops.Failures
	Kept   bool // the export was incomplete, so the existing file was not replaced
}

// ExportFile writes a subtree to a file, in the format implied by the file extension.
func ExportFile(ctx context.Context, conn *ops.Conn, path, name string, opts backup.ExportOptions) (e ExportResult, err error) {
	opts.Format = FormatOf(name, opts.Format)
	_, isStream := localfile.Descriptor(name) // treat an inherited descriptor as a pipe, even if it is a regular file

	e.Kept, err = localfile.ReplaceBackup(ctx, name, func(f *os.File) (complete bool, err error) {
		opts.Chroot = localfile.IsRegular(f) && !isStream
		e.Summary, err = retryUntilStable(f, opts.Stable && !isStream, func(w io.Writer) (backup.Summary, error) {
			return backup.Export(ctx, conn, path, w, opts)
		})
		if failures, partial := errors.AsType[ops.Failures](err); partial {
			e.Unread = failures
			return false, nil
		}
		if err == nil && e.Hidden > 0 && hasAllHashes(ctx, name) {
			return false, hashLossError("export", name)
		}
		return e.Stable || !opts.Stable, err
	})
	return e, err
}

// retryUntilStable writes an export to f. If requireStable is true and the subtree changed during the export,
// it truncates f and tries again.
func retryUntilStable(f *os.File, requireStable bool, export func(io.Writer) (backup.Summary, error)) (backup.Summary, error) {
	for attempt := 1; ; attempt++ {
		out := bufio.NewWriterSize(f, 64<<10)
		s, err := export(out)
		err = cmp.Or(out.Flush(), err)

		// Only a regular file gets another attempt, because a pipe cannot be rewound.
		if !requireStable || s.Stable || err != nil || attempt == maxExportAttempts || !localfile.IsRegular(f) {
			return s, err
		}
		if _, err := f.Seek(0, io.SeekStart); err != nil {
			return s, err
		}
		if err := f.Truncate(0); err != nil {
			return s, err
		}
	}
}
