package historytest

import (
	"context"
	"maps"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/group"
)

// groupFollower keeps a list of the root's children with [group.Follow].
type groupFollower struct {
	*run

	members map[string]string // data by ID
}

func newGroupFollower(r *run) follower { return &groupFollower{run: r} }

func (f *groupFollower) follow(ctx context.Context, p *process) error {
	p.observe(func() { f.members = map[string]string{} })

	for c, err := range group.Follow(ctx, watch.Dialer(p.config), f.followerPath(root), p.onMessage) {
		if err != nil {
			return err
		}
		p.ready()
		p.observe(func() { f.record(c) })
	}
	return nil
}

func (f *groupFollower) record(c group.Change) {
	f.tracef("member: %s %s %q", c.Kind, c.ID, c.Data)
	if _, isKnown := f.members[c.ID]; isKnown == (c.Kind == watch.Created) {
		f.failf("a member joins once, before it changes or leaves", "%s %s", c.Kind, c.ID)
	}

	if c.Kind == watch.Deleted {
		delete(f.members, c.ID)
	} else {
		f.members[c.ID] = string(c.Data)
	}
}

func (f *groupFollower) check() {
	want := map[string]string{}
	for _, znode := range f.tree.matching(root + "/*") {
		want[ops.Base(znode)] = string(f.tree[znode].data)
	}

	if !maps.Equal(f.members, want) {
		f.failf("the changes end in the group's members", "got %q, want %q", f.members, want)
	}
}
