package journal

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"
)

// Retention limits of each quota. The oldest entries are deleted first.
const (
	maxEntries    = 100
	maxTotalBytes = 256 << 20 // combined size of the entry files
	maxAge        = 30 * 24 * time.Hour
)

// quota names a group of entries that evict only each other. Otherwise a loop of single writes would evict a
// deleted subtree.
type quota string

const (
	bulkQuota       quota = ""
	singleQuota     quota = "single"
	scriptedQuota   quota = "scripted"
	singleUndoQuota quota = "single-undo" // undoing a loop must not evict the writes that are still to be undone
	unreadableQuota quota = "unreadable"  // includes the entries that other commands are still writing
)

// quotaFor returns the quota of the entry e with the changes d.
func (j Journal) quotaFor(e Entry, d *Draft) quota {
	if e.Undoes != 0 {
		if undone, _, _ := j.readEntry(e.Undoes, false); undone.quota == bulkQuota {
			return bulkQuota
		}
		return singleUndoQuota
	}

	znodes := d.Len()
	for _, c := range d.changes {
		if c.Parent {
			znodes--
		}
	}

	switch {
	case e.Scripted:
		return scriptedQuota
	case znodes == 1:
		return singleQuota
	}
	return bulkQuota
}

// prune deletes the entries that exceed the retention limits. It always keeps the newest entry.
func (j Journal) prune(ids []int) error {
	counts, sizes := make(map[quota]int), make(map[quota]int64)
	var evicted []Entry // the entries since the last one that was kept, newest first
	for n, id := range slices.Backward(ids) {
		info, err := os.Stat(j.entryPath(id))
		if err != nil {
			continue // another command has deleted it
		}
		e, _, err := j.readEntry(id, false)
		if err != nil {
			e = Entry{ID: id, quota: unreadableQuota}
		}

		counts[e.quota]++
		sizes[e.quota] += info.Size()
		if n == len(ids)-1 || (counts[e.quota] <= maxEntries && sizes[e.quota] <= maxTotalBytes && time.Since(info.ModTime()) <= maxAge) {
			j.markEvicted(id, evicted)
			evicted = nil
			continue
		}

		if err := os.Remove(j.entryPath(id)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		evicted = append(evicted, e)
	}

	if len(evicted) > 0 {
		j.pruneMarks(evicted[0].ID)
	}
	return nil
}
