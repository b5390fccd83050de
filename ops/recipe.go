package ops

import (
	"context"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops/wire"
)

// Recipe is a session as a lock, a queue or another recipe uses it. A znode that it creates below the recipe's
// path without an ACL gets the ACL of that path. Several goroutines may use it.
type Recipe struct {
	*Conn

	scope *recipeScope
}

// Recipe returns the session for a recipe at one or more paths. It sends no request.
func (c *Conn) Recipe(paths ...string) *Recipe {
	scope := &recipeScope{}
	for _, path := range paths {
		scope.paths = append(scope.paths, addChroot(c.cfg.Chroot, path))
	}
	return &Recipe{c, scope}
}

// Beside returns the session for a recipe that also has these subtrees outside its first path.
func (r *Recipe) Beside(roots ...string) *Recipe {
	scope := &recipeScope{paths: r.scope.paths}
	for _, root := range roots {
		scope.beside = append(scope.beside, addChroot(r.cfg.Chroot, root))
	}
	return &Recipe{r.Conn, scope}
}

// Prepare reads the ACL of the recipe's paths unless it is known. A caller that runs it beside another request
// saves the next write a round trip.
func (r *Recipe) Prepare(ctx context.Context) {
	choice := r.newACLChoice(r.withScope(ctx))
	for _, path := range r.scope.paths {
		_, _ = choice.lookUp(ctx, path) // after a failure the write reads it
	}
}

// Create is [Conn.Create].
func (r *Recipe) Create(ctx context.Context, path string, data []byte, opts CreateOptions) (string, error) {
	return r.Conn.Create(r.withScope(ctx), path, data, opts)
}

// CreateProtected is [Conn.CreateProtected].
func (r *Recipe) CreateProtected(ctx context.Context, prefix, guid string, data []byte) (string, error) {
	return r.Conn.CreateProtected(r.withScope(ctx), prefix, guid, data)
}

// Commit is [Conn.Commit].
func (r *Recipe) Commit(ctx context.Context, batch []wire.MultiOp) error {
	return r.Conn.Commit(r.withScope(ctx), batch)
}

// Multi is [Conn.Multi].
func (r *Recipe) Multi(ctx context.Context, ops []wire.MultiOp) ([]wire.MultiResult, error) {
	return r.Conn.Multi(r.withScope(ctx), ops)
}

// MultiThenChildren is [Conn.MultiThenChildren].
//
// Most programs want [Recipe.Multi].
func (r *Recipe) MultiThenChildren(ctx context.Context, ops []wire.MultiOp, paths ...string) ([]wire.MultiResult, [][]string, error) {
	return r.Conn.MultiThenChildren(r.withScope(ctx), ops, paths...)
}

// MultiThenGet is [Conn.MultiThenGet].
//
// Most programs want [Recipe.Multi].
func (r *Recipe) MultiThenGet(ctx context.Context, ops []wire.MultiOp, path string) ([]wire.MultiResult, []byte, Stat, error) {
	return r.Conn.MultiThenGet(r.withScope(ctx), ops, path)
}

type recipeKey struct{}

func (r *Recipe) withScope(ctx context.Context) context.Context {
	return context.WithValue(ctx, recipeKey{}, r.scope)
}

// aclMaxAge is how long a recipe writes with an ACL that it has read. No watch reports a change of an ACL.
const aclMaxAge = time.Second

// recipeScope has the paths of a recipe, with the chroot, and the ACLs that it has read.
type recipeScope struct {
	paths  []string
	beside []string

	mu   sync.Mutex
	read map[string]recentACL
}

type recentACL struct {
	pathACL

	at time.Duration // by Awake
}

// home returns the recipe's path from which a znode gets its ACL, or "".
func (s *recipeScope) home(path string) (home string) {
	if s == nil {
		return ""
	}
	for _, p := range s.paths {
		if p != path && covers(p, path, true) && len(p) > len(home) {
			home = p
		}
	}
	for _, root := range s.beside {
		if home == "" && covers(root, path, true) && !covers(path, s.paths[0], true) {
			home = s.paths[0]
		}
	}
	return home
}

func (s *recipeScope) cachedACL(path string) (pathACL, bool) {
	if s == nil {
		return pathACL{}, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.read[path]
	return r.pathACL, ok && MonotonicNow()-r.at < aclMaxAge
}

// cacheACL keeps no missing znode, because another client may create it with any ACL.
func (s *recipeScope) cacheACL(path string, found pathACL) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if found.missing {
		delete(s.read, path)
		return
	}
	if s.read == nil {
		s.read = make(map[string]recentACL)
	}
	s.read[path] = recentACL{found, MonotonicNow()}
}
