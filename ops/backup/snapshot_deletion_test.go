package backup_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestStableExportNeverMisdatesTheDeletionOfAnUnreadableZnode accepts a correct file too, because some servers send
// events for unreadable znodes.
func TestStableExportNeverMisdatesTheDeletionOfAnUnreadableZnode(t *testing.T) {
	servers := clustertest.Start(t, 1)
	for name, prepare := range map[string]func(*busyTree){
		// The file would lack /a, but not have the earlier write to /b.
		"just before a reread": func(b *busyTree) {
			b.afterScan = func() { b.set("/a", []byte("new")) }
			b.beforeReread = func() {
				b.set("/b", []byte("new"))
				b.setACL("/a", unreadable)
				b.remove("/a")
			}
		},

		// Only the sequence counter of /b shows this change.
		"of a child that was never readable": func(b *busyTree) {
			b.afterScan = func() {
				b.create("/b/hidden", unreadable)
				b.remove("/b/hidden")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBusyTree(t, servers)
			prepare(b)

			file, want, summary, err := b.export()
			require.NoError(t, err, "Export")
			if summary.Stable {
				assert.Equal(t, nodes(t, want), nodes(t, file), "znodes of the stable file")
			}
		})
	}
}

// TestStableExportNeverMisdatesTheSecondDeletionOfAZnode deletes a re-created znode after its parent was reread, and
// before its own reread. The first delete event then seems to explain why the znode is missing.
func TestStableExportNeverMisdatesTheSecondDeletionOfAZnode(t *testing.T) {
	servers := clustertest.Start(t, 1)

	// Reads are pipelined, so the deletion sometimes overtakes the reread of the parent, which then reveals it.
	for i := range 5 {
		t.Run(fmt.Sprint(i), func(t *testing.T) { testSecondDeletion(t, servers) })
	}
}

func testSecondDeletion(t *testing.T, servers string) {
	b := newBusyTree(t, servers)
	b.opts.NoACL = true // so that each znode is reread with one request

	// A round reads in random order and in batches, so there are many pairs of a parent and a child.
	var children []string
	for i := range 100 {
		child := fmt.Sprintf("/parent%d/child", i)
		b.create(ops.Parent(child), nil)
		b.create(child, nil)
		children = append(children, child)
	}

	var reread []string
	deleteChildOfRereadParent := func(batch []string) bool {
		for _, child := range children {
			if slices.Contains(batch, b.root+child) && slices.Contains(reread, b.root+ops.Parent(child)) {
				b.set("/b", []byte("new"))
				b.remove(child)
				return true
			}
		}
		reread = append(reread, batch...)
		return false
	}

	var scanned, deleted bool
	file, summary, err := b.run(t, b.root, b.conn.Seen(), func(r heldRequest) {
		switch {
		case r == heldRequest{wire.OpExists, b.root}:
			b.set("/z", []byte("old")) // a new version, so that only the watch can make the file stable
		case r.path == b.root+"/z/z/z" && !scanned:
			scanned = true
			for _, child := range children {
				b.remove(child)
				b.create(child, nil)
			}
		case scanned && !deleted:
			deleted = deleteChildOfRereadParent(strings.Fields(r.path))
		}
	})
	require.NoError(t, err, "Export")
	require.True(t, deleted, "whether a child was reread after its parent")
	require.True(t, summary.Stable, "Summary.Stable")

	want := export(t, b.conn, b.root, backup.ExportOptions{NoACL: true})
	assert.Equal(t, nodes(t, want), nodes(t, file), "znodes of the stable file")
}
