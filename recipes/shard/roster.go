package shard

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// roster remembers which members use this member's key set, so that only new members have to be read.
//
// A name can be reused between two listings, which shows only in the parent's Cversion. The new owner is
// almost always a restarted member, and a process with other keys leaves by itself. Rereading all members at
// once would make a rolling restart quadratic, so that is postponed until the group is quiet.
type roster struct {
	czxids   map[string]int64 // by name, for the members with the same keys
	listed   map[string]bool  // the names in the last listing
	cversion int32            // the parent's Cversion in the last listing
	inDoubt  bool             // a name may have been reused

	mzxid           int64 // the parent's Mzxid in the last listing
	childrenAtMzxid int32 // its number of children in the first listing with that Mzxid
}

// quietPeriod is how long the members must stay unchanged before a roster that is in doubt is reread.
const quietPeriod = time.Minute

// update records a new listing of the members.
func (r *roster) update(names []string, parent ops.Stat) {
	listed, kept := make(map[string]bool, len(names)), 0
	for _, name := range names {
		listed[name] = true
		if r.listed[name] {
			kept++
		}
	}

	switch changes := int(parent.Cversion - r.cversion); {
	case changes == 0 && r.inDoubt:
		r.czxids, r.inDoubt = nil, false
	case kept > 0 && changes != len(listed)+len(r.listed)-2*kept:
		r.inDoubt = true
	}
	r.listed, r.cversion = listed, parent.Cversion

	if parent.Mzxid != r.mzxid {
		r.mzxid, r.childrenAtMzxid = parent.Mzxid, parent.NumChildren
	}
}

// followsStepAside reports whether the latest change of the members was a [member.stepAside], which writes to their
// parent. parent is the Stat of the last update. On ClickHouse Keeper, a later departure does not raise the Pzxid,
// and shows only in the number of children.
func (r *roster) followsStepAside(parent ops.Stat) bool {
	return parent.Mzxid >= parent.Pzxid && parent.NumChildren == r.childrenAtMzxid
}

// membersWithSameKeys returns the czxids of the members in names that use the same key set as this one. It
// fails if the oldest member does not. It does not read the members in known, which is an earlier result.
func (m *member) membersWithSameKeys(ctx context.Context, names []string, known map[string]int64) (map[string]int64, error) {
	same := make(map[string]int64, len(names))
	var nodes []string
	for _, name := range names {
		if czxid, ok := known[name]; ok {
			same[name] = czxid
		} else {
			nodes = append(nodes, ops.Join(membersPath(m.path), name))
		}
	}

	found, err := m.conn.ReadAll(ctx, nodes, ops.Want{Data: true})
	if err != nil {
		return nil, err
	}

	stranger := -1 // the oldest member with other keys
	for i, f := range found {
		other, isMember := recipelayout.ParseShardMember(f.Data)
		switch {
		case errors.Is(f.Err, ops.ErrNoNode):
		case f.Err != nil:
			return nil, &ops.Error{Op: "get", Path: nodes[i], Err: f.Err}
		case isMember && other.Keys == m.digest:
			same[ops.Base(nodes[i])] = f.Stat.Czxid
		case stranger < 0 || f.Stat.Czxid < found[stranger].Stat.Czxid:
			stranger = i
		}
	}

	if stranger >= 0 && (len(same) == 0 || found[stranger].Stat.Czxid < slices.Min(slices.Collect(maps.Values(same)))) {
		return nil, errtext.New(recipes.ErrBadData, "another process in this pool (%q) uses a different set of keys: all processes must specify the same KEY arguments", ops.Base(nodes[stranger]))
	}
	return same, nil
}
