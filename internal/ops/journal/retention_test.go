package journal_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/ops/journal"
	"github.com/zooctl/zooctl/internal/testutil/must"
)

func TestLoopsEvictOnlyTheirOwnKindOfEntry(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	j := journal.New(dir)
	save := func(times int, e journal.Entry, paths ...string) {
		d := &journal.Draft{}
		for _, path := range paths {
			d.Add(journal.Change{Path: path, Old: &journal.State{}})
		}
		for range times {
			must.Get(j.Save(e, d))(t)
		}
	}

	save(1, journal.Entry{Command: "tree", Ensemble: "a"}, "/t", "/t/child")
	save(102, journal.Entry{Command: "typed", Ensemble: "b"}, "/x")
	assert.Equal(t, "tree", must.Get(j.Last("a"))(t).Command, "last command after evictions on another ensemble")

	save(1, journal.Entry{Command: "evicted", Ensemble: "a", Scripted: true}, "/x")
	save(102, journal.Entry{Command: "scripted", Ensemble: "b", Scripted: true}, "/x")
	save(1, journal.Entry{Command: "undo", Ensemble: "b", Undoes: 200}, "/x")

	counts := make(map[string]int)
	for _, e := range must.Get(j.List())(t) {
		counts[e.Command]++
	}
	assert.Equal(t, map[string]int{"tree": 1, "typed": 100, "scripted": 100, "undo": 1}, counts, "entries by command")

	_, err := j.Last("a")
	assert.ErrorContains(t, err, "'evicted', cannot be undone", "Last must not skip an evicted command")
	assert.Len(t, must.Get(filepath.Glob(filepath.Join(dir, "*.then-*")))(t), 3, "marks of the evicted entries")
}

func TestEntriesAreEvictedAfter30DaysOr256MiB(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		days      int
		mebibytes int64
		want      int
	}{{29, 255, 2}, {31, 1, 1}, {0, 256, 1}} {
		dir := t.TempDir()
		j, d := journal.New(dir), &journal.Draft{}
		d.Add(journal.Change{Path: "/a", Old: &journal.State{}})
		must.Get(j.Save(journal.Entry{}, d))(t)

		file, savedAt := filepath.Join(dir, "1"), time.Now().AddDate(0, 0, -test.days)
		require.NoError(t, os.Truncate(file, test.mebibytes<<20))
		require.NoError(t, os.Chtimes(file, savedAt, savedAt))

		must.Get(j.Save(journal.Entry{}, d))(t)
		assert.Len(t, must.Get(j.List())(t), test.want, "entries if the first has %d MiB and is %d days old", test.mebibytes, test.days)
	}
}
