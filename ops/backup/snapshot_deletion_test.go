package backup_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/localcluster/clustertest"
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
