// Package mirror copies a subtree of znodes into a directory and keeps the copy up to date. [New] makes the
// initial copy, and [Mirror.Apply] applies watch events to it.
//
// Package folder defines how znodes map to files. Each file is replaced atomically.
//
// A mirror keeps a manifest in the directory, and by default deletes or replaces only files that it wrote
// itself. If a znode cannot be copied, the mirror reports a [Problem] and continues. An unreadable znode
// keeps its existing file.
//
// A mirror never writes to ZooKeeper, and never follows a symbolic link out of the directory. Ephemeral
// znodes get files too, but are marked so that 'zooctl apply' does not recreate them.
package mirror

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"syscall"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

// ErrForeign means that the directory is not empty and is not a mirror of this znode.
var ErrForeign = errors.New("the directory is not empty and is not an existing mirror of this znode")

// Options configures a Mirror.
type Options struct {
	// DeleteExtra makes the directory an exact copy. Files without a corresponding znode are deleted, even if
	// the mirror did not write them.
	DeleteExtra bool
	// MustExist makes New fail with [ops.ErrNoNode], and touch nothing, if the subtree does not exist.
	MustExist bool
	// Mode, if not 0, sets the file permissions. Directories are made accessible to anyone who may read the
	// files. If Mode is 0, new files are private to their owner and existing files keep their permissions.
	Mode fs.FileMode
	// Source, if set, is recorded in the directory to identify where the subtree comes from. It is usually a
	// connection string. See [SourceOf].
	Source string
	// Privacy is recorded in the directory.
	Privacy Privacy
	// Report, if set, is called for each Problem when it arises.
	Report func(Problem)
}

// Mirror keeps a directory in sync with a subtree.
type Mirror struct {
	watcher   *watch.Watcher
	rootZnode string // root of the mirrored subtree
	opts      Options
	dirs      *folder.Dirs    // used for the mirror's metadata files
	files     filetree.Target // used for the znodes' files
	written   *manifest
	pzxid     int64 // as recorded in the manifest

	// adoptExisting is set if the directory is a mirror but has no manifest. Existing files that match znodes are then
	// treated as the mirror's own.
	adoptExisting bool

	problems   map[string]Problem // by file
	unreported map[string]bool    // files whose problems have not been reported yet

	// missing holds the znodes that could not be copied, as last saved by recordMissing. It is initially nil.
	missing map[string]folder.Absence
}

// New creates dir if necessary and synchronizes it with the subtree at top. w must watch that subtree
// recursively and with values. With [watch.Options.HidePlaceholders], a znode whose only child is a placeholder is a
// file. The placeholder itself is never copied.
func New(w *watch.Watcher, top, dir string, opts Options) (*Mirror, error) {
	if err := opts.checkExists(w, top, dir); err != nil {
		return nil, err
	}

	if err := opts.makeDirs(dir); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}

	m := newMirror(w, top, opts)
	m.dirs = &folder.Dirs{Top: root}

	// Claim the directory before changing any file in it.
	if err = m.claim(); err == nil {
		m.files = filetree.DetectCollisions(filetree.Disk{Dirs: m.dirs}, dir)
		err = m.markUnfinished()
	}
	if err == nil {
		err = m.syncAll()
	}
	if err == nil {
		err = m.markFinished()
	}
	if err == nil {
		err = m.clearPrivateMark()
	}
	if err == nil {
		m.pzxid = m.written.pzxid()
		err = m.recordPzxid(nil)
	}
	if err != nil {
		m.Close()
		return nil, err
	}
	return m, nil
}

func newMirror(w *watch.Watcher, top string, opts Options) *Mirror {
	return &Mirror{
		watcher:    w,
		rootZnode:  top,
		opts:       opts,
		written:    &manifest{names: make(map[string]bool)},
		problems:   make(map[string]Problem),
		unreported: make(map[string]bool),
	}
}

// Close releases the mirror's file handles. It does not change the directory.
func (m *Mirror) Close() {
	m.written.close()
	m.dirs.Close()
}

// filesRemovedEntry is a special manifest entry that is added before any file is removed, and stays until
// ClearRemoved. It cannot collide with a file name.
const filesRemovedEntry = "/removed"

// HasRemoved reports whether this or an earlier Mirror has removed files from the directory since the last
// ClearRemoved. If the whole subtree was deleted, this is the only sign that the directory changed.
func (m *Mirror) HasRemoved() bool { return m.written.has(filesRemovedEntry) }

// ClearRemoved resets HasRemoved. Call it after notifying the directory's consumers of the changes.
func (m *Mirror) ClearRemoved() error { return m.written.remove(filesRemovedEntry) }

// loadMetadata loads the manifest and reports whether the directory is already a mirror of the znode. It fails
// for any other non-empty directory.
func (m *Mirror) loadMetadata() (known bool, err error) {
	if known, err = isMirrorOf(m.rootZnode, m.dirs.Top); err != nil {
		return false, err
	}
	var hasManifest bool
	m.written, hasManifest, err = openManifest(m.dirs.Top)
	m.adoptExisting = known && !hasManifest
	return known, err
}

// claim records in the directory that it mirrors m.rootZnode. It fails if the directory has unrelated
// content.
func (m *Mirror) claim() error {
	known, err := m.loadMetadata()
	if err == nil && !known {
		err = m.dirs.Top.WriteFile(folder.Owner, []byte(m.rootZnode+"\n"), 0o600)
	}
	if err == nil {
		err = m.written.setSource(m.opts.Source)
	}
	if err == nil && m.opts.Privacy == MayBePrivate {
		err = m.written.add(folder.PrivateMark)
	}
	if err != nil || m.adoptExisting {
		return err
	}
	return m.written.compact()
}

// syncAll synchronizes the whole directory with the subtree.
func (m *Mirror) syncAll() error {
	if err := m.syncDirectories([]string{m.rootZnode}); err != nil {
		return err
	}
	m.reportNewProblems()
	return nil
}

// syncDirectories synchronizes the directories of the given znodes, and everything in them. None of the directories
// may contain another.
func (m *Mirror) syncDirectories(tops []string) error {
	isInside := withinAny(tops)
	c := cleaner{Mirror: m, wanted: map[string]bool{".": true, folder.Value: true}, denied: make(map[string]bool)}
	for z := range m.watcher.All() {
		if m.isPlaceholder(z.Path) || !isInside(z.Path) {
			continue
		}

		name := m.fileName(z.Path)
		c.wanted[name] = true
		if z.Stat.NumChildren > 0 {
			c.wanted[path.Join(name, folder.Value)] = true
		}
	}
	for p := range m.watcher.Denied() {
		c.denied[m.fileName(p)] = true
	}

	for _, top := range tops {
		name := m.fileName(top)
		if err := c.clean(name, c.denied[name]); err != nil {
			return err
		}
		if err := m.update(top); err != nil {
			return err
		}
	}

	update := func(znode string) error {
		if !isInside(znode) {
			return nil
		}
		return m.update(znode)
	}
	for z := range m.watcher.All() {
		if err := update(z.Path); err != nil {
			return err
		}
	}
	for p := range m.watcher.Denied() {
		if err := update(p); err != nil {
			return err
		}
	}
	return nil
}

// withinAny returns a function that reports whether a znode is one of tops, or a descendant of one.
func withinAny(tops []string) func(znode string) bool {
	isTop := make(map[string]bool, len(tops))
	for _, top := range tops {
		isTop[top] = true
	}

	return func(znode string) bool {
		for !isTop[znode] && znode != "/" {
			znode = ops.Parent(znode)
		}
		return isTop[znode]
	}
}

// markFinished saves the list of znodes that syncAll could not copy, which also undoes markUnfinished. If the
// directory had no manifest, it writes one.
func (m *Mirror) markFinished() error {
	if err := m.recordMissing(); err != nil || !m.adoptExisting {
		return err
	}
	m.adoptExisting = false
	return m.written.compact()
}

// Apply updates the directory for events returned by the mirror's Watcher.
func (m *Mirror) Apply(events []watch.Event) error {
	// The watcher has no events for the znodes that were deleted below a directory while it could not be listed.
	denialEnded, directories := m.endedDenials()
	if len(directories) > 0 {
		if err := m.syncDirectories(directories); err != nil {
			_ = m.markUnfinished() // best effort; this can also fail on a full disk
			return err
		}
	}

	for _, e := range events {
		if e.Kind == watch.Gap {
			continue
		}

		// The parent becomes a directory before its first child is written, and a file after its last child is
		// removed.
		steps := []string{e.Path}
		if up := ops.Parent(e.Path); e.Path != m.rootZnode {
			if _, ok := m.watcher.Get(up); ok {
				steps = []string{up, e.Path}
			}
			if e.Kind == watch.Deleted {
				slices.Reverse(steps)
			}
		}

		for _, znode := range steps {
			if err := m.update(znode); err != nil {
				_ = m.markUnfinished() // best effort, as above
				return err
			}
		}
	}

	if denialEnded || slices.ContainsFunc(events, func(e watch.Event) bool { return e.Kind == watch.Deleted }) {
		if err := m.retryBlocked(); err != nil {
			return err
		}
	}

	m.reportNewProblems()
	if err := m.recordPzxid(events); err != nil {
		return err
	}
	return m.recordMissing()
}

// endedDenials reports whether a znode that was unreadable is now readable or gone, and returns the outermost such znodes
// that have a directory.
func (m *Mirror) endedDenials() (ended bool, directories []string) {
	for name, p := range m.problems {
		if !errors.Is(p.Err, ops.ErrNoAuth) || m.watcher.IsDenied(p.Znode) {
			continue
		}

		ended = true
		if info, err := m.files.Lstat(name); err == nil && info.IsDir() {
			directories = append(directories, p.Znode)
		}
	}
	return ended, zpath.Outermost(directories)
}

// retryBlocked retries the znodes that another znode's file has blocked. That file has the same name, or belongs to an
// unreadable ancestor that had no children before.
func (m *Mirror) retryBlocked() error {
	var blocked []string
	for _, p := range m.problems {
		if errors.Is(p.Err, folder.ErrSameFile) || errors.Is(p.Err, syscall.ENOTDIR) {
			blocked = append(blocked, p.Znode)
		}
	}

	slices.Sort(blocked) // parents first
	for _, znode := range blocked {
		if err := m.update(znode); err != nil {
			return err
		}
	}
	return nil
}

// update synchronizes the file or directory of one znode. A failure that affects only this znode is recorded
// as a Problem instead of being returned.
func (m *Mirror) update(znode string) error {
	if m.isPlaceholder(znode) {
		return nil
	}

	name := m.fileName(znode)
	err := m.syncZnode(znode, name)

	if bad, ok := errors.AsType[*filetree.NameCollisionError](err); ok {
		err = sameFileError(bad.MessageFor(znode))
	}
	if bad, ok := errors.AsType[*fs.PathError](err); ok && (Problem{Err: bad.Err}).isZnodeSpecific() {
		err = bad.Err // the Problem already contains the file name
	}

	if p := (Problem{Znode: znode, File: name, Err: err}); err != nil && !p.isZnodeSpecific() {
		return err
	}
	m.setProblem(Problem{Znode: znode, File: name, Err: err})
	return nil
}

// isPlaceholder reports whether znode only keeps the servers from deleting its parent, and so gets no file.
func (m *Mirror) isPlaceholder(znode string) bool {
	return znode != m.rootZnode && recipelayout.IsPlaceholder(znode)
}

// syncZnode creates, updates or removes the file or directory name so that it matches the znode's cached
// state.
func (m *Mirror) syncZnode(znode, name string) error {
	if m.watcher.IsDenied(znode) {
		return ops.ErrNoAuth
	}

	z, ok := m.watcher.Get(znode)
	switch {
	case ok && m.isLeaf(z):
		if err := m.removeDir(name); err != nil {
			return err
		}
		return m.writeLeaf(name, z.Data, z.Stat.EphemeralOwner != 0)
	case !ok && znode != m.rootZnode:
		if err := m.removeDir(name); err != nil {
			if errors.Is(err, ErrInTheWay) { // keep a directory that contains someone else's files
				return nil
			}
			return err
		}
		return m.removeFile(name)
	}

	if err := m.makeDir(name); err != nil {
		return err
	}
	value := path.Join(name, folder.Value)
	if len(z.Data) > 0 {
		return m.write(value, z.Data)
	}
	return m.removeFile(value)
}

// writeLeaf writes the file for a childless znode, and records in the manifest whether the znode is
// ephemeral. That entry is added before writing an ephemeral value, and removed only after writing a
// persistent one. An interrupted mirror thus never leaves an ephemeral value that 'zooctl apply' would
// recreate as persistent.
func (m *Mirror) writeLeaf(name string, data []byte, ephemeral bool) error {
	if ephemeral {
		// Detect a file name collision first, to avoid marking another znode's file.
		if _, err := m.lstatIfExists(name); err != nil {
			return err
		}
		if err := m.written.add(folder.EphemeralMark + name); err != nil {
			return err
		}
	}

	if err := m.write(name, data); err != nil || ephemeral {
		return err
	}
	return m.written.remove(folder.EphemeralMark + name)
}

// lstatIfExists is like Lstat, but returns nil without an error if the file does not exist.
func (m *Mirror) lstatIfExists(name string) (fs.FileInfo, error) {
	info, err := m.files.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return info, err
}

// create adds name to the manifest and calls write. If necessary, it creates the parent directory, which is
// missing when the parent znode is unreadable.
func (m *Mirror) create(name string, write func() error) error {
	if err := m.written.add(name); err != nil {
		return err
	}
	err := write()
	if above := path.Dir(name); errors.Is(err, fs.ErrNotExist) && above != "." {
		if err = m.makeDir(above); err == nil {
			err = write()
		}
	}
	return err
}

// makeDir creates a directory and its parents. It replaces a file of that name if the mirror owns the file.
func (m *Mirror) makeDir(name string) error {
	if name == "." {
		return m.setDirMode(name)
	}

	info, err := m.lstatIfExists(name)
	switch {
	case err != nil:
		return err
	case info == nil:
	case info.IsDir():
		if m.adoptExisting {
			err = m.written.add(name)
		}
		if err != nil || !m.mayOverwrite(name) {
			return err
		}
		return m.setDirMode(name)
	case !m.mayOverwrite(name):
		return ErrInTheWay
	default:
		if err := m.files.Remove(name); err != nil {
			return err
		}
	}

	if err := m.create(name, func() error { return m.files.Mkdir(name) }); err != nil {
		return err
	}
	return m.setDirMode(name)
}

// removeDir removes name if it is a directory, along with the file in it that holds the znode's own value.
// The files of the child znodes must already be gone. Unless DeleteExtra is set, removeDir fails with
// ErrInTheWay if anything else is left, or if the mirror did not create the directory.
func (m *Mirror) removeDir(name string) error {
	if info, err := m.files.Lstat(name); err != nil || !info.IsDir() {
		return ignoreNotExist(err)
	}

	if !m.opts.DeleteExtra {
		if err := m.removeFile(path.Join(name, folder.Value)); err != nil {
			return err
		}
		entries, err := m.files.ReadDir(name)
		if err != nil {
			return err
		}
		if len(entries) > 0 || !m.mayOverwrite(name) {
			return ErrInTheWay
		}
	}

	if err := m.written.add(filesRemovedEntry); err != nil {
		return err
	}
	if err := m.files.RemoveAll(name); err != nil {
		return err
	}
	return m.written.remove(name)
}

// removeFile deletes a file if it exists and the mirror may delete it.
func (m *Mirror) removeFile(name string) error {
	if !m.mayOverwrite(name) {
		return nil
	}

	_, err := m.files.Lstat(name)
	if err == nil {
		err = m.written.add(filesRemovedEntry)
	}
	if err == nil {
		err = m.files.Remove(name)
	}
	if err := ignoreNotExist(err); err != nil {
		return err
	}

	return errors.Join(m.written.remove(name), m.written.remove(folder.EphemeralMark+name))
}

// ignoreNotExist returns nil if err means that the file does not exist, and otherwise err.
func ignoreNotExist(err error) error {
	_, another := errors.AsType[*filetree.NameCollisionError](err)
	if another || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	return err
}

// write creates or replaces a file. If the content is already correct, it updates only the permissions.
func (m *Mirror) write(name string, data []byte) error {
	info, err := m.lstatIfExists(name)
	switch {
	case err != nil:
		return err
	case info == nil:
	case info.Mode().IsRegular() && info.Size() == int64(len(data)) && m.files.Holds(name, data):
		if err := m.written.add(name); err != nil || m.opts.fileMode(info) == info.Mode().Perm() {
			return err
		}
		return m.files.Chmod(name, m.opts.Mode)
	case !m.mayOverwrite(name):
		return ErrInTheWay
	}

	return m.create(name, func() error { return m.files.Replace(name, data, m.opts.fileMode(info)) })
}
