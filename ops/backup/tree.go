package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/ops/inherit"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

// Tree is a subtree that can be read several times: a [Subtree] of an ensemble, a [File] or a [Folder].
type Tree interface {
	// Root returns the path of the root znode.
	Root() string
	// Nodes yields the znodes, parents before children. Iteration stops after an error.
	Nodes(ctx context.Context) iter.Seq2[Node, error]
}

// Explain is an optional function that wraps a read error with context for the user, such as the file name.
type Explain func(error) error

func (e Explain) wrap(err error) error {
	if e == nil || err == nil {
		return err
	}
	return e(err)
}

// File is a [Tree] backed by an export file.
type File struct {
	Explain Explain

	// OnMixed, if set, is called whenever an iteration reaches the end of a file that is marked as mixed; see
	// [Summary.Mixed]. If it returns an error, the iteration yields that. An import reads the whole file before it writes.
	OnMixed func() error

	r        io.ReadSeeker
	from     origin
	maxValue int
}

// OpenFile returns the tree in an export file. It fails with [ErrFormat] if r is not an export.
func OpenFile(r io.ReadSeeker) (*File, error) { return OpenFileLimit(r, ops.MaxRequest) }

// OpenFileLimit is like [OpenFile] but accepts values of up to maxValue bytes.
func OpenFileLimit(r io.ReadSeeker, maxValue int) (*File, error) {
	f := &File{r: r, maxValue: max(maxValue, ops.MaxRequest)}
	in, err := f.reader()
	if err != nil {
		return nil, err
	}
	defer in.Close()

	f.from = origin{path: in.root, chroot: in.chroot, omitsACLs: in.noACL}
	return f, nil
}

func (f *File) reader() (*exportReader, error) {
	if _, err := f.r.Seek(0, io.SeekStart); err != nil {
		return nil, err
	}
	return newReader(f.r, f.maxValue)
}

// Root returns the path that the subtree was exported from.
func (f *File) Root() string { return f.from.path }

// Nodes yields the znodes in the order of the file.
func (f *File) Nodes(context.Context) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		in, err := f.reader()
		if err != nil {
			yield(Node{}, f.Explain.wrap(err))
			return
		}
		defer in.Close()

		for {
			n, err := in.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if !yield(n, f.Explain.wrap(err)) || err != nil {
				return
			}
		}

		f.from.stable, f.from.mixed = in.stable, in.mixed
		if in.mixed && f.OnMixed != nil {
			if err := f.OnMixed(); err != nil {
				yield(Node{}, err)
			}
		}
	}
}

// Folder is a [Tree] backed by an export directory.
type Folder struct {
	Explain Explain

	dir  *folder.Folder
	root string
}

// FolderOptions configure [OpenFolder].
type FolderOptions struct {
	// Root is the znode path of a directory that does not record its own, for example because it was written by hand.
	// For a subdirectory of an export, it defaults to the path that the subdirectory was exported from.
	Root string
	// DefaultRoot is the znode path if there is no other.
	DefaultRoot string
	// MaxValue is the maximum file size in bytes. Zero means [ops.MaxRequest].
	MaxValue int

	// OnDotfile, if set, is called for each skipped dotfile that may have been intended as a znode.
	OnDotfile func(file string)
	// OnEditorBackup, if set, is called for each file that is read as a znode but looks like an editor's backup.
	OnEditorBackup func(file string)
}

// OpenFolder returns the tree in an export directory, such as one from [WriteFolder]. The caller must close it.
func OpenFolder(dir string, opts FolderOptions) (*Folder, error) {
	f, err := folder.Open(dir)
	if err != nil {
		return nil, err
	}

	f.MaxValue = opts.MaxValue
	f.Ignored = opts.OnDotfile
	f.Leftover = opts.OnEditorBackup
	return &Folder{dir: f, root: cmp.Or(f.Path(), opts.Root, f.Origin(), opts.DefaultRoot)}, nil
}

// Close closes the directory.
func (f *Folder) Close() { f.dir.Close() }

// Root returns the recorded znode path, or else the one from [FolderOptions].
func (f *Folder) Root() string { return f.root }

// Nodes yields the znodes in name order. It yields an [Error] for a file that cannot represent a znode.
func (f *Folder) Nodes(context.Context) iter.Seq2[Node, error] {
	return func(yield func(Node, error) bool) {
		for z, err := range f.dir.Znodes() {
			var n Node
			if err == nil {
				n, err = f.toNode(z)
			}
			if bad, ok := errors.AsType[*folder.Error](err); ok {
				err = &Error{bad.File, bad.Err.Error(), err}
			}
			if !yield(n, f.Explain.wrap(err)) || err != nil {
				return
			}
		}
	}
}

func (f *Folder) toNode(z folder.Znode) (Node, error) {
	r := record{Path: absolutePath(z.Path, f.root), ACL: z.ACL, Denied: z.Absence == folder.Denied, Omitted: z.Absence == folder.Omitted}

	// The root usually comes from the command line, so no file is to blame for an invalid path.
	if err := ops.CheckPath(r.Path); err != nil {
		return Node{}, &Error{fmt.Sprintf("znode %q", r.Path), err.Error(), err}
	}

	n, err := r.toNode(ops.MaxRequest)
	if err != nil {
		return n, &folder.Error{File: folder.ACLs, Err: err}
	}

	n.Data = z.Data
	n.Null = z.Null
	n.Ephemeral = z.Ephemeral
	if z.Path == "" {
		n.ignoredPatterns = pattern.Rebase(z.Ignored, cmp.Or(f.dir.Origin(), f.root), f.root)
	} else if len(z.Ignored) > 0 {
		n.ignoredPatterns = pattern.Rebase(z.Ignored, cmp.Or(z.Origin, n.Path), n.Path)
	}
	n.anyData = z.AnyData
	n.Counters = Counters{Sequence: z.Sequence, Version: z.Version}

	// A copy lists an open root only to record that its parent was private, so that ACL is never compared. Inside
	// another directory, the root has another parent, and is like any unlisted znode.
	n.AnyACL = z.ACL == nil || (z.Path == "" && n.listsACL)
	if z.WasOpenRoot && z.ACL == nil {
		n.ACL = wire.WorldACL()
	}
	n.mayBePrivate = z.MayBePrivate

	if err := n.validate(); err != nil {
		return n, &folder.Error{File: folder.Metadata, Err: err}
	}
	return n, nil
}

// toFolderZnode converts a Node for storage in an export directory.
func toFolderZnode(n Node, root string) folder.Znode {
	z := folder.Znode{
		Path:    relativePath(n.Path, root),
		Data:    n.Data,
		ACL:     n.listedACL(),
		Ignored: n.ignoredPatterns,
		Meta:    folder.Meta{Null: n.Null, Sequence: n.Sequence, Version: n.Version},

		MayBePrivate: n.mayBePrivate,
	}
	switch {
	case n.Denied:
		z.Absence = folder.Denied
	case n.Omitted:
		z.Absence = folder.Omitted
	}
	return z
}

// relativePath returns the path of a znode from the root of its tree: "/a/b", or "" for the root.
func relativePath(path, root string) string {
	if root == "/" {
		return strings.TrimSuffix(path, "/")
	}
	return path[len(root):]
}

// absolutePath is the inverse of relativePath.
func absolutePath(relPath, root string) string {
	if relPath == "" {
		return root
	}
	return strings.TrimSuffix(root, "/") + relPath
}

// comparePaths orders paths depth-first: parents before their children, and siblings by name.
func comparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			switch {
			case a[i] == '/':
				return -1
			case b[i] == '/':
				return 1
			}
			return int(a[i]) - int(b[i])
		}
	}
	return len(a) - len(b)
}

// maxSortBytes limits the memory used to sort an export file whose znodes are out of order.
const maxSortBytes = 256 << 20

var errUnordered = fmt.Errorf("the export is not sorted by znode name, and a file of more than %d MiB is too large to sort in memory", maxSortBytes>>20)

// sortedNodes returns the znodes of a tree sorted by comparePaths. A hand-edited file may be out of order, in
// which case it is sorted in memory.
func sortedNodes(ctx context.Context, t Tree, p Progress) (iter.Seq2[Node, error], error) {
	if part, ok := t.(*filteredTree); ok {
		nodes, err := sortedNodes(ctx, part.Tree, p)
		return part.filter(ctx, nodes), err
	}

	f, ok := t.(*File)
	if !ok {
		return t.Nodes(ctx), nil
	}

	cached := cacheTree(f)
	last, ordered := "", true
	for n, err := range withProgress(cached.Nodes(ctx), p, "read") {
		if err != nil {
			return nil, err
		}
		ordered = ordered && comparePaths(last, n.Path) < 0
		last = n.Path
	}
	if ordered {
		return cached.Nodes(ctx), nil
	}

	var all []Node
	size := 0
	for n, err := range cached.Nodes(ctx) {
		if err != nil {
			return nil, err
		}
		size += n.memorySize()
		if size > maxSortBytes {
			return nil, f.Explain.wrap(&Error{Where: "at " + n.Path, Text: errUnordered.Error(), Err: errUnordered})
		}
		all = append(all, n)
	}

	slices.SortStableFunc(all, func(a, b Node) int { return comparePaths(a.Path, b.Path) })
	return func(yield func(Node, error) bool) {
		for _, n := range all {
			if !yield(n, nil) {
				return
			}
		}
	}, nil
}

// WriteFolder writes a tree to an export directory, which must be empty or not exist.
func WriteFolder(ctx context.Context, dir string, t Tree, p Progress) (s Summary, err error) {
	return writeFolder(ctx, dir, t, p, folder.Write)
}

// RefreshFolder is like [WriteFolder] but may replace an earlier copy of the tree. See [folder.Refresh].
func RefreshFolder(ctx context.Context, dir string, t Tree, p Progress) (Summary, error) {
	return writeFolder(ctx, dir, t, p, folder.Refresh)
}

// PreviewFolder is a dry run of [WriteFolder], or of [RefreshFolder] if refresh is true. It returns the file
// changes.
func PreviewFolder(ctx context.Context, dir string, t Tree, refresh bool) (changes []folder.Change, err error) {
	_, err = writeFolder(ctx, dir, t, nil, func(dir, znode string, znodes iter.Seq2[folder.Znode, error]) (_ int, err error) {
		changes, err = folder.Preview(dir, znode, znodes, refresh)
		return 0, err
	})
	return changes, err
}

// privateAncestors is the stack of the ancestors whose ACL a new znode would inherit.
type privateAncestors []string

// visit must be called for each znode in depth-first order. It reports whether n is open although its parent is
// private. An export directory has to list the ACL of such a znode, or a restore would let it inherit the parent's.
func (r *privateAncestors) visit(n Node) bool {
	*r = slices.DeleteFunc(*r, func(ancestor string) bool { return !zpath.Within(n.Path, ancestor) })
	if !inherit.IsPublic(n.effectiveACL()) {
		*r = append(*r, n.Path)
		return false
	}

	return n.hasKnownACL() && isPlainOpen(n.ACL) && slices.Contains(*r, ops.Parent(n.Path))
}

type folderWriter func(dir, znode string, znodes iter.Seq2[folder.Znode, error]) (int, error)

func writeFolder(ctx context.Context, dir string, t Tree, p Progress, write folderWriter) (s Summary, err error) {
	nodes, err := sortedNodes(ctx, t, p)
	if err != nil {
		return s, err
	}

	_, err = write(dir, t.Root(), func(yield func(folder.Znode, error) bool) {
		var private privateAncestors
		for n, err := range withProgress(nodes, p, "written") {
			if err != nil {
				yield(folder.Znode{}, err)
				return
			}
			if n.Ephemeral {
				continue
			}

			s.add(n)
			if private.visit(n) {
				n.listsACL = true
			}

			z := toFolderZnode(n, t.Root())
			if z.Path == "" {
				z.Chroot = originOf(t).chroot
			}
			if !yield(z, nil) {
				return
			}
		}
	})
	return s, err
}
