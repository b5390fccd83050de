package queue_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestBatchedPushCountsACLsTowardRequestSizeLimit(t *testing.T) {
	t.Parallel()

	c := dial(t, startEnsemble(t))
	acl := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}
	for i := range 250 {
		acl = append(acl, wire.ACL{Perms: wire.PermRead, Scheme: "ip", ID: fmt.Sprint("10.100.100.", i)})
	}
	_, err := c.Create(t.Context(), "/q", nil, ops.CreateOptions{ACL: acl})
	require.NoError(t, err, "Create")

	items := make([][]byte, 200) // together with their ACLs, these items exceed the request size limit
	n, err := openQueue(t, c, queue.Kazoo).PushInBatches(t.Context(), items, queue.PushOptions{})
	assert.NoError(t, err, "PushInBatches")
	assert.Equal(t, len(items), n, "number of pushed items")
	assert.Equal(t, n, len(children(t, c, "/q/entries")), "number of stored items")
}
