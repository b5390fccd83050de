package journal

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/sys/atomicfile"
	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// How much the journal keeps. The oldest entries are deleted first.
const (
	maxEntries = 100
	maxTotal   = 256 << 20 // bytes of all files
	maxAge     = 30 * 24 * time.Hour
)

// ErrNoEntry means that the journal has no such entry.
var ErrNoEntry = errors.New("no such entry in the undo journal")

// Journal is a folder with a file for each command that can be undone.
type Journal struct{ dir string }

// New returns the journal in dir, which is created when something is saved.
func New(dir string) Journal { return Journal{dir} }

// Entry describes a command that can be undone.
type Entry struct {
	ID       int       `json:"id"`
	Time     time.Time `json:"time"`
	Command  string    `json:"command"`  // "rm -r /app"; no values
	Ensemble string    `json:"ensemble"` // what --servers takes
	Znodes   int       `json:"znodes"`
	Undoes   int       `json:"undoes,omitempty"` // the entry that the command has undone
	Undone   bool      `json:"undone"`

	// A move between ensembles has its target in Ensemble. The contexts, if any, say how to connect to each.
	Source        string `json:"source,omitempty"`
	SourceContext string `json:"source_context,omitempty"`
	Context       string `json:"context,omitempty"`
}

// IsOn reports whether the command has changed an ensemble, given as --servers takes it.
func (e Entry) IsOn(ensemble string) bool {
	return canonicalEnsemble(e.Ensemble) == canonicalEnsemble(ensemble) || (e.Source != "" && canonicalEnsemble(e.Source) == canonicalEnsemble(ensemble))
}

// isUndo is also true for the undo of a part, which has no Undoes because its entry does not count as undone.
func (e Entry) isUndo() bool { return e.Undoes != 0 || strings.HasPrefix(e.Command, "undo ") }

// canonicalEnsemble sorts the servers of an ensemble.
func canonicalEnsemble(ensemble string) string {
	list, chroot, _ := strings.Cut(ensemble, "/")
	return strings.Join(slices.Sorted(strings.SplitSeq(list, ",")), ",") + "/" + chroot
}

// formatName begins every file. The header has the fields of an Entry, too; a line for each change follows.
const formatName = "zooctl-undo/1"

// moveFormatName is for entries with a Source. A reader of the first format would apply both sides to one ensemble.
const moveFormatName = "zooctl-undo/2"

type header struct {
	Format string `json:"format"`
	Entry
}

// Save stores what a command is about to do, and returns the entry with its ID.
func (j Journal) Save(e Entry, d *Draft) (Entry, error) {
	if err := d.Err(); err != nil {
		return e, err
	}
	if err := j.makeFolder(); err != nil {
		return e, err
	}
	ids, err := j.ids()
	if err != nil {
		return e, err
	}
	e.ID = 1
	e.Time = time.Now()
	e.Znodes = d.Len()
	if len(ids) > 0 {
		e.ID = ids[len(ids)-1] + 1
	}
	f, err := j.create(&e.ID)
	if err != nil {
		return e, err
	}
	if err := errors.Join(write(f, e, d), f.Sync(), f.Close()); err != nil {
		return e, errors.Join(err, os.Remove(f.Name()))
	}
	return e, j.prune(append(ids, e.ID))
}

// CheckRoom returns the error that Save would meet now. It adds no entry, and so pushes none out.
func (j Journal) CheckRoom(d *Draft) error {
	if err := j.makeFolder(); err != nil {
		return err
	}
	f, err := os.CreateTemp(j.dir, "trial")
	if err != nil {
		return err
	}
	_ = os.Remove(f.Name()) // at once, in case this process is killed
	err = cmp.Or(write(f, Entry{}, d), f.Close())
	_ = os.Remove(f.Name()) // Windows removes no open file
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		return &fs.PathError{Op: "write", Path: j.dir, Err: bad.Err}
	}
	return err
}

// Amend replaces the changes of an entry that Save has returned.
func (j Journal) Amend(e Entry, d *Draft) error {
	if err := d.Err(); err != nil {
		return err
	}
	e.Znodes = d.Len()
	return atomicfile.Replace(j.file(e.ID), func(f *os.File) error { return write(f, e, d) })
}

// Discard deletes the entry of a command that has changed nothing.
func (j Journal) Discard(id int) error { return os.Remove(j.file(id)) }

// create creates the file of an entry. If another command has taken the ID, it takes the next one.
func (j Journal) create(id *int) (*os.File, error) {
	for {
		f, err := os.OpenFile(j.file(*id), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
		if !errors.Is(err, fs.ErrExist) {
			return f, err
		}
		*id++
	}
}

func write(f *os.File, e Entry, d *Draft) error {
	w := bufio.NewWriter(f)
	enc := json.NewEncoder(w)
	h := header{formatName, e}
	if e.Source != "" {
		h.Format = moveFormatName
	}
	err := enc.Encode(h)
	for _, l := range d.lines() {
		err = cmp.Or(err, enc.Encode(l))
	}
	return cmp.Or(err, w.Flush())
}

// List returns the entries, the newest first.
func (j Journal) List() ([]Entry, error) {
	ids, err := j.ids()
	if err != nil {
		return nil, err
	}
	var all []Entry
	undone := make(map[int]bool)
	for _, id := range slices.Backward(ids) {
		e, _, err := j.read(id, false)
		if err != nil {
			continue // another command is writing it, or was killed then
		}
		e.Undone = undone[id]
		if e.Undoes != 0 && !e.Undone {
			undone[e.Undoes] = true
		}
		all = append(all, e)
	}
	return all, nil
}

// ids returns the IDs of all entries in order.
func (j Journal) ids() ([]int, error) {
	files, err := os.ReadDir(j.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var ids []int
	for _, f := range files {
		if id, err := strconv.Atoi(f.Name()); err == nil && id > 0 && f.Type().IsRegular() {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids, err
}

func (j Journal) file(id int) string { return filepath.Join(j.dir, strconv.Itoa(id)) }

// read returns an entry, with its changes if they are wanted.
func (j Journal) read(id int, changes bool) (Entry, []Change, error) {
	f, err := os.Open(j.file(id))
	if errors.Is(err, fs.ErrNotExist) {
		return Entry{}, nil, ErrNoEntry
	}
	if err != nil {
		return Entry{}, nil, err
	}
	defer f.Close()
	damaged := func(err error) error { return fmt.Errorf("%s is damaged: %w", f.Name(), err) }
	dec := json.NewDecoder(bufio.NewReader(f))
	var h header
	if err := dec.Decode(&h); err != nil || (h.Format != formatName && h.Format != moveFormatName) {
		return Entry{}, nil, damaged(errors.Join(err, fmt.Errorf("it does not begin with %s", formatName)))
	}
	h.ID = id
	if !changes {
		return h.Entry, nil, nil
	}
	var all []Change
	for range h.Znodes {
		var l changeRecord
		if err := dec.Decode(&l); err != nil {
			return h.Entry, nil, damaged(err)
		}
		c, err := l.change()
		if err != nil {
			return h.Entry, nil, damaged(err)
		}
		all = append(all, c)
	}
	return h.Entry, all, nil
}

// prune deletes the oldest entries when there are too many. The last of ids stays.
func (j Journal) prune(ids []int) error {
	total := int64(0)
	pruned := 0
	for n, id := range slices.Backward(ids) {
		info, err := os.Stat(j.file(id))
		if err != nil {
			continue // another command has deleted it
		}
		total += info.Size()
		newer := len(ids) - 1 - n
		if newer > 0 && (newer >= maxEntries || total > maxTotal || time.Since(info.ModTime()) > maxAge) {
			if err := os.Remove(j.file(id)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			pruned = max(pruned, id)
		}
	}
	if pruned > 0 {
		j.pruneUnsaved(pruned)
	}
	return nil
}

// makeFolder creates the folder, or checks that only this user can look into it.
func (j Journal) makeFolder() error {
	if err := os.MkdirAll(j.dir, 0o700); err != nil {
		return err
	}
	info, err := os.Lstat(j.dir)
	switch {
	case err != nil:
		return err
	case !info.IsDir():
		return fmt.Errorf("%s is not a folder", j.dir)
	case !userdir.Owns(info):
		return fmt.Errorf("%s belongs to another user", j.dir)
	case info.Mode().Perm()&0o077 != 0:
		return os.Chmod(j.dir, 0o700) //nolint:gosec // a folder
	}
	return nil
}
