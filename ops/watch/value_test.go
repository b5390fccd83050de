package watch_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
)

func TestValueMergesChangesDuringACallAndReturnsWhenTheSessionEnds(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	must.Get(c.Create(t.Context(), "/v", []byte("1"), ops.CreateOptions{}))(t)
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	var values []string
	err := watch.Value(ctx, c, "/v", func(data []byte, _ bool) {
		values = append(values, string(data))
		if len(values) > 1 {
			_ = c.Close()
			return
		}
		for _, value := range []string{"2", "3"} {
			must.Get(c.Set(ctx, "/v", []byte(value), ops.Any))(t)
		}
	})

	assert.ErrorIs(t, err, ops.ErrClosed, "Value after Close")
	assert.Equal(t, []string{"1", "3"}, values, "reported values")
}

func TestValueDoesNotRepeatAValueAfterAReconnect(t *testing.T) {
	t.Parallel()
	server := testzk.First(clustertest.Start(t, 1))
	proxy, writer := wiretest.NewProxy(t, server), dial(t, server)
	c := dial(t, proxy.Addr)
	must.Get(c.Create(t.Context(), "/v", []byte("1"), ops.CreateOptions{}))(t)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	values := make(chan string, 10)
	done := make(chan error, 1)
	go func() {
		defer close(values)
		done <- watch.Value(ctx, c, "/v", func(data []byte, _ bool) { values <- string(data) })
	}()
	assert.Equal(t, "1", <-values, "first value")

	// The write must follow the read that follows the reconnect.
	isReading, answer := proxy.Catch(wire.OpGetData)
	proxy.Sever()
	testwait.Until(t, "Value reads again", func() bool { return await.IsClosed(isReading) })
	answer()
	must.Get(c.Stat(ctx, "/v"))(t)
	must.Get(writer.Set(ctx, "/v", []byte("2"), ops.Any))(t)
	assert.Equal(t, "2", <-values, "next value after the reconnect")

	cancel()
	assert.ErrorIs(t, <-done, context.Canceled, "Value after the cancellation")
}

func TestValueDoesNotReportAnUnreadableZnodeAsMissing(t *testing.T) {
	t.Parallel()
	c := dial(t, clustertest.Start(t, 1))
	unreadable := []ops.ACL{{Perms: ops.PermAll &^ ops.PermRead, Scheme: "world", ID: "anyone"}}
	must.Get(c.Create(t.Context(), "/v", nil, ops.CreateOptions{ACL: unreadable, Ephemeral: true}))(t)

	err := watch.Value(t.Context(), c, "/v", func(data []byte, exists bool) {
		t.Fatalf("update(%q, %t) was called for an unreadable znode", data, exists)
	})
	assert.ErrorIs(t, err, ops.ErrNoAuth, "Value")
}
