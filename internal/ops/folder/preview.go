package folder

import (
	"iter"
	"os"

	"github.com/zooctl/zooctl/internal/ops/filetree"
)

// Change is a file change reported by [Preview].
type Change struct {
	Action string // "create", "replace" or "delete"
	File   string // relative to the export directory; ends in "/" for an empty directory
}

// Preview is a dry run of [Write], or of [Refresh] if refresh is true. It returns the changes to dir, sorted
// by file name. It omits mode changes and files whose content stays the same.
func Preview(dir, znode string, znodes iter.Seq2[Znode, error], refresh bool) ([]Change, error) {
	exists, err := checkWritable(dir, znode, refresh)
	if err != nil {
		return nil, err
	}

	files := filetree.NewRecorder(nil)
	if exists {
		top, err := os.OpenRoot(dir)
		if err != nil {
			return nil, err
		}
		dirs := &Dirs{Top: top}
		defer dirs.Close()
		files = filetree.NewRecorder(&filetree.Disk{Dirs: dirs})
	}

	if _, err := replaceContent(filetree.DetectCollisions(files, dir), znode, znodes); err != nil {
		return nil, err
	}

	recorded, err := files.Changes()
	changes := make([]Change, len(recorded))
	for i, c := range recorded {
		changes[i] = Change(c)
	}
	return changes, err
}
