// Package location parses and opens arguments that refer to a tree of znodes: a live subtree, an export file,
// an export directory, or an Apache ZooKeeper data directory.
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
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/sys/input"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/text/lazyregexp"
	"github.com/zooctl/zooctl/internal/zk/selector"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

const copyQuota hints.Hint = "note: the quota of {path} is not copied; to set the quota again, run `zooctl quota set COPY LIMITS`, where COPY stands for the new znode path of {path}"

// Location is a parsed location argument, such as the source or destination of diff, cp or mv. It refers to a
// live subtree, a subtree in a ZooKeeper data directory, an export file, or an export directory.
type Location struct {
	*Env

	Ensemble Ensemble // Env.Home, unless the argument specifies another ensemble
	Arg      string   // the original argument
	Znode    bool     // the location is a live subtree of Ensemble
	Marked   bool     // the argument begins with "@", which marks it as a local file
	Disk     string   // data directory of a disk: location, or ""
	Path     string   // znode path, or local file or directory name
}

// hostPortPath matches HOST:PORT/path and dns-srv://NAME/path. The port needs at least three digits, so that a
// directory name such as saved-10:30/ does not match.
var hostPortPath = lazyregexp.New(`^(dns-srv://[^/]+|[^/]+:\d{3,5})(/.*)$`)

// Parse parses a location argument.
func (e *Env) Parse(arg string) Location {
	s := e.File(arg)
	if name, ok := strings.CutPrefix(arg, "@"); ok {
		s.Marked, s.Path = true, name
	} else if strings.HasPrefix(arg, "/") || strings.HasPrefix(arg, ":/") {
		s.Znode, s.Path = true, strings.TrimPrefix(arg, ":")
	} else if m := hostPortPath().FindStringSubmatch(arg); m != nil && !isDirectory(m[1]) {
		s.Znode = true
		s.Ensemble = e.OnServers(m[1])
		s.Path = m[2]
	} else if dir, path, ok := e.DiskSide(arg); ok {
		s.Disk, s.Path = dir, path
	} else if name, path, ok := strings.Cut(arg, ":/"); ok && name != "" {
		s.Znode = true
		s.Ensemble = e.InContext(name)
		s.Path = "/" + path
	}
	return s
}

// IsLocal reports whether l is an export file or an export directory.
func (l Location) IsLocal() bool { return !l.Znode && l.Disk == "" }

// EnsembleFlags returns the flags that select the same ensemble as the prefix of l, if it has one.
func (l Location) EnsembleFlags() []string {
	name, isContext := strings.CutSuffix(strings.TrimSuffix(l.Arg, l.Path), ":")
	switch {
	case !l.Znode || name == "":
		return nil
	case isContext:
		return append([]string{"--context", name}, l.ConnectionFlags(isContext)...)
	}
	return append([]string{"--servers", name}, l.ConnectionFlags(isContext)...)
}

// Addressed makes the commands in a hint about l use the ensemble of l.
func (l Location) Addressed(hint string) string {
	return hints.WithTargetFlags(hint, l.EnsembleFlags())
}

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// Open returns the tree at l and a function that closes it. other is the command's second location.
//
// An export directory that does not record its znode path uses the path of other, or else the path recorded
// in an enclosing directory. If [IsDiverged] is true for the error, the tree is still usable and must be
// closed.
func (l Location) Open(ctx context.Context, other Location) (backup.Tree, func(), error) {
	if l.Disk != "" {
		return l.openDataDir(ctx)
	}

	if !l.Znode {
		if value := l.openValueFile(ctx, other); value != nil {
			return value, func() {}, nil
		}

		root := ""
		if other.Znode {
			root = other.Path
		}
		// The size limit comes from the other ensemble.
		return l.openLocal(ctx, l.Path, root, "/", other.Ensemble.MaxValue(ctx))
	}

	conn, err := l.Ensemble.Conn(ctx)
	return &backup.Subtree{Conn: conn, Path: l.Path}, func() {}, err
}

// OpenLocal opens an export file, an export directory, or stdin if name is "-" or /dev/stdin.
func (e *Env) OpenLocal(ctx context.Context, name, root string) (backup.Tree, func(), error) {
	return e.openLocal(ctx, name, root, "", e.Home.MaxValue(ctx))
}

// openLocal implements OpenLocal. fallback is the znode path of an export directory if root is empty and no
// path is recorded.
func (e *Env) openLocal(ctx context.Context, name, root, fallback string, maxValue int) (backup.Tree, func(), error) {
	explain := func(err error) error { return e.wrapFormatError(name, err) }
	if isDirectory(name) && datadir.HasDataFiles(name) {
		return nil, nil, e.missingDiskPrefixError(name, "data directory")
	}

	if isDirectory(name) {
		t, err := backup.OpenFolder(name, backup.FolderOptions{
			Root: root, DefaultRoot: fallback, MaxValue: maxValue,
			OnDotfile:      e.oncePerFileNotifier(name, `is skipped: dotfiles are not imported; to include the file, rename it so that it begins with "%2E" instead of the dot`),
			OnEditorBackup: e.oncePerFileNotifier(name, "looks like an editor's backup, but is treated as a znode: delete the file if that is not intended"),
		})
		if err != nil {
			return nil, nil, explain(err)
		}

		// The root becomes part of every path, so the directory would be blamed for a mistake in the argument.
		root = cmp.Or(root, t.Root())
		if err := ops.CheckPath(root); err != nil && root != "" {
			t.Close()
			return nil, nil, e.Fail(root, err, "")
		}

		t.Explain = explain
		return t, t.Close, nil
	}

	file, isStream, err := e.openSeekable(ctx, name, maxValue)
	if file == nil {
		return nil, nil, e.Fail("", err, "")
	}
	if kind := datadir.Sniff(file); kind != "" {
		_ = file.Close()
		return nil, nil, e.missingDiskPrefixError(name, kind)
	}

	var t *backup.File
	if err == nil {
		t, err = backup.OpenFileLimit(file, maxValue)
	}
	if err != nil && datadir.IsArchive(file) {
		_ = file.Close()
		return nil, nil, e.archiveError(name)
	}
	if err != nil {
		_ = file.Close()
		return nil, nil, explain(err)
	}

	e.warnOfUTF16(name, file)
	t.Explain = explain
	t.OnMixed = e.onMixedExport(name, isStream)
	return t, func() { _ = file.Close() }, nil
}

// oncePerFileNotifier returns a function that prints a notice about a file in dir. It suppresses duplicates,
// because an import reads the directory several times.
func (e *Env) oncePerFileNotifier(dir, text string) func(file string) {
	reported := make(map[string]bool)
	return func(file string) {
		if !reported[file] {
			reported[file] = true
			e.Notice(strings.TrimSuffix(dir, "/") + "/" + file + " " + text)
		}
	}
}

// wrapFormatError adds the file or directory name to a format error.
func (e *Env) wrapFormatError(name string, err error) error {
	if bad, ok := errors.AsType[*folder.Error](err); ok && !errors.Is(err, backup.ErrFormat) {
		err = &backup.Error{Where: bad.File, Text: bad.Err.Error(), Err: bad}
	}
	if !errors.Is(err, backup.ErrFormat) {
		return err
	}
	if errors.Is(err, ops.ErrTooLarge) {
		return e.Fail(name, err, "check that the input is an export; if the data is from servers with a larger jute.maxbuffer, pass that limit with --maxbuffer")
	}
	return e.Fail(name, err, "")
}

// openSeekable opens an input file. It spools stdin or a named pipe to a temporary file, because an import
// reads its input several times. Like [spool], it may return a file together with a format error.
func (e *Env) openSeekable(ctx context.Context, name string, maxValue int) (file *os.File, isStream bool, err error) {
	if name == "-" || localfile.IsStdin(name) {
		file, err = spool(e.In, "stdin", maxValue, maxForeignStream)
		return file, true, err
	}

	f, err := input.Open(ctx, name)
	if err != nil {
		return nil, false, failure.InputFileError(name, err)
	}
	if _, err := f.Seek(0, io.SeekStart); err == nil {
		return f, false, nil
	}

	defer f.Close()
	file, err = spool(input.Reader(ctx, f), name, maxValue, maxForeignStream)
	return file, true, err
}

// Snapshot returns an unchanging view of the tree at l. A live subtree is first copied to a temporary file,
// because other clients may change it and the other location may lie inside it.
//
// If that finds no consistent state, Snapshot fails for a live destination. For a local one, it also returns the
// tree; see [Env.SplitUnstable].
func (l Location) Snapshot(ctx context.Context, other Location, ignore backup.Ignore) (backup.Tree, func(), error) {
	tree, closeTree, err := l.Open(ctx, other)
	if err != nil && !IsDiverged(err) {
		return nil, nil, l.ExplainPlainFile(ctx, other, SetFromFile, err)
	}

	if tally := selector.From(ctx); other.Znode && len(ignore.Paths) > 0 {
		tally.CheckReach(tree.Root(), other.Path)
		ignore.Paths = tally.ForBothTrees(ignore.Paths, tree.Root(), other.Path)
	} else if len(ignore.Paths) > 0 {
		tally.CheckReach(tree.Root())
	}

	if stored, ok := tree.(*datadir.Subtree); ok {
		for _, path := range stored.Quotas {
			l.Notice(other.Addressed(copyQuota.With(path)))
		}
		if stored.Expiring > 0 {
			l.Notice(fmt.Sprintf("%d container or TTL znodes are copied as persistent znodes, so the copies will not be deleted automatically", stored.Expiring))
		}
	}

	live, ok := tree.(*backup.Subtree)
	if !ok {
		return backup.Without(tree, ignore), closeTree, err
	}
	live.Omit, live.NoACL = ignore.Paths, ignore.ACL
	if !l.SkipQuotas {
		other.WarnOfQuotas(ctx, live.Conn, l.Path)
	}

	f, err := localfile.CreateTemp()
	if err != nil {
		return nil, nil, err
	}

	bar := l.Progress("exported", 0)
	defer bar.Stop()
	takeSnapshot := live.StableSnapshot
	if l.SinglePass {
		takeSnapshot = live.Snapshot
	}

	c, err := takeSnapshot(ctx, f, bar.Show)
	if c == nil {
		_ = f.Close()
		return nil, nil, localfile.TempError(err)
	}
	if mixed, _ := l.SplitUnstable(err); mixed != nil && other.Znode {
		_ = f.Close()
		return nil, nil, mixed
	}
	return backup.Without(c, backup.Ignore{Counters: ignore.Counters}), func() { _ = f.Close() }, err
}

// WarnOfQuotas warns about each quota in a subtree that is copied to l. Servers store quotas outside the subtree, so
// copies do not include them.
func (l Location) WarnOfQuotas(ctx context.Context, conn *ops.Conn, path string) {
	quotas, err := conn.Quotas(ctx, path)
	if errors.Is(err, ops.ErrNoAuth) { // the copy itself will report any other error
		l.Notice("quotas are not copied, and this session lacks permission to check whether " + path + " has any")
	}
	for _, q := range quotas {
		l.Notice(l.Addressed(copyQuota.With(q.Path)))
	}
}
