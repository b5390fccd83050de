package backup_test

import (
	"testing"

	"github.com/zooctl/zooctl/localcluster/clustertest"
)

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
				b.set("/e", []byte("new"))
			}
		},

		// The second child overwrites the Pzxid of /b, so only its Cversion shows the first.
		"of a child that was followed by another": func(b *busyTree) {
			b.afterScan = func() {
				b.create("/b/hidden", unreadable)
				b.remove("/b/hidden")
				b.set("/e", []byte("new"))
			}
			b.beforeVerify = func() { b.create("/b/later", nil) }
		},

		// The round reads /c, and a later event seems to explain why /c/d is gone.
		"whose name is used again": func(b *busyTree) {
			b.afterScan = func() {
				b.setACL("/c/d", unreadable)
				b.remove("/c/d")
				b.set("/c", []byte("new"))
			}
			b.beforeVerify = func() {
				b.create("/c/d", nil)
				b.remove("/c/d")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBusyTree(t, servers)
			prepare(b)

			b.requireStable()
		})
	}
}

// The first delete event must not explain why the znode is missing after its second deletion.
func TestStableExportNeverMisdatesTheSecondDeletionOfAZnode(t *testing.T) {
	b := newBusyTree(t, clustertest.Start(t, 1))
	b.afterScan = func() {
		b.remove("/a")
		b.create("/a", nil)
	}
	b.beforeReread = func() {
		b.set("/b", []byte("new"))
		b.remove("/a")
	}

	b.requireStable()
}
