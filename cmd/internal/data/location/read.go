package location

import (
	"context"
	"os"

	"github.com/zooctl/zooctl/ops/backup"
)

// Read returns the tree that a flag value refers to, and a function that closes it. An existing local file or
// directory takes precedence over a subtree of the same name. The tree does not change while it is open. An
// export directory without a recorded path is rooted at "/". If some znodes cannot be read, the error is an
// [ops.Failures] and the tree contains the rest.
func (e *Env) Read(ctx context.Context, arg string) (backup.Tree, func(), error) {
	s := e.Parse(arg)
	if _, err := os.Lstat(e.LocalPath(arg)); err == nil && arg != "/" {
		s = e.File(arg)
	}
	if s.IsLocal() {
		s.Path = e.LocalPath(s.Path)
	}

	if err := e.CheckAtFlag(s); err != nil {
		return nil, nil, err
	}
	if s.IsLocal() { // Snapshot would suggest storing an invalid file as a value, which a flag cannot mean
		return s.Open(ctx, e.Subtree("/"))
	}
	return RejectDiverged(s.Snapshot(ctx, e.Subtree("/"), backup.Ignore{}))
}
