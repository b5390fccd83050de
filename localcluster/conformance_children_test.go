package localcluster_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// conformChildrenOrder checks that every server always lists children in the order that Apache ZooKeeper uses, which is
// neither alphabetical nor the order of creation.
func conformChildrenOrder(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	root := s.createRoot(t, c)
	for name := range strings.FieldsSeq("c a b x1 x2 y zz item-0000000001 item-0000000002 Aa BB é q1 q2 q3 q4") {
		c.Must(wire.OpCreate, wiretest.Create(root+"/"+name, "", 0))
	}

	want := strings.Fields("zz Aa BB q1 a q2 b q3 c q4 é x1 y x2 item-0000000002 item-0000000001")
	for i := range s.servers {
		other := s.connect(t, i)
		other.Must(wire.OpSync, &wire.PathRequest{Path: root})
		for range 3 {
			d := wire.NewDecoder(other.Must(wire.OpGetChildren, wiretest.Read(root)).Body)
			assert.Equal(t, want, d.Strings(), "children on server %d", i+1)
		}
	}
}
