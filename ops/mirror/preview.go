package mirror

import (
	"bytes"
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/zooctl/zooctl/ops/folder"
	"github.com/zooctl/zooctl/ops/watch"
)

// Change is what a mirror would do to a file.
type Change struct {
	Action string `json:"action"` // "create", "replace" or "delete"
	File   string `json:"file"`   // relative to the directory
}

// Preview returns what [New] would do to the files in dir, sorted by their names. It writes nothing, and leaves out
// directories, modes, and the files of znodes that may not be read.
func Preview(w *watch.Watcher, top, dir string, opts Options) ([]Change, error) {
	if err := opts.checkExists(w, top, dir); err != nil {
		return nil, err
	}
	p := preview{Mirror: &Mirror{w: w, top: top, opts: opts}, values: make(map[string][]byte), denied: make(map[string]bool)}
	for z := range w.All() {
		if name := p.name(z.Path); p.isLeaf(z) {
			p.values[name] = z.Data
		} else if len(z.Data) > 0 {
			p.values[path.Join(name, folder.Value)] = z.Data
		}
	}
	for znode := range w.Denied() {
		p.denied[p.name(znode)] = true
	}
	if err := p.compare(dir); err != nil {
		return nil, err
	}
	for name := range p.values {
		p.changes = append(p.changes, Change{"create", name})
	}
	slices.SortFunc(p.changes, func(a, b Change) int { return cmp.Compare(a.File, b.File) })
	return p.changes, nil
}

type preview struct {
	*Mirror

	values  map[string][]byte // by file: those that were not found yet
	denied  map[string]bool
	changes []Change
}

// compare records the changes of the files that exist.
func (p *preview) compare(dir string) error {
	root, err := os.OpenRoot(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // it was only read
	if known, err := isMirrorOf(p.top, root); !known {
		return err
	}
	written, listed, err := openWritten(root)
	if err != nil {
		return err
	}
	p.written, p.adopt = written, !listed
	return fs.WalkDir(root.FS(), ".", func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case e.IsDir() && p.denied[name]:
			return fs.SkipDir
		case e.IsDir(), p.denied[name], folder.IsRecord(name), path.Base(name) == newFile:
			return nil
		}
		value, wanted := p.values[name]
		delete(p.values, name)
		if !wanted && p.ownsExtra(name) {
			p.changes = append(p.changes, Change{"delete", name})
		} else if wanted && p.owns(name) && !holds(root, name, value) {
			p.changes = append(p.changes, Change{"replace", name})
		}
		return nil
	})
}

func holds(root *os.Root, name string, value []byte) bool {
	if info, err := root.Lstat(name); err != nil || !info.Mode().IsRegular() || info.Size() != int64(len(value)) {
		return false
	}
	have, err := root.ReadFile(name)
	return err == nil && bytes.Equal(have, value)
}
