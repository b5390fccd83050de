package gate

import (
	"context"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/internal/layout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/acl"
	"github.com/zooctl/zooctl/ops/wire"
)

// warnOfContainers names the roots that have got a closed ACL, and that the servers may delete with it.
func (g *Gate) warnOfContainers(ctx context.Context, conn *ops.Conn, roots []string, changed []acl.Changed) {
	search := containerSearch{conn: conn, left: maxContainerReads}
	for _, c := range changed {
		closed := ops.WorldPerms(c.Entries) != wire.PermAll
		if search.left > 0 && closed && slices.Contains(roots, c.Path) && search.mayVanish(ctx, c.Path) {
			g.Notice(fmt.Sprintf("if a lock has created %s, it is a container, which the servers delete with this ACL when it is empty: "+
				"create it with 'zooctl create --acl' instead, or give its clients --default-acl", c.Path))
		}
	}
}

// maxContainerReads limits the requests that a warning may cost.
const maxContainerReads = 100

// containerSearch recognizes the containers of locks by their content. Servers do not tell a container from a
// persistent znode.
type containerSearch struct {
	conn *ops.Conn
	left int
}

// mayVanish reports whether a znode has had children, and holds nothing but locks.
func (s *containerSearch) mayVanish(ctx context.Context, path string) bool {
	if s.left == 0 {
		return true // all znodes so far are those of locks
	}
	s.left--
	names, stat, err := s.conn.Children(ctx, path)
	if err != nil || stat.Cversion == 0 || path == "/" {
		return false
	}
	if kinds := layout.Recognize(names); len(kinds) > 0 {
		return len(kinds) == 1 && slices.Contains([]layout.Kind{layout.Lock, layout.Election, layout.Semaphore}, kinds[0])
	}
	stays := func(name string) bool { return !s.mayVanish(ctx, ops.Join(path, name)) }
	return stat.DataLength == 0 && !slices.ContainsFunc(names, stays)
}
