package folder

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path"
	"path/filepath"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/zpath"
)

// ErrExists reports that the destination directory is not empty.
var ErrExists = errors.New("the directory exists and is not empty")

// Write creates an export directory from znodes, which must yield parents before children. znode is the path
// of the root. A new directory appears only once it is complete. An existing directory must be empty except
// for git's files.
func Write(dir, znode string, znodes iter.Seq2[Znode, error]) (n int, err error) {
	return write(dir, znode, znodes, false)
}

// checkWritable rejects a non-empty directory, unless refresh is true and the directory is an earlier export
// of the same znode.
func checkWritable(dir, znode string, refresh bool) (exists bool, err error) {
	if owner, err := os.ReadFile(filepath.Join(dir, Owner)); err == nil && refresh {
		if from := parsePathFile(owner); from != znode {
			return true, errtext.New(ErrExists, "the directory %s already contains a copy of a different znode (%s)", dir, from)
		}
		return true, nil
	}
	switch entries, err := os.ReadDir(dir); {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err == nil && hasContent(entries):
		return true, fmt.Errorf("%s: %w", dir, ErrExists)
	default:
		return true, err
	}
}

// withDiskTarget calls f with a Target that writes to dir.
func withDiskTarget(dir string, f func(filetree.Target) (int, error)) (int, error) {
	top, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	dirs := &Dirs{Top: top}
	defer dirs.Close()
	return f(filetree.DetectCollisions(filetree.Disk{Dirs: dirs}, dir))
}

func write(dir, znode string, znodes iter.Seq2[Znode, error], refresh bool) (n int, err error) {
	if exists, err := checkWritable(dir, znode, refresh); err != nil {
		return 0, err
	} else if exists { // replace only the contents, since dir may be a mount point or a working directory
		return withDiskTarget(dir, func(files filetree.Target) (int, error) { return replaceContent(files, znode, znodes) })
	}

	dir = filepath.Clean(dir)
	tempDir, err := os.MkdirTemp(filepath.Dir(dir), filepath.Base(dir)+".*") // mode 0700: values may be secrets
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(tempDir))
		}
	}()

	n, err = withDiskTarget(tempDir, func(files filetree.Target) (int, error) { return writeContents(files, ".", znode, znodes) })
	if err != nil {
		return 0, err
	}

	// atomicfile.Rename retries on Windows, where a virus scanner may still have the new files open.
	return n, atomicfile.Rename(tempDir, dir)
}

// writeContents writes the znodes and the metadata files into an empty directory.
func writeContents(files filetree.Target, dir, znode string, znodes iter.Seq2[Znode, error]) (int, error) {
	w := writer{files: files, dir: dir, rootPath: znode, missing: make(map[string]Absence)}
	err := w.writeAll(znodes)

	records := map[string][]byte{Owner: []byte(znode + "\n"), ACLs: w.acls.Bytes(), Metadata: w.meta.Bytes(), Missing: missingLines(w.missing)}
	if w.chroot != "" {
		records[chrootFile] = []byte(w.chroot + "\n")
	}
	if w.mayBePrivate {
		records[privateFile] = []byte("These files are from a mirror that may have private znodes.\n")
	}
	for name, text := range records {
		if err == nil && len(text) > 0 {
			err = files.Create(path.Join(dir, name), text)
		}
	}
	return w.znodeCount, err
}

// writer holds the state of one call to Write.
type writer struct {
	files      filetree.Target
	dir        string
	rootPath   string // path of the root znode
	chroot     string
	acls       bytes.Buffer
	meta       bytes.Buffer
	missing    map[string]Absence
	znodeCount int

	mayBePrivate bool // see [Znode.MayBePrivate]
}

func (w *writer) writeAll(znodes iter.Seq2[Znode, error]) error {
	var last *Znode // written one step late, because it is a directory only if the next znode is its child
	for z, err := range znodes {
		if err != nil {
			return err
		}

		if z.Path == "" {
			w.chroot = z.Chroot
		}
		w.mayBePrivate = w.mayBePrivate || z.MayBePrivate
		if z.Absence != "" {
			w.missing[z.Path] = z.Absence
			continue
		}

		if last != nil {
			if err := w.writeZnode(*last, zpath.IsDescendant(z.Path, last.Path)); err != nil {
				return err
			}
		}
		last = &z
	}

	if last == nil {
		return nil
	}
	return w.writeZnode(*last, false)
}

func (w *writer) writeZnode(z Znode, hasChildren bool) error {
	err := w.writeZnodeFiles(z, hasChildren)
	bad, ok := errors.AsType[*filetree.NameCollisionError](err)
	if !ok {
		return err
	}
	znode := path.Join(w.rootPath, z.Path)
	return errtext.New(ErrSameFile, "%s: %s", znode, bad.MessageFor(znode))
}

func (w *writer) writeZnodeFiles(z Znode, hasChildren bool) error {
	w.znodeCount++
	if z.ACL != nil {
		appendLine(&w.acls, aclLine{z.Path, z.ACL})
	}
	if z.Meta != (Meta{}) || isNameTooLong(z.Path) || len(z.Ignored) > 0 {
		appendLine(&w.meta, metaLine{z.Path, z.Meta, z.Ignored})
	}

	name := path.Join(w.dir, shortName(z.Path))
	switch {
	case z.Path == "":
	case !hasChildren:
		return w.files.Create(name, z.Data)
	default:
		if err := w.files.Mkdir(name); err != nil {
			return err
		}
	}

	if len(z.Data) == 0 {
		return nil
	}
	return w.files.Create(path.Join(name, Value), z.Data)
}
