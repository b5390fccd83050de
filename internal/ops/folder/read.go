package folder

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/plaintext"
	"github.com/zooctl/zooctl/ops"
)

// Znode is a znode in an export directory.
type Znode struct {
	Path string // relative to the root, such as "/a/b"; "" for the root itself
	Data []byte
	ACL  []string // entries formatted by [ops.FormatACL]; nil if no ACL is recorded
	Meta

	AnyData   bool   // the znode is a hand-made directory without a value file, so its value is unspecified
	Ephemeral bool   // set only in directories written by package mirror
	Chroot    string // set on the root for [Write]; see [Folder.Chroot]

	MayBePrivate bool // the znode is from a mirror that has a [PrivateMark]
	WasOpenRoot  bool // the znode is the root of a nested export that lists it as open, which does not count here

	Absence Absence  // if set, only the path is known
	Ignored []string // patterns that the exporter excluded; set on the root and on the roots of nested exports
	Origin  string   // for a nested export, the original path that Ignored refers to; or ""
}

// Error reports a file that cannot be read or cannot represent a znode.
type Error struct {
	File string // relative to the export directory
	Err  error
}

func (e *Error) Error() string { return e.File + ": " + e.Err.Error() }
func (e *Error) Unwrap() error { return e.Err }

// Folder is an export directory opened for reading.
type Folder struct {
	// Ignored, if set, is called for each skipped dotfile that may have been intended as a znode.
	Ignored func(file string)
	// Leftover, if set, is called for each file that is read as a znode but looks like an editor's backup.
	Leftover func(file string)
	// MaxValue is the maximum file size in bytes. Zero means [ops.MaxRequest].
	MaxValue int

	dirs     *Dirs
	path     string // root znode path from the directory's own Owner file, or ""
	origin   string
	metadata *metadata
	nested   map[string]nestedExport // nested exports found so far, keyed by znode path
}

// Open opens an export directory. A subdirectory of an export inherits the ACLs, counters and omissions
// recorded above it, and the metadata of nested exports applies too. A mounted Kubernetes ConfigMap or Secret
// is read as plain files.
func Open(dir string) (*Folder, error) {
	top, err := os.OpenRoot(resolveKubernetesVolume(dir))
	if err != nil {
		return nil, err
	}

	f := &Folder{dirs: &Dirs{Top: top}, nested: make(map[string]nestedExport)}
	f.path, f.metadata, err = readRootAndMetadata(top)
	f.origin = f.path
	if err == nil {
		err = f.inheritMetadata(dir)
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// readRootAndMetadata reads the metadata files. owner is the path in the [Owner] file, or "" if there is no such
// file.
func readRootAndMetadata(top *os.Root) (owner string, l *metadata, err error) {
	text, err := top.ReadFile(Owner)
	switch {
	case err == nil:
		owner = parsePathFile(text)
		if err := ops.CheckPath(owner); err != nil {
			return "", nil, &Error{Owner, err}
		}
	case !errors.Is(err, fs.ErrNotExist):
		return "", nil, err
	default:
		if staged := findStagingDir(top); staged != "" { // the first export into this directory has not finished
			return "", nil, &Error{staged, errUnfinished}
		}
	}

	l, err = readMetadata(top)
	if err == nil && l.missing[""] == Unfinished {
		err = &Error{Missing, errUnfinished}
	}
	return owner, l, err
}

var errUnfinished = errors.New("the directory may be incomplete, because the mirror or cp command that writes it has not finished: run that command again, or delete this marker file to use the directory as it is")

func parsePathFile(text []byte) string {
	return strings.TrimRight(string(plaintext.Normalize(text)), "\r\n")
}

// Close closes the directory.
func (f *Folder) Close() { f.dirs.Close() }

// Path returns the znode path that the directory was exported from, or "".
func (f *Folder) Path() string { return f.path }

// Origin is like [Folder.Path] but also works for a subdirectory of an export. The patterns in
// [Znode.Ignored] refer to this path.
func (f *Folder) Origin() string { return f.origin }

// Chroot returns the chroot that [Folder.Origin] is relative to, or "" if none is recorded.
func (f *Folder) Chroot() string { return f.metadata.chroot }

// Znodes yields the znodes in name order, parents before children. Iteration stops after an error, which is
// an [Error].
func (f *Folder) Znodes() iter.Seq2[Znode, error] {
	return func(yield func(Znode, error) bool) {
		used := make(map[string]bool)
		use := func(z Znode, err error) bool {
			if z.ACL != nil {
				used[z.Path] = true
			}
			return yield(z, err)
		}

		if !f.visit(use, entry{name: "."}, "") {
			return
		}

		for _, znode := range slices.Sorted(maps.Keys(f.metadata.acls)) {
			// The znode's file may have been renamed, which would leave the znode unrestricted.
			if !used[znode] && !f.metadata.isMissing(znode) {
				file, below := f.nearestACLFile(znode)
				yield(Znode{}, &Error{file, fmt.Errorf("this file lists an ACL for the znode %q, but the directory has no file for that znode: correct the path, or delete its line", below)})
				return
			}
		}
	}
}

// entry is a file or directory that stands for a znode.
type entry struct {
	znodeName string
	name      string // relative to the export directory
	isFile    bool
}

// visit yields a znode and its descendants. It returns false after an error or if yield returns false.
func (f *Folder) visit(yield func(Znode, error) bool, e entry, znode string) bool {
	z, list, err := f.load(e, znode)
	if !yield(z, err) || err != nil {
		return false
	}
	for _, below := range list {
		if !f.visit(yield, below, znode+"/"+below.znodeName) {
			return false
		}
	}
	return true
}

// load reads a znode and lists its children.
func (f *Folder) load(e entry, znode string) (z Znode, children []entry, err error) {
	if reason := f.metadata.missing[znode]; reason != "" {
		return Znode{Path: znode, Absence: reason}, nil, nil
	}

	value := e.name
	if !e.isFile {
		children, value, err = f.listDir(e.name, znode)
		if _, named := errors.AsType[*Error](err); named {
			return Znode{}, nil, err
		} else if err != nil {
			return Znode{}, nil, &Error{e.name, errtext.WithoutPath(err)}
		}
	}

	// Check again, because listDir may have loaded the metadata of a nested export.
	if reason := f.metadata.missing[znode]; reason != "" {
		return Znode{Path: znode, Absence: reason}, nil, nil
	}

	z = Znode{Path: znode, ACL: f.metadata.acls[znode], Meta: f.metadata.meta[znode], Ephemeral: e.isFile && f.metadata.ephemeral[e.name]}
	z.MayBePrivate = f.metadata.mayBePrivate(znode)
	z.WasOpenRoot = f.nested[znode].listsOpenRoot
	if znode == "" {
		z.Ignored = f.metadata.ignored
	} else if n := f.nested[znode]; len(n.ignored) > 0 {
		z.Ignored, z.Origin = n.ignored, n.origin
	}

	if value != "" {
		if z.Data, err = f.readFile(value); err != nil {
			return Znode{}, nil, &Error{value, errtext.WithoutPath(err)}
		}
	}
	z.AnyData = value == "" && !z.Null && f.isHandMade(znode)
	z.Null = z.Null && len(z.Data) == 0

	if absent := f.metadata.missingChildren[znode]; len(absent) > 0 {
		children = slices.DeleteFunc(children, func(c entry) bool { return f.metadata.missing[znode+"/"+c.znodeName] != "" })
		for _, name := range absent {
			children = append(children, entry{znodeName: name})
		}
		slices.SortFunc(children, byZnode)
	}
	return z, children, nil
}

func byZnode(a, b entry) int {
	return cmp.Or(strings.Compare(a.znodeName, b.znodeName), strings.Compare(a.name, b.name))
}

// listDir returns the entries of a directory, sorted by znode name, and the name of its value file, or "".
func (f *Folder) listDir(name, znode string) (list []entry, value string, err error) {
	dir, err := f.dirs.Dir(name)
	if err != nil {
		return nil, "", err
	}
	open, err := dir.Open(".")
	if err != nil {
		return nil, "", err
	}
	files, err := open.ReadDir(-1)
	if err = errors.Join(err, open.Close()); err != nil {
		return nil, "", err
	}

	if znode != "" && isExportDir(files) {
		if err := f.addNested(dir, name, znode); err != nil {
			return nil, "", err
		}
	}

	for _, file := range files {
		e := entry{name: path.Join(name, file.Name()), isFile: file.Type().IsRegular()}
		switch {
		case file.Name() == Value, file.Name() == solrValueFile && e.isFile && f.origin == "":
			if value != "" {
				return nil, "", &Error{e.name, fmt.Errorf("this file and %s both hold the value of the same znode", value)}
			}
			value = e.name
			continue
		case strings.HasPrefix(file.Name(), "."):
			f.reportIgnored(e.name)
			continue
		case file.Type()&fs.ModeSymlink != 0:
			return nil, "", &Error{e.name, errors.New("symbolic links are not supported: replace the link with a copy of the file")}
		case !e.isFile && !file.IsDir():
			return nil, "", &Error{e.name, errors.New("not a regular file or directory")}
		}

		if e.znodeName, err = f.metadata.znodeName(file.Name()); err != nil {
			return nil, "", &Error{e.name, fmt.Errorf("invalid znode name: %w", err)}
		}
		if f.Leftover != nil && e.isFile && isEditorBackup(file.Name()) {
			f.Leftover(e.name)
		}
		list = append(list, e)
	}

	slices.SortFunc(list, byZnode)
	for i := 1; i < len(list); i++ {
		if list[i].znodeName == list[i-1].znodeName {
			return nil, "", &Error{list[i].name, fmt.Errorf("this name and %s map to the same znode", list[i-1].name)}
		}
	}
	return list, value, nil
}

// reportIgnored passes a skipped file to f.Ignored, unless it belongs to git, macOS or zooctl.
func (f *Folder) reportIgnored(name string) {
	base := path.Base(name)
	if f.Ignored != nil && !strings.HasPrefix(base, ".git") && !strings.HasPrefix(base, ".zooctl-") && base != ".DS_Store" {
		f.Ignored(name)
	}
}

// readFile returns the content of a regular file. It checks the file type again, because the file may have
// been replaced since it was listed.
func (f *Folder) readFile(name string) ([]byte, error) {
	dir, base, err := f.dirs.Parent(name)
	if err != nil {
		return nil, err
	}

	limit := cmp.Or(f.MaxValue, ops.MaxRequest)
	info, err := dir.Lstat(base)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, errors.New("not a regular file")
	case info.Size() > int64(limit):
		return nil, fmt.Errorf("%w: it has %d bytes, and the request limit is %d", ops.ErrTooLarge, info.Size(), limit)
	}

	return dir.ReadFile(base)
}
