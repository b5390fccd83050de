package ops

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
)

// firstBatchSize returns the size of the first batch of a large pass, on a session that has read the given numbers of
// ACLs, first small ones and then ones of 500 KB.
func firstBatchSize(op wire.Op, small, large int) int {
	c := &Conn{cfg: Config{MaxBuffer: MaxRequest}, budget: newReadBudget(MaxRequest)}
	newPass := func(op wire.Op, n int) *readPass {
		p := &readPass{c: c, reads: []wire.Op{op}}
		for range n {
			p.unread = append(p.unread, &Visit{Path: "/a"})
		}
		p.prepare(rand.Uint64)
		return p
	}
	readACLs := func(n int, id string) {
		for range n {
			p := newPass(wire.OpGetACL, 1)
			p.unread[0].ACL = []ACL{{Scheme: "digest", ID: id}}
			p.updateEstimates(p.unread, 1)
		}
	}

	readACLs(small, "user:hash")
	readACLs(large, strings.Repeat("x", 500_000))
	return len(newPass(op, 1000).nextBatch())
}

func TestBulkReadOfACLsContinuesTheSampleOfTheSession(t *testing.T) {
	fresh := firstBatchSize(wire.OpGetACL, 0, 0)

	assert.Equal(t, maxPipelinedReads, firstBatchSize(wire.OpGetACL, 100, 0), "first batch after 100 small ACLs")
	assert.LessOrEqual(t, firstBatchSize(wire.OpGetACL, 1, 0), batchReplyBytes/initialSizeEstimate, "first batch after one small ACL")
	assert.LessOrEqual(t, firstBatchSize(wire.OpGetACL, 10_000, 500), fresh, "first batch after many large ACLs")
	assert.Equal(t, fresh, firstBatchSize(wire.OpGetChildren, 100, 0), "first batch of child lists after 100 small ACLs")
}
