package location

import (
	"bytes"
	"context"
	"io"
	"iter"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// exportEnd matches the end record of an export. Another program may have indented the JSON.
var exportEnd = lazyregexp.New(`^(?m:end: \d+\r?$|\{\s*"end":\s*\d+([,}]|\r?$))`)

// exportRecord matches the start of a znode's record, which is all that a filter such as 'jq select(.path)' leaves.
var exportRecord = lazyregexp.New(`^(\{\s*"path":\s*"\\?/|path: /)`)

// openValueFile returns the file at l as the value of the znode other, as it would be in an export directory. It
// returns nil unless the file has the znode's name, holds text and shows no trace of an export.
//
// The content alone cannot decide. An encrypted backup or a downloaded error page looks like any other file, but it is
// not named like its znode.
func (l Location) openValueFile(ctx context.Context, other Location) backup.Tree {
	if !l.AcceptsValueFile || !other.Znode || !l.isNamedLike(other) {
		return nil
	}

	// The caller reports any error when it opens the file as an export.
	limit := other.Ensemble.MaxValue(ctx)
	data, ok := l.readStart(limit + 1)
	if !ok || len(data) > limit || !isText(data) || mayBeExport(data) {
		return nil
	}
	return valueFile{Path: other.Path, Data: data, AnyACL: true}
}

// HoldsValueOf reports whether l is a local file that stands for the value of the znode other.
func (l Location) HoldsValueOf(ctx context.Context, other Location) bool {
	return l.IsLocal() && l.openValueFile(ctx, other) != nil
}

func (l Location) isNamedLike(other Location) bool {
	return filepath.Base(l.Path) == ops.Base(other.Path)
}

// readStart returns up to limit bytes of the file at l. ok is false unless that is a readable, regular file.
func (l Location) readStart(limit int) (data []byte, ok bool) {
	if info, err := os.Stat(l.Path); l.Path == "-" || err != nil || !info.Mode().IsRegular() {
		return nil, false
	}

	file, err := os.Open(l.Path)
	if err != nil {
		return nil, false
	}
	defer file.Close()

	data, err = io.ReadAll(io.LimitReader(file, int64(limit)))
	return data, err == nil
}

func isText(data []byte) bool { return utf8.Valid(data) && bytes.IndexByte(data, 0) < 0 }

// mayBeExport reports whether data could be a backup, or what a failed backup has left. That includes blank data.
func mayBeExport(data []byte) bool {
	text := strings.TrimSpace(strings.TrimPrefix(string(data), "\uFEFF"))
	isCutOffHeader := strings.HasPrefix("format: zooctl-export", text) || strings.HasPrefix(`{"format":"zooctl-export`, text)
	return isCutOffHeader || hasFormatName(text) || hasExportRecords(text) || foreignStart().MatchString(text)
}

func hasFormatName(text string) bool {
	return strings.Contains(text, "zooctl-export/") || strings.Contains(text, `zooctl-export\/`)
}

// hasExportRecords reports whether text has the end record of an export, or the records of two znodes. A configuration
// may have one key that looks like a record. Matching only at the start of each line is much faster than a search.
func hasExportRecords(text string) bool {
	records := 0
	for rest := text; rest != ""; _, rest, _ = strings.Cut(rest, "\n") {
		if exportRecord().MatchString(rest) {
			records++
		}
		if records == 2 || exportEnd().MatchString(rest) {
			return true
		}
	}
	return false
}

// valueFile is a [backup.Tree] of one znode.
type valueFile backup.Node

func (v valueFile) Root() string { return v.Path }

func (v valueFile) Nodes(context.Context) iter.Seq2[backup.Node, error] {
	return func(yield func(backup.Node, error) bool) { yield(backup.Node(v), nil) }
}
