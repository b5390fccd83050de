package transfer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/ops/backup"
)

// isDirectory reports whether a local destination is written as an export directory. It is a file only if it
// has the "@" prefix, has no trailing slash, and is not an existing directory.
func isDirectory(s location.Location) bool {
	info, err := os.Stat(s.Path)
	return !s.Marked || strings.HasSuffix(s.Path, "/") || (err == nil && info.IsDir())
}

// writeLocal writes tree to an export file or directory. If overwrite is true, it replaces an earlier copy.
func writeLocal(ctx context.Context, s location.Location, tree backup.Tree, overwrite bool) (written backup.Summary, err error) {
	bar := s.Progress("written", 0)
	defer bar.Stop()

	if isDirectory(s) {
		write := backup.WriteFolder
		if overwrite {
			write = backup.RefreshFolder
		}
		written, err = write(ctx, localfile.ResolveSymlinks(s.Path), tree, bar.Show)
		return written, directoryFailure(s, tree, overwrite, err)
	}

	if _, err := os.Stat(s.Path); err == nil && !overwrite {
		return written, fileExistsError(s)
	}
	_, err = localfile.ReplaceBackup(ctx, s.Path, func(f *os.File) (complete bool, err error) {
		written, err = writeExport(ctx, s, tree, f, bar.Show)
		return true, err // callers have already checked that the file may be replaced
	})
	return written, err
}

// writeExport writes tree to w in the format implied by the file name of s.
func writeExport(ctx context.Context, s location.Location, tree backup.Tree, w io.Writer, p backup.Progress) (backup.Summary, error) {
	out := bufio.NewWriterSize(w, 64<<10)
	written, err := backup.Write(ctx, tree, out, FormatOf(s.Path, backup.Format{YAML: true}), p)
	return written, errors.Join(err, out.Flush())
}

// hasEntries reports whether a directory exists and is not empty.
func hasEntries(dir string) bool {
	entries, _ := os.ReadDir(dir) // the later write reports any error
	return len(entries) > 0
}

func fileExistsError(s location.Location) error {
	return s.FailWithFlagHint(s.Path, fmt.Errorf("%w: the file exists", failure.ErrNotWritten), "overwrite", "replaces the file")
}

// FormatOf returns the format implied by a file's extensions. format.YAML applies if they indicate neither
// YAML nor JSON.
func FormatOf(name string, format backup.Format) backup.Format {
	name = strings.TrimSuffix(name, unstableSuffix)
	name, format.Zstd = strings.CutSuffix(name, ".zst")
	name, format.Gzip = strings.CutSuffix(name, ".gz")
	switch filepath.Ext(name) {
	case ".yaml", ".yml":
		format.YAML = true
	case ".json", ".jsonl", ".ndjson":
		format.YAML = false
	}
	return format
}

// WarnOfHiddenHashes warns if a copy lacks password hashes and therefore needs --map-acl to be imported.
func WarnOfHiddenHashes(warn func(string), s backup.Summary) {
	if s.Hidden > 0 {
		warn(fmt.Sprintf("%d ACL entries have no password hash, because this session has no ADMIN permission: an import needs --map-acl for them", s.Hidden))
	}
}
