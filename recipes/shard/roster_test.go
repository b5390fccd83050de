package shard

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops"
)

// The Stats are those of ClickHouse Keeper, where a deletion does not raise the Pzxid.
func TestOrdinaryDepartureIsNotMistakenForAStepAside(t *testing.T) {
	var r roster
	for _, step := range []struct {
		event  string
		parent ops.Stat
		want   bool
	}{
		{"five members have joined", ops.Stat{Mzxid: 1, Pzxid: 6, NumChildren: 5}, false},
		{"one steps aside", ops.Stat{Mzxid: 7, Pzxid: 6, NumChildren: 4}, true},
		{"nothing changes", ops.Stat{Mzxid: 7, Pzxid: 6, NumChildren: 4}, true},
		{"one exits", ops.Stat{Mzxid: 7, Pzxid: 6, NumChildren: 3}, false},
		{"nothing changes again", ops.Stat{Mzxid: 7, Pzxid: 6, NumChildren: 3}, false},
		{"another steps aside", ops.Stat{Mzxid: 9, Pzxid: 6, NumChildren: 2}, true},
		{"one replaces another", ops.Stat{Mzxid: 9, Pzxid: 11, NumChildren: 2}, false},
	} {
		r.update(nil, step.parent)
		assert.Equal(t, step.want, r.followsStepAside(step.parent), "followsStepAside after: %s", step.event)
	}
}
