package queue_test

import (
	"errors"
	"testing"

	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/queue"
)

func TestLostPushWhoseTicketIsDeletedIsNotTakenForDone(t *testing.T) {
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	c, proxy, one := clustertest.Dial(t, server), wiretest.NewProxy(t, server), [][]byte{[]byte("item")}
	if _, err := pushAsCommand(t, server, one, queue.PushOptions{}); err != nil { // the first has no ticket
		t.Fatal(err)
	}
	q := open(t, clustertest.Dial(t, proxy.Addr), queue.Kazoo)
	caught, free := proxy.Catch(wire.OpMulti) // that creates the ticket
	defer free()
	pushed := make(chan error, 1)
	go func() { // ends with the test at the latest
		_, err := q.Push(session.OneShot(session.OwnedByProgram(t.Context())), one, queue.PushOptions{})
		pushed <- err
	}()
	<-caught
	proxy.CutRequest(wire.OpMulti)
	proxy.Close()
	free()
	var tickets []string
	clustertest.Until(t, "the push is lost, and its ticket is there", func() bool {
		tickets = clustertest.Children(t, c, "/q/pushing")
		return proxy.Peek()[wire.OpMulti] == 2 && len(tickets) == 1
	})
	if err := c.Delete(t.Context(), "/q/pushing/"+tickets[0], ops.Any); err != nil {
		t.Fatal(err)
	}
	proxy.Open()
	if err := <-pushed; !errors.Is(err, ops.ErrOutcomeUnknown) {
		t.Errorf("the push returns %v, and the queue has %v", err, clustertest.Children(t, c, "/q/entries"))
	}
}
