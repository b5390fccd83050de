package datadir

import (
	"fmt"
	"hash/adler32"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
)

// writeLog creates a data directory with one log and no snapshot. The step "a+/x" means that session a creates /x,
// and "a-/x" that it deletes /x. The step "pause" advances the clock by an hour.
func writeLog(t *testing.T, steps string) *Dir {
	log, zxid, millis := append([]byte(logMagic), make([]byte, 8)...), int64(0), int64(1_700_000_000_000)
	created := make(map[string]int32)
	for step := range strings.FieldsSeq(steps) {
		if step == "pause" {
			millis += 3_600_000
			continue
		}

		zxid++
		b := wire.AppendInt64(wire.AppendInt64(wire.AppendInt32(wire.AppendInt64(nil, int64(step[0])), 0), zxid), millis+zxid)
		if step[1] == '-' {
			b = wire.AppendString(wire.AppendInt32(b, int32(wire.OpDelete)), step[2:])
		} else {
			parent := string(parentOf([]byte(step[2:])))
			created[parent]++
			delete(created, step[2:])
			b = wire.AppendString(wire.AppendString(wire.AppendInt32(b, int32(wire.OpCreate)), step[2:]), "v")
			b = wire.AppendInt32(append(wire.AppendACLs(b, wire.WorldACL()), 0), created[parent])
		}

		log = append(wire.AppendString(wire.AppendInt64(log, int64(adler32.Checksum(b))), string(b)), endMark)
	}

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "log.1"), log, 0o600))
	return open(t, dir)
}

const smallTree = "a+/app a+/app/x a+/app/x/1 a+/app/y a+/app/y/1 "

func TestLoadCanReturnTheTreeAsItWasBeforeARecursiveDelete(t *testing.T) {
	const depthFirst, breadthFirst = "b-/app/x/1 b-/app/x b-/app/y/1 b-/app/y b-/app ", "b-/app/x/1 b-/app/y/1 b-/app/x b-/app/y b-/app "

	for name, c := range map[string]struct {
		steps, root string
		znodes      int
		note        string
	}{
		"depth first":            {depthFirst, "/app", 5, "deleted 5 znodes of /app"},
		"breadth first":          {breadthFirst, "/app", 5, ""},
		"a part of it":           {breadthFirst, "/app/y", 2, ""},
		"created again":          {depthFirst + "c+/app c+/app/lock c-/app/lock", "/app", 5, ""},
		"deleted again":          {depthFirst + "c+/app c-/app", "/app", 1, "deleted 5 znodes of /app at 0x6 ("},
		"a consumer afterwards":  {depthFirst + "c+/app " + strings.Repeat("c+/app/q d-/app/q ", 9), "/app", 5, "deleted 9 znodes"},
		"interrupted later":      {depthFirst + "c+/app c+/app/1 c+/app/2 d-/app/1 d-/app/2", "/app", 5, "--at 0xd reads"},
		"others write meanwhile": {"b-/app/x/1 c+/other b-/app/x c+/app/z b-/app/y/1 b-/app/y b-/app/z b-/app", "/app", 5, ""},
		"an old delete":          {"b-/app/x/1 pause b-/app/x b-/app/y/1 b-/app/y b-/app", "/app", 4, ""},
		"a write in between":     {"b-/app/x/1 b+/app/z b-/app/z b-/app/x b-/app/y/1 b-/app/y b-/app", "/app", 5, "1 more znodes"},
		"interrupted":            {"b-/app/x/1 b-/app/x c-/app/y/1", "/app", 5, "deleted 2 znodes"},
		"a second attempt":       {"b-/app/x/1 b-/app/x c-/app/y/1 c-/app/y c-/app", "/app", 3, "2 more znodes of /app were deleted shortly before; --at 0x5 "},
	} {
		tree, err := writeLog(t, smallTree+c.steps).Load(t.Context(), c.root, Point{BeforeDelete: true})
		require.NoError(t, err)
		n := strings.Count(exported(t, tree), "path: ")
		assert.Equal(t, c.znodes, n, "tree before the deletion, %s: number of znodes", name)
		assert.Contains(t, strings.Join(tree.Notes, "\n"), c.note, "tree before the deletion, %s: notes", name)
	}

	_, err := writeLog(t, smallTree+depthFirst).Load(t.Context(), "/app", Point{})
	var absent *NotFoundError
	require.ErrorAs(t, err, &absent, "Load /app")
	assert.Equal(t, int64(5), absent.Deletion.Before().Zxid, "Load /app: Zxid")

	assertLoadFails(t, writeLog(t, smallTree), Point{BeforeDelete: true}, "no client has deleted")
}

func TestRecursiveDeleteIsListedAsOneChange(t *testing.T) {
	d := writeLog(t, smallTree+"a+/q a+/q/1 b-/app/x/1 c-/q/1 b-/app/y/1 b-/app/x b-/app/y b-/app b+/app b-/app")
	var finder recursiveDeletes
	for c, err := range d.Changes(t.Context(), Filter{}) {
		require.NoError(t, err)
		finder.Add(c)
	}

	var got []string
	for c, err := range foldDeletions(d.Changes(t.Context(), Filter{Since: Point{Zxid: 8}}), finder.All()) {
		require.NoError(t, err)
		line := fmt.Sprintf("%d %v %s", c.Zxid, c.Op, c.Path)
		if c.Subtree != nil {
			line += fmt.Sprint(" ", c.Subtree.Znodes)
		}
		got = append(got, line)
	}

	assert.Equal(t, []string{"8 delete /app 5", "9 delete /q/1", "14 create /app", "15 delete /app"}, got, "changes from foldDeletions")
}

// The test lists transactions from a zxid in the middle of a recursive delete. FullDeletion must count all the deleted
// znodes, including those deleted before that zxid.
func TestDeletedZnodeCountIsCompleteIfListingStartsMidDeletion(t *testing.T) {
	d := writeLog(t, smallTree+"b-/app/x/1 b-/app/x b-/app/y/1 b-/app/y b-/app")
	l := d.List(t.Context(), Filter{Path: "/app", Since: Point{Zxid: 8}}, false)
	for _, err := range l.Changes() {
		require.NoError(t, err)
	}
	whole, err := l.FullDeletion(t.Context(), l.Deletions()[0])
	assert.NoError(t, err, "FullDeletion")
	assert.Equal(t, 5, whole.Znodes, "FullDeletion: Znodes")
	assert.Equal(t, int64(5), whole.Before().Zxid, "FullDeletion: Zxid")
}

func TestErrorShowsSearchedZxidRangeIfDeletionIsNotInTransactionLogs(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS(filepath.Join(samplesDir, "3.9", "data"))))
	require.NoError(t, os.Remove(filepath.Join(dir, versionDir, "log.100000001")))
	_, err := open(t, dir).Load(t.Context(), "/never", Point{BeforeDelete: true})
	assert.ErrorContains(t, err, "the logs cover 0x10000000d", "Load /never")
	assert.ErrorContains(t, err, "chroot", "Load /never")
	assert.ErrorContains(t, err, "older logs", "Load /never")
}
