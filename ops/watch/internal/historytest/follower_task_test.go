package historytest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/group"
)

// taskSpec describes a function that passes whole states to a callback. A view is such a state as text.
type taskSpec struct {
	path      string
	follow    func(ctx context.Context, c *ops.Conn, path string, report func(view string)) error
	viewOf    func(tree) string
	isExcused func(tree) bool // a view may be one that has never existed, once the servers have had this tree
}

var memberList = taskSpec{
	path: root,
	follow: func(ctx context.Context, c *ops.Conn, path string, report func(string)) error {
		return group.Watch(ctx, c, path, func(members []group.Entry) {
			var view strings.Builder
			for _, m := range members {
				fmt.Fprintf(&view, "%s=%q ", m.ID, m.Data)
			}
			report(view.String())
		})
	},
	viewOf: func(t tree) string {
		var view strings.Builder
		for _, member := range t.matching(root + "/*") {
			fmt.Fprintf(&view, "%s=%q ", ops.Base(member), t[member].data)
		}
		return view.String()
	},
	isExcused: memberMayBeWithheld,
}

func valueOf(znode string) taskSpec {
	view := func(data []byte, exists bool) string { return fmt.Sprintf("%t %q", exists, data) }
	return taskSpec{
		path: znode,
		follow: func(ctx context.Context, c *ops.Conn, path string, report func(string)) error {
			return watch.Value(ctx, c, path, func(data []byte, exists bool) { report(view(data, exists)) })
		},
		viewOf:    func(t tree) string { return view(t[znode].data, t.has(znode)) },
		isExcused: func(tree) bool { return false },
	}
}

// taskFollower runs a taskSpec under [ops.Supervise].
type taskFollower struct {
	*run

	spec taskSpec
	view *string // the latest one, or nil
	at   int     // index of the earliest state that view can stand for
}

func taskOf(spec taskSpec) func(*run) follower {
	return func(r *run) follower { return &taskFollower{run: r, spec: spec} }
}

func (f *taskFollower) follow(ctx context.Context, p *process) error {
	p.ready() // Supervise also survives an outage at its start
	p.observe(func() { f.view, f.at = nil, p.startedAt })

	config := p.config
	config.OnMessage = p.onMessage
	return ops.Supervise(ctx, config, func(ctx context.Context, c *ops.Conn) error {
		return f.spec.follow(ctx, c, f.followerPath(f.spec.path), func(view string) {
			p.observe(func() { f.record(p, view) })
		})
	})
}

func (f *taskFollower) record(p *process, view string) {
	f.tracef("view: %s", view)
	f.view = &view

	later := slices.IndexFunc(f.states[f.at:], func(s state) bool { return f.spec.viewOf(s.tree) == view })
	switch {
	case p.hasSeen(f.spec.isExcused):
	case later < 0:
		f.failf("each view has existed, and not before the previous one", "%s", view)
	default:
		f.at += later
	}
}

func (f *taskFollower) check() {
	want := f.spec.viewOf(f.tree)
	isCurrent := func() bool { return f.view != nil && *f.view == want }

	// While one session waits to reconnect, the other makes the follower look idle. ZooKeeper 3.5 also causes a
	// reconnect before the first view, because it hangs up on a request for a persistent watch.
	mayBeReconnecting := f.process.wasDisconnected || f.view == nil
	if !isCurrent() && mayBeReconnecting {
		f.sleep(pollSeconds * time.Second)
	}

	if !isCurrent() {
		f.failf("the last view is the current state", "want %s", want)
	}
}
