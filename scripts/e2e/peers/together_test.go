package peers_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/group"
)

// barriersGroupsAndCountersAreShared has kazoo, Curator and this program take part in the same barriers, groups
// and counters, on both engines.
func barriersGroupsAndCountersAreShared(t *testing.T, engines []ensemble, classes string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range engines {
		t.Run(e.engine, func(t *testing.T) {
			e.once(t)
			ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
			t.Cleanup(cancel) // after the programs have ended
			partners := []*partner{
				{"kazoo", join(t, exec.CommandContext(ctx, python, "-B", "kazoo/partner.py", e.servers))},
				{"curator", join(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Partner", e.servers))},
			}
			c := clustertest.Dial(t, e.servers)
			for _, p := range partners {
				t.Run("gate/"+p.name, func(t *testing.T) { gates(t, c, p) })
				t.Run("counter/"+p.name, func(t *testing.T) { counters(t, c, p) })
			}
			t.Run("double barrier", func(t *testing.T) { doubleBarriers(t, c, partners) })
			t.Run("group", func(t *testing.T) { groups(t, c, partners[0], partners[1]) })
		})
	}
}

// partner is a program that does what it is told with kazoo or Curator: kazoo/partner.py and
// curator/Partner.java say what it knows.
type partner struct {
	name string
	*company
}

// answers has the partner do something, with the outcome want.
func (p *partner) answers(t *testing.T, what, want string) {
	t.Helper()
	p.ask(t, what)
	p.says(t, want)
}

// gates: what one closes holds the other, until either opens it.
func gates(t *testing.T, c *ops.Conn, p *partner) {
	path := "/together/gate-" + p.name
	pass := func(try bool) error { return barrier.Pass(t.Context(), c, path, try) }
	p.answers(t, "close "+path, "closed")
	if err := pass(true); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("passed what %s has closed: %v", p.name, err)
	}
	p.answers(t, "open "+path, "True")
	if err := errors.Join(pass(false), barrier.Close(t.Context(), c, path)); err != nil {
		t.Fatal(err)
	}
	p.ask(t, "pass "+path)
	if err := barrier.Open(t.Context(), c, path); err != nil {
		t.Fatal(err)
	}
	p.says(t, "True")
}

// doubleBarriers: no member passes before all have come, in whatever order, and none has left
// before all have. Each round has a path of its own, as the others want it.
func doubleBarriers(t *testing.T, c *ops.Conn, partners []*partner) {
	for round := range 3 {
		path := fmt.Sprintf("/together/double-%d", round)
		entered := make(chan *barrier.Member, 1)
		enter := []func(){
			func() { partners[0].ask(t, "enter "+path+" 3") },
			func() { partners[1].ask(t, "enter "+path+" 3") },
			func() {
				go func() { // waited for below
					m, err := barrier.Enter(t.Context(), c, path, 3)
					if err != nil {
						t.Error(err)
					}
					entered <- m
				}()
			},
		}
		for i := range enter {
			if i == len(enter)-1 {
				count(t, c, path, i) // i members wait, and none has passed
				select {
				case <-entered:
					t.Fatal("passed when two had come")
				default:
				}
			}
			enter[(i+round)%len(enter)]()
		}
		m := <-entered
		if m == nil {
			t.Fatal("not entered")
		}
		for _, p := range partners {
			p.says(t, "True")
			p.ask(t, "leave "+path)
		}
		if err := m.Leave(t.Context()); err != nil {
			t.Error(err)
		}
		for _, p := range partners {
			p.says(t, "True")
		}
		count(t, c, path, 0)
	}
}

// count waits until a path has n children.
func count(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	for end := time.Now().Add(patience); ; time.Sleep(5 * time.Millisecond) {
		names, _, err := c.Children(t.Context(), path)
		if (err != nil && !errors.Is(err, ops.ErrNoNode)) || time.Now().After(end) {
			t.Fatalf("%d children of %s, want %d: %v", len(names), path, n, err)
		}
		if len(names) == n {
			return
		}
	}
}

// counters: each adds to what the other has written.
func counters(t *testing.T, c *ops.Conn, p *partner) {
	formats := map[string]counter.Format{"add": counter.Text, "add32": counter.Int32}
	if p.name == "curator" {
		formats = map[string]counter.Format{"add32": counter.Int32, "add64": counter.Int64}
	}
	for act, format := range formats {
		path := "/together/" + p.name + "-" + act
		k := counter.New(c, path, format)
		for i, want := range []int64{7, 14, 21} {
			p.answers(t, fmt.Sprint(act, " ", path, " 300"), fmt.Sprint(300+int64(i)*307))
			if sum, err := k.Add(t.Context(), 7); err != nil || sum != 300*int64(i+1)+want {
				t.Errorf("%s: %d, %v", act, sum, err)
			}
		}
	}
}

// groups: Curator's members and ours see each other, and kazoo's Party sees a member that is
// named as it expects.
func groups(t *testing.T, c *ops.Conn, kazoo, curator *partner) {
	const path, party = "/together/group", "/together/party"
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	in := make(chan struct{}, 2)
	stayed := make(chan error, 2)
	for where, id := range map[string]string{path: "ours", party: "0123__party__"} {
		m := &group.Member{ID: id, Data: []byte("ours"), Joined: func(*ops.Conn) { in <- struct{}{} }}
		go func() { stayed <- m.Stay(ctx, c, where) }() // waited for below
	}
	<-in
	<-in
	curator.answers(t, "join "+path+" theirs", "joined")
	kazoo.answers(t, "join "+party+" theirs", "joined")
	count(t, c, path, 2)
	var ids []string
	all, err := group.List(t.Context(), c, path, true)
	for _, e := range all {
		ids = append(ids, e.ID+"="+string(e.Data))
	}
	if want := []string{"ours=ours", "theirs=theirs"}; err != nil || !slices.Equal(ids, want) {
		t.Errorf("%v, want %v: %v", ids, want, err)
	}
	curator.answers(t, "members "+path+" 2", "ours theirs")
	kazoo.answers(t, "members "+party+" 2", "ours theirs")
	curator.answers(t, "part "+path, "left")
	kazoo.answers(t, "part "+party, "left")
	leave()
	<-stayed
	<-stayed
	count(t, c, path, 0)
	count(t, c, party, 0)
}
