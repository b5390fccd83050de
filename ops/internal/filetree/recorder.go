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

// MaxName is the maximum file name length on common file systems, in bytes.
const MaxName = 255

// Recorder is a [Target] for dry runs. It keeps writes in an in-memory overlay that later reads see. It
// stores only hashes of the written data.
type Recorder struct {
	disk *Disk
	top  *node
}

// Record returns a Recorder that overlays disk, or an empty tree if disk is nil.
func Record(disk *Disk) *Recorder {
	top := &node{mode: fs.ModeDir | 0o700}
	if disk != nil {
		top.onDisk = "."
	}
	return &Recorder{disk, top}
}

// node is a file or directory. Writing a file replaces its node.
type node struct {
	onDisk string // file name on disk; "" if the node exists only in the overlay
	mode   fs.FileMode
	size   int64
	sum    [sha256.Size]byte // content hash of a file in the overlay

	entries map[string]*node // nil until the directory is listed
	before  map[string]*node // the entries on disk
}

// loadEntries returns the entries of a directory, reading them from disk on first use.
func (r *Recorder) list(dir *node) (map[string]*node, error) {
	if dir.entries != nil {
		return dir.entries, nil
	}
	dir.before = make(map[string]*node)
	if dir.onDisk != "" {
		found, err := r.disk.ReadDir(dir.onDisk)
		if err != nil {
			return nil, err
		}
		for _, e := range found {
			name := path.Join(dir.onDisk, e.Name())
			if info, err := r.disk.Lstat(name); err == nil {
				dir.before[e.Name()] = &node{onDisk: name, mode: info.Mode(), size: info.Size()}
			} else if !errors.Is(err, fs.ErrNotExist) {
				return nil, err
			}
		}
	}
	dir.entries = maps.Clone(dir.before)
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
	return r.list(dir)
}

// parent returns the entries of the directory that contains name, and the base name.
func (r *Recorder) parent(name string) (map[string]*node, string, error) {
	base := name[strings.LastIndexByte(name, '/')+1:]
	if len(base) > MaxName {
		return nil, "", &fs.PathError{Op: "open", Path: name, Err: syscall.ENAMETOOLONG}
	}
	entries, err := r.entriesOf(path.Dir(name))
	return entries, base, err
}

func (r *Recorder) find(name string) (*node, error) {
	if name == "." {
		return r.top, nil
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
func (r *Recorder) holds(n, written *node) bool {
	if !n.mode.IsRegular() || n.size != written.size {
		return false
	}
	if n.onDisk == "" {
		return n.sum == written.sum
	}
	data, err := r.disk.readFile(n.onDisk)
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
	return err == nil && r.holds(n, newFile(data, 0))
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
