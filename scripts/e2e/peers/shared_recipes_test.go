package peers_test

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/barrier"
	"github.com/zooctl/zooctl/recipes/counter"
	"github.com/zooctl/zooctl/recipes/group"
)

// checkBarriersGroupsAndCounters checks that kazoo, Curator and zooctl can share barriers, groups and counters.
func checkBarriersGroupsAndCounters(t *testing.T, engines []ensemble, classes string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	require.NoError(t, err)
	for _, e := range engines {
		t.Run(e.engine, func(t *testing.T) {
			e.markRepeated(t)
			ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
			t.Cleanup(cancel) // runs after the cleanups that wait for the clients to exit
			partners := []*partner{
				{"kazoo", startRemoteClient(t, exec.CommandContext(ctx, python, "-B", "kazoo/partner.py", e.servers))},
				{"curator", startRemoteClient(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Partner", e.servers))},
			}
			c := testzk.Dial(t, e.servers)

			for _, p := range partners {
				t.Run("barrier/"+p.name, func(t *testing.T) { checkBarrier(t, c, p) })
				t.Run("counter/"+p.name, func(t *testing.T) { checkCounters(t, c, p) })
			}
			t.Run("double barrier", func(t *testing.T) { checkDoubleBarrier(t, c, partners) })
			t.Run("group", func(t *testing.T) { checkGroups(t, c, partners[0], partners[1]) })
		})
	}
}

// partner is a child process that operates on barriers, groups and counters with kazoo or Curator when the test asks it
// to. Its source code is kazoo/partner.py or curator/Partner.java.
type partner struct {
	name string
	*remoteClient
}

// call sends a request to the kazoo or Curator process and checks that the reply is want.
func (p *partner) call(t *testing.T, request, want string) {
	t.Helper()
	p.send(t, request)
	p.expectReply(t, want)
}

// checkBarrier checks that zooctl and another client library can each wait on a barrier that the other sets and
// removes.
func checkBarrier(t *testing.T, c *ops.Conn, p *partner) {
	path := "/together/gate-" + p.name
	pass := func(try bool) error { return barrier.Pass(t.Context(), c, path, try) }

	p.call(t, "close "+path, "closed")
	assert.ErrorIs(t, pass(true), recipes.ErrBusy, "passing a barrier that %s has set", p.name)
	p.call(t, "open "+path, "True")
	require.NoError(t, errors.Join(pass(false), barrier.Close(t.Context(), c, path)))

	p.send(t, "pass "+path)
	require.NoError(t, barrier.Open(t.Context(), c, path))
	p.expectReply(t, "True")
}

// checkDoubleBarrier checks that a kazoo, a Curator and a zooctl client enter and leave a double barrier together. It
// runs three rounds, so that each client arrives last once. Each round uses a new path, because kazoo and Curator
// cannot reuse a barrier.
func checkDoubleBarrier(t *testing.T, c *ops.Conn, partners []*partner) {
	for round := range 3 {
		path := fmt.Sprintf("/together/double-%d", round)
		entered := make(chan *barrier.Member, 1)
		enter := []func(){
			func() { partners[0].send(t, "enter "+path+" 3") },
			func() { partners[1].send(t, "enter "+path+" 3") },
			func() {
				go func() {
					m, err := barrier.Enter(t.Context(), c, path, 3)
					assert.NoError(t, err)
					entered <- m
				}()
			},
		}

		for i := range enter {
			if i == len(enter)-1 {
				awaitChildren(t, c, path, i) // wait until the other members have arrived
				select {
				case <-entered:
					t.Fatal("Enter returned after two members arrived, want it to wait for three")
				default:
				}
			}
			enter[(i+round)%len(enter)]()
		}

		m := <-entered
		require.NotNil(t, m, "member returned by Enter")
		for _, p := range partners {
			p.expectReply(t, "True")
			p.send(t, "leave "+path)
		}
		assert.NoError(t, m.Leave(t.Context()))
		for _, p := range partners {
			p.expectReply(t, "True")
		}
		awaitChildren(t, c, path, 0)
	}
}

// awaitChildren waits until a path has n children.
func awaitChildren(t *testing.T, c *ops.Conn, path string, n int) {
	t.Helper()
	testwait.Until(t, fmt.Sprintf("%s has %d children", path, n), func() bool {
		names, _, err := c.Children(t.Context(), path)
		if !errors.Is(err, ops.ErrNoNode) {
			require.NoError(t, err)
		}
		return len(names) == n
	})
}

// checkCounters checks that zooctl and another client library can take turns incrementing one counter.
func checkCounters(t *testing.T, c *ops.Conn, p *partner) {
	formats := map[string]counter.Format{"add": counter.Text, "add32": counter.Int32}
	if p.name == "curator" {
		formats = map[string]counter.Format{"add32": counter.Int32, "add64": counter.Int64}
	}

	for act, format := range formats {
		path := "/together/" + p.name + "-" + act
		k := counter.New(c, path, format)
		for i, want := range []int64{7, 14, 21} {
			p.call(t, fmt.Sprint(act, " ", path, " 300"), fmt.Sprint(300+int64(i)*307))
			assert.Equal(t, 300*int64(i+1)+want, must.Get(k.Add(t.Context(), 7))(t), "value of %s after Add(7)", path)
		}
	}
}

// checkGroups checks that Curator and zooctl clients that join the same group see each other. It also checks that
// Party, kazoo's group recipe, lists a zooctl client whose member ID contains "__party__".
func checkGroups(t *testing.T, c *ops.Conn, kazoo, curator *partner) {
	const path, party = "/together/group", "/together/party"
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	in := make(chan struct{}, 2)
	stayed := make(chan error, 2)
	for where, id := range map[string]string{path: "ours", party: "0123__party__"} {
		m := &group.Member{ID: id, Data: []byte("ours"), Joined: func(*ops.Conn) { in <- struct{}{} }}
		go func() { stayed <- m.Stay(ctx, c, where) }()
	}
	<-in
	<-in

	curator.call(t, "join "+path+" theirs", "joined")
	kazoo.call(t, "join "+party+" theirs", "joined")
	awaitChildren(t, c, path, 2)

	var ids []string
	all, err := group.List(t.Context(), c, path, true)
	for _, e := range all {
		ids = append(ids, e.ID+"="+string(e.Data))
	}
	require.NoError(t, err)
	assert.Equal(t, []string{"ours=ours", "theirs=theirs"}, ids, "group members")
	curator.call(t, "members "+path+" 2", "ours theirs")
	kazoo.call(t, "members "+party+" 2", "ours theirs")

	curator.call(t, "part "+path, "left")
	kazoo.call(t, "part "+party, "left")
	leave()
	<-stayed
	<-stayed
	awaitChildren(t, c, path, 0)
	awaitChildren(t, c, party, 0)
}
