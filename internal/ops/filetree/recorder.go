package filetree

import (
	"crypto/sha256"
	"errors"
	"io/fs"
	"maps"
	"path"
	"strings"
	"syscall"
	"time"
)

// MaxNameLength is the maximum file name length on common file systems, in bytes.
const MaxNameLength = 255

// Recorder is a [Target] for dry runs. It keeps writes in an in-memory overlay that later reads see. It
// stores only hashes of the written data.
type Recorder struct {
	disk *Disk
	root *node
}

// NewRecorder returns a Recorder that overlays disk, or an empty tree if disk is nil.
func NewRecorder(disk *Disk) *Recorder {
	top := &node{mode: fs.ModeDir | 0o700}
	if disk != nil {
		top.diskName = "."
	}
	return &Recorder{disk, top}
}

// node is a file or directory. Writing a file replaces its node.
type node struct {
	diskName string // file name on disk; "" if the node exists only in the overlay
	mode     fs.FileMode
	size     int64
	sum      [sha256.Size]byte // content hash of a file in the overlay

	entries     map[string]*node // nil until the directory is listed
	diskEntries map[string]*node // the entries on disk
}

// loadEntries returns the entries of a directory, reading them from disk on first use.
func (r *Recorder) loadEntries(dir *node) (map[string]*node, error) {
	if dir.entries != nil {
		return dir.entries, nil
	}

	dir.diskEntries = make(map[string]*node)
	if dir.diskName != "" {
		found, err := r.disk.ReadDir(dir.diskName)
		if err != nil {
			return nil, err
		}
		for _, e := range found {
			name := path.Join(dir.diskName, e.Name())
			if info, err := r.disk.Lstat(name); err == nil {
				dir.diskEntries[e.Name()] = &node{diskName: name, mode: info.Mode(), size: info.Size()}
			} else if !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
	}

	dir.entries = maps.Clone(dir.diskEntries)
	return dir.entries, nil
}

// entriesOf returns the entries of the named directory.
func (r *Recorder) entriesOf(name string) (map[string]*node, error) {
	dir, err := r.find(name)
	if err != nil {
		return nil, err
	}
	if !dir.mode.IsDir() {
		return nil, &fs.PathError{Op: "open", Path: name, Err: syscall.ENOTDIR}
	}
	return r.loadEntries(dir)
}

// parent returns the entries of the directory that contains name, and the base name.
func (r *Recorder) parent(name string) (map[string]*node, string, error) {
	base := name[strings.LastIndexByte(name, '/')+1:]
	if len(base) > MaxNameLength {
		return nil, "", &fs.PathError{Op: "open", Path: name, Err: syscall.ENAMETOOLONG}
	}
	entries, err := r.entriesOf(path.Dir(name))
	return entries, base, err
}

func (r *Recorder) find(name string) (*node, error) {
	if name == "." {
		return r.root, nil
	}
	entries, base, err := r.parent(name)
	if err == nil && entries[base] == nil {
		err = &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return entries[base], err
}

func (r *Recorder) put(name string, n *node, mayReplace bool) error {
	entries, base, err := r.parent(name)
	if err != nil {
		return err
	}
	if old := entries[base]; old != nil && (!mayReplace || old.mode.IsDir()) {
		return &fs.PathError{Op: "create", Path: name, Err: fs.ErrExist}
	}
	entries[base] = n
	return nil
}

func newFile(data []byte, mode fs.FileMode) *node {
	return &node{mode: mode, size: int64(len(data)), sum: sha256.Sum256(data)}
}

// sameContent reports whether two files have the same content. The second, written, must be in the overlay.
func (r *Recorder) sameContent(n, written *node) bool {
	if !n.mode.IsRegular() || n.size != written.size {
		return false
	}
	if n.diskName == "" {
		return n.sum == written.sum
	}
	data, err := r.disk.readFile(n.diskName)
	return err == nil && sha256.Sum256(data) == written.sum
}

func (r *Recorder) Lstat(name string) (fs.FileInfo, error) {
	n, err := r.find(name)
	if err != nil {
		return nil, err
	}
	return fileInfo{path.Base(name), n}, nil
}

func (r *Recorder) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := r.entriesOf(name)
	var all []fs.DirEntry
	for name, n := range entries {
		all = append(all, fs.FileInfoToDirEntry(fileInfo{name, n}))
	}
	return all, err
}

func (r *Recorder) Holds(name string, data []byte) bool {
	n, err := r.find(name)
	return err == nil && r.sameContent(n, newFile(data, 0))
}

func (r *Recorder) Mkdir(name string) error {
	return r.put(name, &node{mode: fs.ModeDir | 0o700}, false)
}

func (r *Recorder) Create(name string, data []byte) error {
	return r.put(name, newFile(data, 0o600), false)
}

func (r *Recorder) Replace(name string, data []byte, mode fs.FileMode) error {
	return r.put(name, newFile(data, mode), true)
}

// Chmod does nothing, because mode changes are not reported.
func (r *Recorder) Chmod(string, fs.FileMode) error { return nil }

func (r *Recorder) Rename(from, to string) error {
	n, err := r.find(from)
	if err == nil {
		err = r.put(to, n, true)
	}
	if err != nil {
		return err
	}
	return r.RemoveAll(from)
}

func (r *Recorder) Remove(name string) error {
	if _, err := r.find(name); err != nil {
		return err
	}
	return r.RemoveAll(name)
}

func (r *Recorder) RemoveAll(name string) error {
	entries, base, err := r.parent(name)
	delete(entries, base)
	return err
}

type fileInfo struct {
	name string
	node *node
}

func (f fileInfo) Name() string       { return f.name }
func (f fileInfo) Size() int64        { return f.node.size }
func (f fileInfo) Mode() fs.FileMode  { return f.node.mode }
func (f fileInfo) ModTime() time.Time { return time.Time{} }
func (f fileInfo) IsDir() bool        { return f.node.mode.IsDir() }
func (f fileInfo) Sys() any           { return nil }
