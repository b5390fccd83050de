package mirror

import (
	"errors"
	"io/fs"
	"os"
	"path"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/ops/watch"
)

// Change is a file operation reported by [Preview].
type Change struct {
	Action string `json:"action"` // "create", "replace" or "delete"
	File   string `json:"file"`   // relative to the directory; it ends with "/" for an empty directory
}

// Preview is a dry run of [New]. It returns the changes to the files in dir, sorted by name. Permission
// changes and the mirror's metadata files are omitted.
func Preview(w *watch.Watcher, top, dir string, opts Options) ([]Change, error) {
	if err := opts.checkExists(w, top, dir); err != nil {
		return nil, err
	}

	m, files := newMirror(w, top, opts), filetree.NewRecorder(nil)
	if root, err := os.OpenRoot(dir); err == nil {
		m.dirs = &folder.Dirs{Top: root}
		defer m.Close()
		if _, err := m.loadMetadata(); err != nil {
			return nil, err
		}
		files = filetree.NewRecorder(&filetree.Disk{Dirs: m.dirs})
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}

	m.files = filetree.DetectCollisions(files, dir)
	if err := m.syncAll(); err != nil {
		return nil, err
	}

	recorded, err := files.Changes()
	var changes []Change
	for _, c := range recorded {
		if path.Base(c.File) != filetree.TempFileName {
			changes = append(changes, Change(c))
		}
	}
	return changes, err
}
