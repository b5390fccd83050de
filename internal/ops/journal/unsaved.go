package journal

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// UnsavedError reports that the most recent command saved no undo data. Command is that command, and Before
// is the latest entry that can be undone. The error wraps [ops.ErrBadVersion].
type UnsavedError struct {
	Command string
	Before  Entry
}

func (e *UnsavedError) Error() string {
	return fmt.Sprintf("the last command, '%s', cannot be undone, because zooctl did not record its changes", e.Command)
}

// Unwrap returns [ops.ErrBadVersion].
func (e *UnsavedError) Unwrap() error { return ops.ErrBadVersion }

// markInfix is part of the name of a mark, the file that records a command without undo data. The name is
// ID.then-HASH, where ID is the newest journal entry at that time and HASH identifies the ensemble.
// Consecutive unsaved commands therefore share one file and evict no entries.
const markInfix = ".then-"

func markSuffix(ensemble string) string {
	sum := sha256.Sum256([]byte(canonicalEnsemble(ensemble)))
	return fmt.Sprintf("%s%x", markInfix, sum[:8])
}

// MarkUnsaved records that a command is changing an ensemble without saving an entry, so that [Journal.Last]
// does not skip over it. If the command only sets one value, valueOf is that znode's path. Call unmark if the
// command ends up writing nothing.
//
// MarkUnsaved does not fsync and reports no errors, because scripts must be able to write without a usable
// journal.
func (j Journal) MarkUnsaved(ensemble, command, valueOf string) (unmark func()) {
	ids, _ := j.entryIDs()
	if len(ids) == 0 || j.changesOnlyValue(ids[len(ids)-1], ensemble, valueOf) {
		return func() {}
	}

	name := j.entryPath(ids[len(ids)-1]) + markSuffix(ensemble)
	previous, missing := os.ReadFile(name)
	text := fmt.Appendf(nil, "%s\n%d %d\n", command, os.Getpid(), time.Now().UnixNano())
	_ = os.WriteFile(name, text, 0o600)

	return func() {
		switch now, _ := os.ReadFile(name); {
		case !bytes.Equal(now, text): // a later command has overwritten the mark and still needs it
		case missing != nil:
			_ = os.Remove(name)
		default:
			_ = os.WriteFile(name, previous, 0o600)
		}
	}
}

// changesOnlyValue reports whether an entry consists solely of a value change at path. A further write to
// that value needs no mark: Undo detects it and fails until the user restores the value that the entry wrote.
func (j Journal) changesOnlyValue(id int, ensemble, path string) bool {
	if path == "" {
		return false
	}

	e, _, err := j.readEntry(id, false)
	if err != nil || e.Znodes != 1 || e.Undoes != 0 || !e.IsOn(ensemble) {
		return false
	}

	_, changes, err := j.readEntry(id, true)
	if err != nil || len(changes) != 1 {
		return false
	}
	c := changes[0]
	return c.Path == path && c.Old != nil && c.New != nil && !c.OnlyACL
}

// Last returns the last command on an ensemble that is not undone. If it was not saved, the error is an
// [UnsavedError].
func (j Journal) Last(ensemble string) (Entry, error) {
	all, err := j.List()
	if err != nil {
		return Entry{}, err
	}
	i := slices.IndexFunc(all, func(e Entry) bool { return e.IsOn(ensemble) && !e.Undone && !e.isUndo() })
	if i < 0 {
		return Entry{}, ErrNoEntry
	}

	marks, err := j.unsavedMarks()
	latest := 0
	for name, after := range marks {
		if strings.HasSuffix(name, markSuffix(ensemble)) {
			latest = max(latest, after)
		}
	}
	if err != nil || latest < all[i].ID {
		return all[i], err
	}

	text, _ := os.ReadFile(j.entryPath(latest) + markSuffix(ensemble)) // may be empty if the disk was full
	command, _, _ := strings.Cut(string(text), "\n")
	return Entry{}, &UnsavedError{cmp.Or(command, "the last command"), all[i]}
}

// unsavedMarks maps the file name of each mark to the ID of the preceding entry.
func (j Journal) unsavedMarks() (map[string]int, error) {
	files, err := os.ReadDir(j.dir)
	marks := make(map[string]int)
	for _, f := range files {
		number, _, isMark := strings.Cut(f.Name(), markInfix)
		if after, err := strconv.Atoi(number); isMark && err == nil {
			marks[filepath.Join(j.dir, f.Name())] = after
		}
	}
	return marks, err
}

// markEvicted replaces evicted entries, given newest first, with marks on the older entry kept. Otherwise
// [Journal.Last] would skip over their commands.
func (j Journal) markEvicted(kept int, evicted []Entry) {
	for _, e := range slices.Backward(evicted) {
		for _, ensemble := range []string{e.Ensemble, e.Source} {
			if ensemble != "" && !e.isUndo() {
				_ = os.WriteFile(j.entryPath(kept)+markSuffix(ensemble), []byte(e.Command+"\n"), 0o600)
			}
		}
		marks, _ := j.unsavedMarks() // a mark that is not moved still works
		for name, after := range marks {
			if after == e.ID {
				_ = os.Rename(name, j.entryPath(kept)+filepath.Ext(name))
			}
		}
	}
}

// pruneMarks deletes the marks attached to the entries up to and including id.
func (j Journal) pruneMarks(id int) {
	marks, _ := j.unsavedMarks() // a leftover mark is harmless
	for name, after := range marks {
		if after <= id {
			_ = os.Remove(name)
		}
	}
}
