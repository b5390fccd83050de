package ops

import (
	"context"
	"sync"
	"time"
)

// Recipe wraps a session for use by a lock, queue or other recipe. Znodes that it creates below the recipe's
// path inherit the ACL of that path, unless they are given an explicit ACL. It is safe for concurrent use.
type Recipe struct {
	*Conn

	scope *recipeScope
}

// Recipe returns a [Recipe] rooted at one or more paths. It sends no request.
func (c *Conn) Recipe(paths ...string) *Recipe {
	scope := &recipeScope{}
	for _, path := range paths {
		scope.paths = append(scope.paths, addChroot(c.cfg.Chroot, path))
	}
	return &Recipe{c, scope}
}

// Beside returns a copy of r for a recipe that also stores znodes outside its own path, for example in a
// sibling znode. Znodes created at or below roots inherit the ACL of the recipe's first path.
func (r *Recipe) Beside(roots ...string) *Recipe {
	scope := &recipeScope{paths: r.scope.paths}
	for _, root := range roots {
		scope.extraRoots = append(scope.extraRoots, addChroot(r.cfg.Chroot, root))
	}
	return &Recipe{r.Conn, scope}
}

// Prepare prefetches the ACLs of the recipe's paths, unless they are cached. Running it concurrently with
// another request saves a round trip on the next write.
func (r *Recipe) Prepare(ctx context.Context) {
	resolver := r.newACLResolver(r.scope)
	for _, path := range r.scope.paths {
		_, _ = resolver.lookUp(ctx, path) // on failure, the write reads the ACL itself
	}
}

// Create is like [Conn.Create], but applies the recipe's ACL.
func (r *Recipe) Create(ctx context.Context, path string, data []byte, opts CreateOptions) (string, error) {
	return r.create(ctx, r.scope, path, data, opts)
}

// CreateProtected is like [Conn.CreateProtected], but applies the recipe's ACL.
func (r *Recipe) CreateProtected(ctx context.Context, prefix, guid string, data []byte) (string, error) {
	return r.createProtected(ctx, r.scope, prefix, guid, data)
}

// Commit is like [Conn.Commit], but applies the recipe's ACL.
func (r *Recipe) Commit(ctx context.Context, batch []Op) error {
	return r.commit(ctx, r.scope, batch)
}

// Multi is like [Conn.Multi], but applies the recipe's ACL.
func (r *Recipe) Multi(ctx context.Context, ops []Op) ([]OpResult, error) {
	return r.multi(ctx, r.scope, ops)
}

// MultiThenChildren is like [Conn.MultiThenChildren], but applies the recipe's ACL.
//
// Most programs want [Recipe.Multi].
func (r *Recipe) MultiThenChildren(ctx context.Context, ops []Op, paths ...string) ([]OpResult, [][]string, error) {
	return r.multiThenChildren(ctx, r.scope, ops, paths...)
}

// MultiThenGet is like [Conn.MultiThenGet], but applies the recipe's ACL.
//
// Most programs want [Recipe.Multi].
func (r *Recipe) MultiThenGet(ctx context.Context, ops []Op, path string) ([]OpResult, []byte, Stat, error) {
	return r.multiThenGet(ctx, r.scope, ops, path, nil)
}

// aclMaxAge is how long a recipe caches an ACL. ACL changes cannot be watched.
const aclMaxAge = time.Second

// recipeScope holds a recipe's paths, including the chroot, and its ACL cache. Writes outside a recipe pass a
// nil scope.
type recipeScope struct {
	paths      []string
	extraRoots []string

	mu       sync.Mutex
	aclCache map[string]aclCacheEntry
}

type aclCacheEntry struct {
	pathACL

	readAt time.Duration // MonotonicNow when the ACL was read
}

// aclSource returns the recipe path whose ACL the znode at path inherits, or "" if there is none.
func (s *recipeScope) aclSource(path string) (recipePath string) {
	if s == nil {
		return ""
	}

	for _, p := range s.paths {
		if p != path && pathCovers(p, path, true) && len(p) > len(recipePath) {
			recipePath = p
		}
	}

	for _, root := range s.extraRoots {
		if recipePath == "" && pathCovers(root, path, true) && !pathCovers(path, s.paths[0], true) {
			recipePath = s.paths[0]
		}
	}
	return recipePath
}

func (s *recipeScope) cachedACL(path string) (pathACL, bool) {
	if s == nil {
		return pathACL{}, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	r, ok := s.aclCache[path]
	return r.pathACL, ok && MonotonicNow()-r.readAt < aclMaxAge
}

func (s *recipeScope) forgetACLs() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.aclCache)
}

// cacheACL caches the ACL of path. A missing znode is not cached, because another client may create it with
// any ACL.
func (s *recipeScope) cacheACL(path string, found pathACL) {
	if s == nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if found.missing {
		delete(s.aclCache, path)
		return
	}
	if s.aclCache == nil {
		s.aclCache = make(map[string]aclCacheEntry)
	}
	s.aclCache[path] = aclCacheEntry{found, MonotonicNow()}
}
