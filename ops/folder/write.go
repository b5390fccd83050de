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

	"github.com/zooctl/zooctl/internal/zpath"
)

// ErrExists is a folder that has content already.
var ErrExists = errors.New("the folder exists and is not empty")

// Write makes a folder of znodes, which come parents before children. znode is the path of the first
// one. The folder appears when it is complete; it must not exist, or be empty except for the files of git.
func Write(dir, znode string, znodes iter.Seq2[Znode, error]) (n int, err error) {
	switch entries, err := os.ReadDir(dir); {
	case err == nil && hasContent(entries):
		return 0, fmt.Errorf("%s: %w", dir, ErrExists)
	case err == nil:
		return writeInPlace(dir, znode, znodes)
	case !errors.Is(err, fs.ErrNotExist):
		return 0, err
	}
	dir = filepath.Clean(dir)
	made, err := os.MkdirTemp(filepath.Dir(dir), filepath.Base(dir)+".*") // mode 0700: values may be secrets
	if err != nil {
		return 0, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(made))
		}
	}()
	if n, err = fill(made, znode, znodes); err != nil {
		return 0, err
	}
	return n, os.Rename(made, dir)
}

// fill writes znodes and their lists into an empty directory.
func fill(dir, znode string, znodes iter.Seq2[Znode, error]) (int, error) {
	top, err := os.OpenRoot(dir)
	if err != nil {
		return 0, err
	}
	w := writer{dirs: &Dirs{Top: top}, missing: make(map[string]Absence)}
	err = w.all(znodes)
	if err == nil {
		err = top.WriteFile(Owner, []byte(znode+"\n"), 0o600)
	}
	if err == nil && w.chroot != "" {
		err = top.WriteFile(chrootFile, []byte(w.chroot+"\n"), 0o600)
	}
	if err == nil && w.acls.Len() > 0 {
		err = top.WriteFile(ACLs, w.acls.Bytes(), 0o600)
	}
	if err == nil && w.meta.Len() > 0 {
		err = top.WriteFile(Metadata, w.meta.Bytes(), 0o600)
	}
	if err == nil {
		err = WriteMissing(top, w.missing)
	}
	w.dirs.Close()
	return w.n, err
}

// writer is one Write.
type writer struct {
	dirs    *Dirs
	chroot  string
	acls    bytes.Buffer
	meta    bytes.Buffer
	missing map[string]Absence
	n       int
}

func (w *writer) all(znodes iter.Seq2[Znode, error]) error {
	var last *Znode // it is a directory if the next znode is below it
	for z, err := range znodes {
		if err != nil {
			return err
		}
		if z.Path == "" {
			w.chroot = z.Chroot
		}
		if z.Absence != "" {
			w.missing[z.Path] = z.Absence
			continue
		}
		if last != nil {
			if err := w.put(*last, zpath.Below(z.Path, last.Path)); err != nil {
				return err
			}
		}
		last = &z
	}
	if last == nil {
		return nil
	}
	return w.put(*last, false)
}

func (w *writer) put(z Znode, hasChildren bool) error {
	w.n++
	if z.ACL != nil {
		appendLine(&w.acls, aclLine{z.Path, z.ACL})
	}
	if z.Meta != (Meta{}) || isLong(z.Path) || len(z.Ignored) > 0 {
		appendLine(&w.meta, metaLine{z.Path, z.Meta, z.Ignored})
	}
	name := shortName(z.Path)
	dir, base, err := w.dirs.Parent(name)
	if err != nil {
		return err
	}
	switch {
	case z.Path == "":
	case !hasChildren:
		return create(dir, base, z.Data)
	default:
		if err := dir.Mkdir(base, 0o700); err != nil {
			return err
		}
	}
	if len(z.Data) == 0 {
		return nil
	}
	if dir, base, err = w.dirs.Parent(path.Join(name, Value)); err != nil {
		return err
	}
	return create(dir, base, z.Data)
}

// create writes a new file. It fails where two names collide on a case-insensitive file system.
func create(dir *os.Root, name string, data []byte) error {
	f, err := dir.OpenFile(name, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(data)
	return errors.Join(err, f.Close())
}
