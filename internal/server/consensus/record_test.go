package consensus

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

func entryRecord(index, term uint64, data string) []byte {
	return appendEntry(nil, &pb.Entry{Index: &index, Term: &term, Data: []byte(data)})
}

func hardStateRecord(term, vote, commit uint64) []byte {
	return appendHardState(nil, &pb.HardState{Term: &term, Vote: &vote, Commit: &commit})
}

func snapshotRecord(index, term uint64, replaces bool) []byte {
	return appendMark(nil, snapshotMark{index: index, term: term, replacesLog: replaces, conf: &pb.ConfState{Voters: []uint64{1, 2, 3}}, members: &membership{version: index}})
}

func TestReplayRebuildsRaftState(t *testing.T) {
	t.Parallel()
	first := snapshotRecord(1, 1, false)
	for name, c := range map[string]struct {
		records [][]byte
		want    string // term, vote, commit index, snapshot indexes and entries
		err     string
	}{
		"a new log":                         {[][]byte{hardStateRecord(1, 0, 1), first}, "1 0 1 [1] []", ""},
		"entries":                           {[][]byte{hardStateRecord(2, 3, 1), first, entryRecord(2, 2, "a"), entryRecord(3, 2, "b")}, "2 3 1 [1] [2:2a 3:2b]", ""},
		"several items in one record":       {[][]byte{append(append(first, entryRecord(2, 2, "a")...), hardStateRecord(2, 3, 2)...)}, "2 3 2 [1] [2:2a]", ""},
		"new leader overwrites the tail":    {[][]byte{first, entryRecord(2, 2, "a"), entryRecord(3, 2, "b"), entryRecord(4, 2, "c"), entryRecord(3, 5, "x"), hardStateRecord(5, 0, 1)}, "5 0 1 [1] [2:2a 3:5x]", ""},
		"new leader overwrites all entries": {[][]byte{first, entryRecord(2, 2, "a"), entryRecord(3, 2, "b"), entryRecord(2, 5, "x"), hardStateRecord(5, 0, 1)}, "5 0 1 [1] [2:5x]", ""},
		"two snapshots":                     {[][]byte{first, entryRecord(2, 2, ""), entryRecord(3, 2, ""), snapshotRecord(2, 2, false), snapshotRecord(3, 2, false), entryRecord(4, 2, ""), hardStateRecord(2, 0, 1)}, "2 0 1 [1 2 3] [3:2 4:2]", ""},
		"repeated snapshot records":         {[][]byte{first, entryRecord(2, 2, ""), snapshotRecord(2, 2, false), first, snapshotRecord(2, 2, false), hardStateRecord(2, 0, 1)}, "2 0 1 [1 2] [2:2]", ""},
		"snapshot from the leader":          {[][]byte{first, entryRecord(2, 2, ""), entryRecord(3, 2, ""), snapshotRecord(90, 7, true), entryRecord(91, 7, "n"), hardStateRecord(7, 0, 90)}, "7 0 90 [1 90] [91:7n]", ""},
		"a gap":                             {[][]byte{first, entryRecord(2, 2, ""), entryRecord(4, 2, "")}, "", "entry 4 follows entry 2"},
		"an unknown kind":                   {[][]byte{{9}}, "", "unknown kind 9"},
		"truncated entry":                   {[][]byte{entryRecord(2, 2, "abcdef")[:25]}, "", "a log item is truncated"},
		"truncated snapshot record":         {[][]byte{first[:20]}, "", "mark"},
		"length too large":                  {[][]byte{append(entryRecord(2, 2, "")[:18], 0xff, 0xff, 0xff, 0xff)}, "", "a log item is truncated"},
	} {
		t.Run(name, func(t *testing.T) {
			var p replayedLog
			var err error
			for _, r := range c.records {
				if err == nil {
					err = p.replayRecord(r)
				}
			}
			if c.err != "" {
				assert.ErrorContains(t, err, c.err, "replayRecord")
				return
			}
			require.NoError(t, err, "replayRecord")

			marks, entries := []uint64{}, []string{}
			for _, m := range p.marks {
				marks = append(marks, m.index)
			}
			for _, e := range p.entries {
				entries = append(entries, fmt.Sprintf("%d:%d%s", e.GetIndex(), e.GetTerm(), e.Data))
			}
			have := fmt.Sprint(p.hardState.GetTerm(), p.hardState.GetVote(), p.hardState.GetCommit(), marks, entries)
			assert.Equal(t, c.want, have, "replayed state")
		})
	}
}

func TestLoadingRaftStorageFailsIfLogIsIncomplete(t *testing.T) {
	t.Parallel()
	conf := &pb.ConfState{Voters: []uint64{1}}
	at := func(index uint64) snapshotMark { return snapshotMark{index: index, term: 2, conf: conf} }
	for name, c := range map[string]struct {
		records         [][]byte
		from            snapshotMark
		last, committed uint64 // indexes of the last entry and the last committed entry
		err             string
	}{
		"after a snapshot":              {[][]byte{entryRecord(2, 2, ""), entryRecord(3, 2, ""), entryRecord(4, 2, ""), hardStateRecord(2, 1, 4)}, at(3), 4, 4, ""},
		"no entries after the snapshot": {[][]byte{hardStateRecord(2, 1, 1)}, at(3), 3, 3, ""},
		"the snapshot is committed":     {[][]byte{entryRecord(2, 2, ""), entryRecord(3, 2, ""), entryRecord(4, 2, ""), hardStateRecord(2, 1, 1)}, at(3), 4, 3, ""},
		"entries are missing":           {[][]byte{entryRecord(5, 2, ""), hardStateRecord(2, 1, 1)}, at(3), 0, 0, "entry 5 after the snapshot at 3"},
		"the end is missing":            {[][]byte{entryRecord(4, 2, ""), hardStateRecord(2, 1, 9)}, at(3), 0, 0, "ends at entry 4, but entry 9 was committed"},
		"no term":                       {[][]byte{entryRecord(4, 2, "")}, at(3), 0, 0, "the log has no term"},
	} {
		t.Run(name, func(t *testing.T) {
			var p replayedLog
			for _, r := range c.records {
				require.NoError(t, p.replayRecord(r))
			}

			st, err := p.toStorage(c.from)
			if c.err != "" {
				assert.ErrorContains(t, err, c.err, "toStorage")
				return
			}
			require.NoError(t, err, "toStorage")

			assert.Equal(t, c.last, must.Get(st.LastIndex())(t), "last index")
			hard, _, err := st.InitialState()
			require.NoError(t, err)
			assert.Equal(t, c.committed, hard.GetCommit(), "commit index")
		})
	}
}

// A node can learn of a term first and vote in it later. If a restart lost that vote, the node could vote twice,
// and the term could have two leaders.
func TestVoteIsPersistedWhenTermIsUnchanged(t *testing.T) {
	t.Parallel()
	cfg := &Config{ID: 1, Peers: []Peer{{ID: 1}, {ID: 2}, {ID: 3}}, Dir: t.TempDir()}
	d, st, err := openDisk(cfg)
	require.NoError(t, err)
	for _, vote := range []uint64{0, 3} {
		require.NoError(t, d.append([]*pb.Message{{Term: new(uint64(2)), Vote: &vote, Commit: new(uint64(1))}}, nil, st))
	}
	require.NoError(t, d.close())

	d, _, err = openDisk(cfg)
	require.NoError(t, err)
	defer d.close()
	assert.Equal(t, uint64(3), d.hardState.GetVote(), "vote after a restart")
}
