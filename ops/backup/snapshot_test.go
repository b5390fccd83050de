package backup_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/wire"
)

var (
	unreadable = []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ wire.PermRead}}
	noCreate   = []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermAll &^ wire.PermCreate}}
)

// busyTree is a small subtree that a test changes at chosen points of an export.
type busyTree struct {
	*steppedExport

	t    *testing.T
	conn *ops.Conn
	root string

	// Each hook runs once, and may be nil.
	afterScan    func() // before the last read of the first scan
	beforeReread func() // after the export has chosen its zxid, before it rereads /a
	beforeVerify func() // before the second scan
}

func newBusyTree(t *testing.T, servers string) *busyTree {
	b := &busyTree{
		steppedExport: newSteppedExport(t, clustertest.First(servers)),
		t:             t,
		conn:          dial(t, servers),
		root:          "/" + strings.ReplaceAll(t.Name(), "/", "-"),
	}
	for _, path := range []string{"", "/a", "/b", "/c", "/c/d", "/e", "/z", "/z/z", "/z/z/z"} {
		b.create(path, nil)
	}
	return b
}

func (b *busyTree) create(path string, acl []wire.ACL) {
	create(b.t, b.conn, b.root+path, "old", acl...)
}
func (b *busyTree) remove(path string) {
	require.NoError(b.t, b.conn.Delete(b.t.Context(), b.root+path, ops.Any))
}

func (b *busyTree) set(path string, data []byte) {
	must.Get(b.conn.Set(b.t.Context(), b.root+path, data, ops.Any))(b.t)
}

func (b *busyTree) setACL(path string, acl []wire.ACL) {
	must.Get(b.conn.SetACL(b.t.Context(), b.root+path, acl, ops.Any))(b.t)
}

// changeEverything makes each kind of change that sends an event.
func (b *busyTree) changeEverything() {
	b.set("", []byte{0xff, 0})
	b.set("/a", nil)
	b.create("/a/b", nil)
	b.create("/a-b", noCreate)
	b.create("/b/s0000000000", nil)
	b.remove("/c/d")
	b.remove("/c")
	b.create("/c", noCreate)
	must.Get(b.conn.Create(b.t.Context(), b.root+"/e/l", nil, ops.CreateOptions{Ephemeral: true, Sequential: true}))(b.t)
}

// export runs the export with the hooks. It returns the file, and a plain export from just before the second scan.
// /z changes before every later scan, so only the watch can make the file stable.
func (b *busyTree) export() (file, want []byte, summary backup.Summary, err error) {
	plain := b.opts
	root := b.root
	reader := b.conn
	if b.chroot != "" {
		root = "/"
		reader = must.Get(ops.Dial(b.t.Context(), ops.Config{Servers: []string{b.proxy.Addr}, Chroot: b.chroot}))(b.t)
		defer reader.Close()
	}

	runOnce := func(hook *func()) {
		if f := *hook; f != nil {
			*hook = nil
			f()
		}
	}

	scanned := false
	file, summary, err = b.run(b.t, root, b.conn.Seen(), func(r heldRequest) {
		switch {
		case r == heldRequest{wire.OpGetACL, b.root + "/z/z/z"}:
			scanned = true
			runOnce(&b.afterScan)
		case r == heldRequest{wire.OpGetData, b.root + "/a"} && scanned:
			runOnce(&b.beforeReread)
		case r == heldRequest{wire.OpExists, b.root}:
			if want == nil {
				var out bytes.Buffer
				backup.Export(b.t.Context(), reader, root, &out, plain) // may report unreadable znodes
				want = out.Bytes()
			}
			runOnce(&b.beforeVerify)
			b.set("/z", []byte("later"))
		}
	})

	allHooksRan := b.afterScan == nil && b.beforeReread == nil && b.beforeVerify == nil
	require.True(b.t, allHooksRan, "whether every hook has run; Export returned %v", err)
	return file, want, summary, err
}

func TestStableExportFollowsChanges(t *testing.T) {
	servers := clustertest.Start(t, 1)
	for name, prepare := range map[string]func(*busyTree){
		"during the first scan":  func(b *busyTree) { b.afterScan = b.changeEverything },
		"during the second scan": func(b *busyTree) { b.beforeVerify = b.changeEverything },
		"while rereading": func(b *busyTree) {
			b.afterScan = func() { b.set("/a", []byte("new")) }
			b.beforeReread = b.changeEverything
		},
		"under a chroot": func(b *busyTree) {
			b.chroot = b.root
			b.afterScan = b.changeEverything
		},
		"with ephemerals": func(b *busyTree) {
			b.opts.Ephemerals = true
			b.afterScan = b.changeEverything
		},
		"in omitted subtrees": func(b *busyTree) {
			b.opts.Omit = []string{b.root + "/a", b.root + "/b/*", b.root + "/c", b.root + "/secret"}
			b.create("/secret", unreadable)
			b.afterScan = b.changeEverything
		},
		"to a znode whose ACL changed earlier": func(b *busyTree) {
			b.setACL("/a", noCreate)
			b.afterScan = func() { b.set("/a", []byte("new")) }
		},
		"to many znodes": func(b *busyTree) {
			b.afterScan = func() {
				txn := []ops.Op{ops.DeleteOp(b.root+"/c/d", ops.Any)}
				for i := range 300 {
					txn = append(txn, ops.CreateOp(fmt.Sprintf("%s/b/%d", b.root, i), []byte("new"), ops.CreateOptions{}))
				}
				must.Get(b.conn.Multi(b.t.Context(), txn))(b.t)
			}
		},
		"in a subtree with a large value": func(b *busyTree) {
			b.set("/e", make([]byte, 500_000))
			b.afterScan = func() { b.set("/a", []byte("new")) }
			b.beforeReread = b.changeEverything
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBusyTree(t, servers)
			prepare(b)

			file, want, summary, err := b.export()
			require.NoError(t, err, "Export")
			assert.True(t, summary.Stable, "Summary.Stable")
			assert.Equal(t, strings.Replace(string(want), `"stable":false`, `"stable":true`, 1), string(file), "exported file")
		})
	}
}

func TestStableExportFailsIfTheWatchMayHaveMissedAChange(t *testing.T) {
	servers := clustertest.Start(t, 1)
	for name, prepare := range map[string]func(*busyTree){
		"ACL change": func(b *busyTree) { b.afterScan = func() { b.setACL("/a", noCreate) } },

		// The file would have the new ACL of /a, but not the earlier write to /b.
		"ACL change just before a reread": func(b *busyTree) {
			b.afterScan = func() { b.set("/a", []byte("new")) }
			b.beforeReread = func() {
				b.set("/b", []byte("new"))
				b.setACL("/a", noCreate)
			}
		},

		"connection lost while rereading": func(b *busyTree) {
			b.afterScan = func() { b.set("/a", []byte("new")) }
			b.beforeReread = b.proxy.Sever
		},
		"lost connection": func(b *busyTree) {
			b.afterScan = func() {
				b.proxy.Sever()
				b.changeEverything()
			}
		},
		"server without addWatch": func(b *busyTree) { b.proxy.Refuse(wire.OpAddWatch, wire.CodeUnimplemented) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBusyTree(t, servers)
			prepare(b)

			_, _, summary, err := b.export()
			require.NoError(t, err, "Export")
			assert.False(t, summary.Stable, "Summary.Stable")
		})
	}
}

// TestStableExportNeverMissesAWriteToAnUnreadableZnode accepts a correct file too, because some servers send events
// for unreadable znodes.
func TestStableExportNeverMissesAWriteToAnUnreadableZnode(t *testing.T) {
	servers := clustertest.Start(t, 1)
	for name, write := range map[string]func(*busyTree){
		"set": func(b *busyTree) {
			b.setACL("/a", unreadable)
			b.set("/a", []byte("new"))
			b.setACL("/a", wire.WorldACL())
		},
		"delete": func(b *busyTree) {
			b.setACL("/c/d", unreadable)
			b.remove("/c/d")
		},
		"create": func(b *busyTree) {
			b.create("/c/new", unreadable)
			b.setACL("/c/new", wire.WorldACL())
		},
		"create in an omitted subtree": func(b *busyTree) { b.create("/c/omitted0000000001", unreadable) },
	} {
		t.Run(name, func(t *testing.T) {
			b := newBusyTree(t, servers)
			b.opts.Omit = []string{b.root + "/c/omitted*"}
			b.afterScan = func() { write(b) }
			b.beforeVerify = func() { b.create("/c/later", nil) } // so that the Pzxid of /c reveals nothing

			file, want, summary, err := b.export()
			require.NoError(t, err, "Export")
			if summary.Stable {
				assert.Equal(t, nodes(t, want), nodes(t, file), "znodes of the stable file")
			}
		})
	}
}

func TestStableExportLimitsTheMemoryForRereadZnodes(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	b := newBusyTree(t, clustertest.Start(t, 1))
	b.afterScan = func() {
		for i := range 70 {
			create(t, b.conn, fmt.Sprintf("%s/b/%d", b.root, i), strings.Repeat("x", 1_000_000))
		}
	}

	_, _, summary, err := b.export()
	require.NoError(t, err, "Export")
	assert.False(t, summary.Stable, "Summary.Stable after 70 MB of new values")
}

func TestStableExportFailsIfTooManyZnodesHaveEvents(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)

	// The proxy writes each event separately. Where that is slow, the replies to pings would arrive too late.
	server := clustertest.Start(t, 1)
	b := newBusyTree(t, server)
	b.upstream = server

	b.afterScan = func() {
		for batch := range 70 {
			var txn []ops.Op
			for i := range 2000 {
				path := fmt.Sprintf("%s/b/%d-%d", b.root, batch, i)
				txn = append(txn, ops.CreateOp(path, nil, ops.CreateOptions{}), ops.DeleteOp(path, ops.Any))
			}
			must.Get(b.conn.Multi(t.Context(), txn))(t)
		}
	}
	b.beforeVerify = func() { b.create("/b/later", nil) } // so that the Pzxid of /b reveals nothing

	_, _, summary, err := b.export()
	require.NoError(t, err, "Export")
	assert.False(t, summary.Stable, "Summary.Stable after events for 140,000 znodes")
}

// fullDisk is a spool that accepts no data.
type fullDisk struct{ io.ReadSeeker }

func (fullDisk) Write([]byte) (int, error) { return 0, io.ErrShortWrite }

func TestStableExportOfAQuietTreeSucceedsIfTheSpoolFails(t *testing.T) {
	c := dial(t, clustertest.Start(t, 1))
	create(t, c, "/quiet", "value")

	want := export(t, c, "/quiet", backup.ExportOptions{Stable: true})
	got := export(t, c, "/quiet", backup.ExportOptions{Stable: true, Spool: fullDisk{}})
	assert.Equal(t, string(want), string(got), "export with a full spool")
}
