package queue

import (
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestTicketIsOldOnlyByItsNameAndTheClockOfTheServers(t *testing.T) {
	t.Parallel()
	q, err := Open(clustertest.Dial(t, clustertest.Start(t, 1)), Place{Path: "/q"})
	old, recent := "ticket-2001-01-01-A", "ticket-"+day(time.Now(), 0)+"-B"
	for _, name := range []string{"1000a", old, recent} {
		if err == nil {
			_, err = q.c.Create(t.Context(), "/q/pushing/"+name, nil, ops.CreateOptions{Parents: true})
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	tickets := q.listOldTickets(t.Context())
	if _, err := q.Push(t.Context(), [][]byte{nil}, PushOptions{}); err != nil {
		t.Fatal(err)
	}
	if names := clustertest.Children(t, q.c.Conn, "/q/pushing"); len(names) != 4 {
		t.Fatalf("the ticket of a pusher with a wrong clock is gone: %v", names)
	}
	q.removeOldTickets(t.Context(), tickets, 0)
	if names := clustertest.Children(t, q.c.Conn, "/q/pushing"); len(names) != 3 || slices.Contains(names, old) {
		t.Errorf("%v is left, want all but %s", names, old)
	}
}
