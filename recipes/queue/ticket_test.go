package queue_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/internal/session"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
	"github.com/zooctl/zooctl/recipes/queue"
)

// pushAsCommand pushes items to /q on a session of its own, as 'queue push' does.
func pushAsCommand(t *testing.T, servers string, items [][]byte) error {
	t.Helper()
	c := clustertest.Dial(t, servers)
	defer func() { _ = c.Close() }()
	q, err := queue.Open(c, queue.Place{Path: "/q"})
	if err == nil {
		_, err = q.Push(session.Disposable(session.OwnedByProgram(t.Context())), items, queue.PushOptions{})
	}
	return err
}

func TestPushLeavesNoTicket(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	one := [][]byte{[]byte("item")}
	check := func(what string, items [][]byte, want error, entries int) {
		t.Helper()
		if err := pushAsCommand(t, servers, items); !errors.Is(err, want) {
			t.Errorf("%s: %v, want %v", what, err, want)
		}
		if left := clustertest.Children(t, c, "/q/pushing"); len(left) > 0 {
			t.Errorf("%s has left %v", what, left)
		}
		if got := clustertest.Children(t, c, "/q/entries"); len(got) != entries {
			t.Errorf("after %s the queue has %v, want %d items", what, got, entries)
		}
	}
	permit := func(path string, perms wire.Perm) {
		t.Helper()
		if _, err := c.SetACL(t.Context(), path, []wire.ACL{{Perms: perms, Scheme: "world", ID: "anyone"}}, ops.Any); err != nil {
			t.Fatal(err)
		}
	}
	check("the first push", one, nil, 1)
	check("the second push", one, nil, 2)
	check("a push beyond the limit", make([][]byte, queue.MaxEntries), queue.ErrFull, 2)
	permit("/q/entries", wire.PermAll&^wire.PermCreate)
	check("a refused push", one, ops.ErrNoAuth, 2)
	permit("/q/entries", wire.PermAll)
	permit("/q/pushing", wire.PermAll&^wire.PermDelete)
	check("a push that may not delete", one, nil, 3)
}

func TestLostPushWhoseTicketIsDeletedIsNotTakenForDone(t *testing.T) {
	t.Parallel()
	server := clustertest.First(clustertest.Start(t, 1))
	c, proxy, one := clustertest.Dial(t, server), wiretest.NewProxy(t, server), [][]byte{[]byte("item")}
	if err := pushAsCommand(t, server, one); err != nil { // the first has no ticket
		t.Fatal(err)
	}
	q := open(t, clustertest.Dial(t, proxy.Addr), queue.Kazoo)
	caught, free := proxy.Catch(wire.OpMulti) // that creates the ticket
	defer free()
	pushed := make(chan error, 1)
	go func() { // ends with the test at the latest
		_, err := q.Push(session.Disposable(session.OwnedByProgram(t.Context())), one, queue.PushOptions{})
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

func TestPushGivesItsItemTheACLOfTheQueue(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	c := clustertest.Dial(t, servers)
	closed := []wire.ACL{{Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.0/8"}}
	if _, err := c.Create(t.Context(), "/q", nil, ops.CreateOptions{ACL: closed}); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second has a ticket, whose ACL is a guess
		if err := pushAsCommand(t, servers, [][]byte{nil}); err != nil {
			t.Fatal(err)
		}
	}
	if acl, stat, err := c.ACL(t.Context(), "/q/entries/entry-100-0000000001"); err != nil || !slices.Equal(acl, closed) || stat.Aversion != 0 {
		t.Errorf("the item has the ACL %v in version %d: %v", acl, stat.Aversion, err)
	}
}
