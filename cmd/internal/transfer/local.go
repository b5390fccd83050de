package transfer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/failure"
	"github.com/zooctl/zooctl/cmd/internal/localfile"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// writeLocal writes a folder, or a file if its name has an "@" before it and no "/" at the end.
func writeLocal(ctx context.Context, s side.Side, tree backup.Tree, overwrite bool) (written backup.Summary, err error) {
	bar := s.Progress("written", 0)
	defer bar.Stop()
	info, err := os.Stat(s.Path)
	exists := err == nil
	if !s.Marked || strings.HasSuffix(s.Path, "/") || (exists && info.IsDir()) {
		written, err = backup.WriteFolder(ctx, localfile.LinkTarget(s.Path), tree, bar.Show)
		return written, localfile.NotWritten(s.Path, err)
	}
	if exists && !overwrite {
		return written, s.Fail(s.Path, fmt.Errorf("%w: the file exists", failure.ErrNotWritten), "--overwrite replaces it")
	}
	kept, err := localfile.ReplaceBackup(s.Path, func(f *os.File) (complete bool, err error) {
		out := bufio.NewWriterSize(f, 64<<10)
		written, err = backup.Write(ctx, tree, out, FormatOf(s.Path, backup.Format{YAML: true}), bar.Show)
		return written.Denied == 0, errors.Join(err, out.Flush())
	})
	if kept {
		err = errtext.New(ops.ErrNoAuth, "the file is not replaced, because %d znodes of the source could not be read", written.Denied)
		return written, s.Fail(s.Path, err, "name a new file, or leave them out with --ignore")
	}
	return written, err
}

// FormatOf returns the format that the name of a file asks for, or else format.
func FormatOf(name string, format backup.Format) backup.Format {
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

// WarnOfHiddenHashes says what a copy needs before it can be imported.
func WarnOfHiddenHashes(notice func(string), s backup.Summary) {
	if s.Hidden > 0 {
		notice(fmt.Sprintf("%d ACL entries have no password hash, because this session has no ADMIN permission: 'import' needs --map-acl for them", s.Hidden))
	}
}
