package location

import (
	"context"
	"os"

	"github.com/zooctl/zooctl/ops/backup"
)

// Read returns the tree that the value of a flag names, and a function that closes it. A local file or
// folder of that name wins over a subtree. The tree stays the same while it is open, and a folder without
// a recorded path begins at "/". If some znodes cannot be read, the error is of the type ops.Failures,
// and the tree has all others.
func (e *Env) Read(ctx context.Context, arg string) (backup.Tree, func(), error) {
	s := e.Parse(arg)
	if _, err := os.Lstat(e.LocalPath(arg)); err == nil && arg != "/" {
		s = e.File(arg)
	}
	if s.Local() {
		s.Path = e.LocalPath(s.Path)
	}
	if err := e.CheckAt(s); err != nil {
		return nil, nil, err
	}
	return Trusted(s.Snapshot(ctx, e.Subtree("/"), backup.Ignore{}))
}
