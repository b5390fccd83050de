package transfer

import (
	"context"
	"os"
	"path/filepath"

	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/ops"
)

const saveValue hints.Hint = "to save the value in a file, run `zooctl get {path} > {file}`"

// fileExtension matches the end of a file's name, but not a number or a port, as in v1.2 or db.lan:80.
var fileExtension = lazyregexp.New(`\.[A-Za-z][A-Za-z0-9]*$`)

// rejectDownload fails if a copy looks like the download of one value to a plain file. Writing such a file would
// silently drop the ACL from a backup.
func rejectDownload(ctx context.Context, from, to location.Location) error {
	if !from.Znode {
		return nil
	}

	kind, remedy := mistakenForFile(ctx, from, to)
	if kind == "" || !isSingleValue(ctx, from) {
		return nil
	}

	hint := from.Addressed(saveValue.With(from.Path, hints.File(to.Path))) + "; " + remedy
	return to.Fail(to.Path, &failure.UsageError{Reason: "the copy would be " + kind + ", not a plain file", Hint: hint}, "")
}

// mistakenForFile says what a copy would write at to, and how to ask for that, if to looks like the plain file of the
// znode from. Otherwise kind is "".
func mistakenForFile(ctx context.Context, from, to location.Location) (kind, remedy string) {
	extension := fileExtension().FindString(from.Path)
	hasSameExtension := extension != "" && filepath.Ext(to.Path) == extension

	switch {
	case to.HoldsValueOf(ctx, from):
		return "an export", "for an export, use another name"
	case hasSameExtension && to.Znode && looksLikeLocalFile(to) && lacksParent(ctx, to):
		return "a znode", "for a znode, put : before the path"
	case hasSameExtension && to.IsLocal() && isNewDirectory(to):
		return "a directory", "for a directory that also has the ACL, end the name with /"
	}
	return "", ""
}

func isNewDirectory(l location.Location) bool {
	_, err := os.Stat(l.Path)
	return err != nil && isDirectory(l)
}

// lacksParent reports whether the parent of a znode is missing. The copy itself reports any error.
func lacksParent(ctx context.Context, l location.Location) bool {
	conn, err := l.Ensemble.Conn(ctx)
	if err != nil {
		return false
	}
	_, exists, err := conn.Exists(ctx, ops.Parent(l.Path))
	return err == nil && !exists
}

// isSingleValue reports whether a znode has a value and no children. The copy itself reports any error.
func isSingleValue(ctx context.Context, l location.Location) bool {
	conn, err := l.Ensemble.Conn(ctx)
	if err != nil {
		return false
	}
	stat, err := conn.Stat(ctx, l.Path)
	return err == nil && stat.NumChildren == 0 && stat.DataLength > 0
}
