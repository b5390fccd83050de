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

	// TempErr is the reason why the last attempt could not use a temporary file, or nil.
	TempErr error
}

// SessionFunc calls f with a session.
type SessionFunc func(ctx context.Context, f func(context.Context, *ops.Conn) error) error

// ExportFile writes a subtree to a file, in the format implied by the file extension.
//
// A stable export of a busy subtree sets a watch that lasts as long as the connection. If conn outlives the command,
// apart must provide a separate session for that watch. Otherwise apart may be nil.
func ExportFile(ctx context.Context, conn *ops.Conn, apart SessionFunc, path, name string, opts backup.ExportOptions) (e ExportResult, err error) {
	opts.Format = FormatOf(name, opts.Format)
	_, isStream := localfile.Descriptor(name) // treat an inherited descriptor as a pipe, even if it is a regular file

	e.Kept, err = localfile.ReplaceBackup(ctx, name, func(f *os.File) (complete bool, err error) {
		// Only a subtree that has changed during an attempt is worth a watch and a temporary file.
		isRetry := false
		e.Summary, err = retryUntilStable(f, opts.Stable && !isStream, func(w io.Writer) (backup.Summary, error) {
			if isRetry {
				return e.exportWithWatch(ctx, conn, apart, path, w, opts)
			}
			isRetry = true
			return backup.Export(ctx, conn, path, w, opts)
		})
		if failures, partial := errors.AsType[ops.Failures](err); partial {
			e.Unread = failures
			return false, nil
		}
		if err == nil && e.Znodes <= 1 && !isStream && storesChildren(ctx, name) {
			return false, childLossError("export", name)
		}
		if err == nil && e.Hidden > 0 && hasAllHashes(ctx, name) {
			return false, hashLossError("export", name)
		}
		return e.Stable || !opts.Stable, err
	})
	return e, err
}

// exportWithWatch exports a subtree while clients write to it. If it cannot get a temporary file or a session, it
// makes an ordinary attempt, which succeeds if the writes have stopped. It sets e.TempErr.
func (e *ExportResult) exportWithWatch(ctx context.Context, conn *ops.Conn, apart SessionFunc, path string, w io.Writer, opts backup.ExportOptions) (backup.Summary, error) {
	spool, err := localfile.CreateTemp()
	e.TempErr = err
	if err != nil {
		return backup.Export(ctx, conn, path, w, opts)
	}
	defer spool.Close()

	withSpool := opts
	withSpool.Spool = spoolFile{spool, &e.TempErr}
	if apart == nil {
		return backup.Export(ctx, conn, path, w, withSpool)
	}

	var s backup.Summary
	connected := false
	err = apart(ctx, func(ctx context.Context, own *ops.Conn) (err error) {
		connected = true
		s, err = backup.Export(ctx, own, path, w, withSpool)
		return err
	})
	if !connected {
		return backup.Export(ctx, conn, path, w, opts)
	}
	return s, err
}

// spoolFile records a failed write, which [backup.Export] does not report because it has a fallback.
type spoolFile struct {
	*os.File

	writeErr *error
}

// Write writes to the file.
func (f spoolFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	if err != nil {
		*f.writeErr = localfile.TempError(err)
	}
	return n, err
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
