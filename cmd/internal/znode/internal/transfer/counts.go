package transfer

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/data/localfile"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/internal/ops/folder"
	"github.com/zooctl/zooctl/ops/backup"
)

// countDirectoryChanges counts the znodes and files that overwriting an existing export directory with tree
// would create, change or delete.
func countDirectoryChanges(ctx context.Context, to location.Location, tree backup.Tree) (n CopyResult, err error) {
	changes, err := backup.PreviewFolder(ctx, localfile.ResolveSymlinks(to.Path), tree, true)
	if err != nil {
		return n, directoryFailure(to, tree, true, err)
	}
	for _, c := range changes {
		if c.Action == "delete" && !folder.IsRecord(c.File) {
			n.DeletedFiles++
		}
	}

	// Hash the znodes of the existing export, to compare the tree with them.
	before := make(map[string][2]uint64)
	sums := func(z backup.Node) [2]uint64 {
		if isPlainOpen(z.ACL) {
			z.ACL = nil
		}
		return [2]uint64{hashContent("data", "", z.Data), hashACL("", z.ACL)}
	}

	stored, closeTree := openExistingExport(to.Path)
	defer closeTree()
	if stored != nil {
		for z, err := range stored.Nodes(ctx) {
			if err == nil && !z.Denied && !z.Omitted { // unreadable znodes count as created
				before[z.Path] = sums(z)
			}
		}
	}

	for z, err := range tree.Nodes(ctx) {
		switch old, existed := before[z.Path]; {
		case err != nil:
			return n, err
		case z.Denied, z.Omitted, z.Ephemeral:
		case !existed:
			n.Created++
		case old != sums(z):
			n.Changed++
		default:
			n.Unchanged++
		}
	}

	return n, nil
}
