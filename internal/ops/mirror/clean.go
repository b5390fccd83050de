package mirror

import (
	"errors"
	"path"

	"github.com/zooctl/zooctl/internal/ops/filetree"
	"github.com/zooctl/zooctl/internal/ops/folder"
)

// cleaner deletes the files of znodes that no longer exist.
type cleaner struct {
	*Mirror

	wanted map[string]bool // files and directories that correspond to znodes
	denied map[string]bool // files and directories of unreadable znodes
}

// clean recursively removes stale entries from a directory. belowDenied is true at or below an unreadable
// znode. The znodes there cannot be listed and may still exist, so their files are kept.
func (c *cleaner) clean(name string, belowDenied bool) error {
	entries, err := c.files.ReadDir(name)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if err := c.cleanEntry(path.Join(name, e.Name()), e.IsDir(), belowDenied); err != nil {
			return err
		}
	}
	return nil
}

func (c *cleaner) cleanEntry(name string, isDir, belowDenied bool) error {
	belowDenied = belowDenied || c.denied[name]
	wanted := c.wanted[name] || (belowDenied && (c.adoptExisting || c.written.has(name)))
	switch {
	case folder.IsRecord(name), isLostAndFound(name, isDir) && !c.wanted[name] && !c.written.has(name):
		return nil
	case path.Base(name) == filetree.TempFileName: // left by a mirror that was killed
		return c.files.Remove(name)
	case !wanted && !c.mayDeleteExtra(name):
		c.setProblem(Problem{File: name, Err: ErrExtra})
		return nil
	case belowDenied && wanted:
		if err := c.written.add(name); err != nil {
			return err
		}
	case !isDir && !wanted:
		return c.removeFile(name)
	}

	if !isDir {
		return nil
	}
	if err := c.clean(name, belowDenied); err != nil || wanted {
		return err
	}

	// A directory that contains someone else's files is kept. Those files have already been reported.
	if err := c.removeDir(name); !errors.Is(err, ErrInTheWay) {
		return err
	}
	return nil
}
