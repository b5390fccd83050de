// Package location reads the arguments that name a tree of znodes: a subtree, an exported file, a folder,
// or a data directory of Apache ZooKeeper.
package location

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/folder"
)

const copyQuota hints.Hint = "the quota of {path} is not copied: `zooctl quota set COPY LIMITS` gives the copy one"

const storeAsValue hints.Hint = "if the file is a value, `zooctl create -p {path} --file {file}` stores it in a new znode"

// Side is an argument of diff, cp or mv: a subtree of an ensemble or of a data directory, or else a file
// or folder.
type Side struct {
	*Env

	Ensemble Ensemble // the home ensemble, unless it is a subtree of another
	Arg      string   // as it was typed
	Znode    bool
	Marked   bool   // the argument begins with "@"
	Disk     string // the data directory, if it is a subtree of one
	Path     string // of the znode, or the name of the file or folder
}

// serversSide matches HOST:PORT/path. Two digits are the time in a folder's name, as in saved-10:30/.
var serversSide = lazyregexp.New(`^([^/]+:\d{3,5})(/.*)$`)

// Parse reads an argument.
func (e *Env) Parse(arg string) Side {
	s := e.File(arg)
	if name, ok := strings.CutPrefix(arg, "@"); ok {
		s.Marked, s.Path = true, name
	} else if strings.HasPrefix(arg, "/") || strings.HasPrefix(arg, ":/") {
		s.Znode, s.Path = true, strings.TrimPrefix(arg, ":")
	} else if m := serversSide().FindStringSubmatch(arg); m != nil && !isFolder(m[1]) {
		s.Znode, s.Ensemble, s.Path = true, e.OnServers(m[1]), m[2]
	} else if dir, path, ok := e.DiskSide(arg); ok {
		s.Disk, s.Path = dir, path
	} else if name, path, ok := strings.Cut(arg, ":/"); ok && name != "" {
		s.Znode, s.Ensemble, s.Path = true, e.InContext(name), "/"+path
	}
	return s
}

// Local reports whether the side is an exported file or a folder.
func (s Side) Local() bool { return !s.Znode && s.Disk == "" }

func isFolder(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// Open returns the tree of a side and a function that closes it. A folder without a recorded path takes that
// of the other side, or else the one that is recorded above it. With an error for which [Diverged] is true, the tree is valid.
func (s Side) Open(ctx context.Context, other Side) (backup.Tree, func(), error) {
	if s.Disk != "" {
		return s.openDisk(ctx)
	}
	if !s.Znode {
		root := ""
		if other.Znode {
			root = other.Path
		}
		return s.openLocal(ctx, s.Path, root, "/", other.Ensemble.MaxValue(ctx)) // the other ensemble limits the values
	}
	conn, err := s.Ensemble.Conn(ctx)
	return &backup.Subtree{Conn: conn, Path: s.Path}, func() {}, err
}

// OpenLocal opens an exported file, stdin for "-", or a folder.
func (e *Env) OpenLocal(ctx context.Context, name, root string) (backup.Tree, func(), error) {
	return e.openLocal(ctx, name, root, "", e.Home.MaxValue(ctx))
}

// openLocal gives a folder the path fallback if neither root nor a record says where it belongs.
func (e *Env) openLocal(ctx context.Context, name, root, fallback string, maxValue int) (backup.Tree, func(), error) {
	explain := func(err error) error { return e.treeFailure(name, err) }
	if isFolder(name) && datadir.IsDir(name) {
		return nil, nil, e.forgotDisk(name, "data directory")
	}
	if isFolder(name) {
		f, err := folder.Open(name)
		if err != nil {
			return nil, nil, explain(err)
		}
		f.MaxValue = maxValue
		f.Ignored = e.noticeOnce(name, `is left out: a name that begins with a dot stands for no znode; with "%2E" instead of the dot it does`)
		f.Leftover = e.noticeOnce(name, "looks like an editor's backup, and counts as a znode: delete the file if it is none")
		t := backup.OpenFolder(f, cmp.Or(root, f.Origin(), fallback))
		t.Explain = explain
		return t, f.Close, nil
	}
	file, err := e.importedFile(ctx, name)
	if err != nil {
		return nil, nil, e.Fail("", err, "")
	}
	if kind := datadir.Sniff(file); kind != "" {
		_ = file.Close() // it was only read
		return nil, nil, e.forgotDisk(name, kind)
	}
	t, err := backup.OpenFileLimit(file, maxValue)
	if err != nil {
		_ = file.Close() // it was only read
		return nil, nil, explain(err)
	}
	t.Explain = explain
	return t, func() { _ = file.Close() }, nil
}

// noticeOnce returns a function that points out files of a folder. A plan reads the folder several times.
func (e *Env) noticeOnce(dir, text string) func(file string) {
	said := make(map[string]bool)
	return func(file string) {
		if !said[file] {
			said[file] = true
			e.Notice(strings.TrimSuffix(dir, "/") + "/" + file + " " + text)
		}
	}
}

// treeFailure adds the name of a file or folder to what is wrong in it.
func (e *Env) treeFailure(name string, err error) error {
	if bad, ok := errors.AsType[*folder.Error](err); ok && !errors.Is(err, backup.ErrFormat) {
		err = &backup.Error{Where: bad.File, Text: bad.Err.Error(), Err: bad}
	}
	if !errors.Is(err, backup.ErrFormat) {
		return err
	}
	if errors.Is(err, ops.ErrTooLarge) {
		return e.Fail(name, err, "if it is from servers with a larger jute.maxbuffer, give that with --maxbuffer")
	}
	return e.Fail(name, err, "")
}

// importedFile opens a file. It copies stdin or a named pipe into one, because import reads it several times.
func (e *Env) importedFile(ctx context.Context, name string) (*os.File, error) {
	if name == "-" {
		return spool(e.In, "stdin")
	}
	f, err := input.Open(ctx, name)
	if err != nil {
		return nil, failure.InputFileError(name, err)
	}
	if _, err := f.Seek(0, io.SeekStart); err == nil {
		return f, nil
	}
	defer f.Close()
	return spool(input.Reader(ctx, f), name)
}

func spool(r io.Reader, name string) (*os.File, error) {
	f, err := localfile.Temporary()
	if err != nil {
		return nil, localfile.NotWritten("the copy of "+name, err)
	}
	if _, err := io.Copy(f, r); err != nil {
		_ = f.Close()
		return nil, localfile.NotWritten("the copy of "+name, err)
	}
	return f, nil
}

// Snapshot returns the tree of a side. It is a copy if the side is a subtree: other clients may change
// that, and the other side may be in it.
func (s Side) Snapshot(ctx context.Context, other Side, ignore backup.Ignore) (backup.Tree, func(), error) {
	tree, closeTree, err := s.Open(ctx, other)
	if err != nil && !Diverged(err) {
		return nil, nil, s.adviseValue(other, err)
	}
	if tally := selector.From(ctx); other.Znode && len(ignore.Paths) > 0 {
		tally.CheckReach(tree.Root(), other.Path)
		ignore.Paths = tally.ForBothTrees(ignore.Paths, tree.Root(), other.Path)
	} else if len(ignore.Paths) > 0 {
		tally.CheckReach(tree.Root())
	}
	if stored, ok := tree.(*datadir.Subtree); ok {
		for _, path := range stored.Quotas {
			s.Notice(copyQuota.With(path))
		}
		if stored.Expiring > 0 {
			s.Notice(fmt.Sprintf("%d containers or znodes with a TTL become ordinary znodes in the copy, which no server deletes", stored.Expiring))
		}
	}
	live, ok := tree.(*backup.Subtree)
	if !ok {
		return backup.Without(tree, ignore), closeTree, err
	}
	live.Omit, live.NoACL = ignore.Paths, ignore.ACL
	if !s.SkipQuotas {
		s.WarnOfQuotas(ctx, live.Conn, s.Path)
	}
	f, err := localfile.Temporary()
	if err != nil {
		return nil, nil, localfile.NotWritten("the copy of "+s.Path, err)
	}
	bar := s.Progress("exported", 0)
	defer bar.Stop()
	c, err := live.Snapshot(ctx, f, bar.Show)
	if c == nil {
		_ = f.Close()
		return nil, nil, localfile.NotWritten("the copy of "+s.Path, err)
	}
	return backup.Without(c, backup.Ignore{Counters: ignore.Counters}), func() { _ = f.Close() }, err
}

// adviseValue adds a hint to the failure of a file that is no export, and may be meant as the value of other.
func (s Side) adviseValue(other Side, err error) error {
	bad, ok := errors.AsType[*failure.Failure](err)
	if ok && bad.Hint == "" && errors.Is(err, backup.ErrFormat) && s.Local() && s.Path != "-" && !isFolder(s.Path) && other.Znode {
		bad.Hint = storeAsValue.With(other.Path, hints.File(s.Path))
	}
	return err
}

// WarnOfQuotas names the quotas in a subtree. Servers keep them outside it, so no copy has them.
func (e *Env) WarnOfQuotas(ctx context.Context, conn *ops.Conn, path string) {
	quotas, err := conn.Quotas(ctx, path)
	if errors.Is(err, ops.ErrNoAuth) { // the copy itself meets and reports other failures
		e.Notice("quotas are not copied, and this session may not read whether " + path + " has any")
	}
	for _, q := range quotas {
		e.Notice(copyQuota.With(q.Path))
	}
}
