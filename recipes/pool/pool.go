package pool

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"sync"

	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/zk/recipelayout"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

// Default values for the fields of [Settings].
const (
	DefaultTries  = 5
	DefaultOutput = 16 << 10
)

// MaxOutput is the maximum number of output bytes that a pool can keep per task. A task's result must fit
// into a single request.
const MaxOutput = 256 << 10

// Settings apply to all tasks of a pool. They are stored as JSON in the pool's znode.
type Settings struct {
	Tries  int `json:"tries,omitempty"`  // maximum number of attempts per task; 0 means DefaultTries
	Output int `json:"output,omitempty"` // number of output bytes kept per task; 0 means DefaultOutput
}

func (s Settings) withDefaults() Settings {
	if s.Tries <= 0 {
		s.Tries = DefaultTries
	}
	if s.Output <= 0 {
		s.Output = DefaultOutput
	}
	s.Output = min(s.Output, MaxOutput)
	return s
}

// pool is a handle for accessing the pool at path through one session.
type pool struct {
	conn *ops.Recipe
	path string
}

func newPool(c *ops.Conn, path string) pool { return pool{c.Recipe(path), path} }

// Names of the children of a pool's znode. The package documentation describes their contents.
const (
	tasksDir    = recipelayout.PoolTasks
	waitingDir  = recipelayout.PoolWaiting
	assignedDir = recipelayout.PoolAssigned
	workersDir  = recipelayout.PoolWorkers
	electionDir = recipelayout.PoolLeader
	doneDir     = recipelayout.PoolDone
	deadDir     = recipelayout.PoolDead
)

// subpath joins names to the pool's path.
func (p pool) subpath(names ...string) string {
	if p.path == "/" {
		return "/" + strings.Join(names, "/")
	}
	return p.path + "/" + strings.Join(names, "/")
}

// subpaths returns the paths of the named children of dir, which is relative to the pool's path.
func (p pool) subpaths(dir string, names []string) []string {
	paths := make([]string, len(names))
	for i, name := range names {
		paths[i] = p.subpath(dir, name)
	}
	return paths
}

// Init creates a pool, or applies the non-zero fields of s to an existing one. An existing znode without data
// becomes a pool. If the znode is a queue, or has unrelated data or children that conflict with those of a pool,
// Init fails with [recipes.ErrBadData] and changes nothing.
func Init(ctx context.Context, c *ops.Conn, path string, s Settings) error {
	if err := ops.CheckPath(path); err != nil {
		return &ops.Error{Op: "pool", Path: path, Err: err}
	}
	if created, err := newPool(c, path).create(ctx, s); created || err != nil {
		return err
	}
	if _, _, err := openPool(ctx, c, path, mayCreate); err != nil {
		return err
	}

	// Retrying is safe, because Update rereads the settings and finds an earlier write.
	err := ops.Retry(ctx, isOutcomeUnknown, func() error {
		_, err := c.Update(ctx, path, s.mergeFunc(path))
		return err
	})
	if errors.Is(err, errSameSettings) {
		return nil
	}
	return err
}

// errSameSettings aborts an update that would not change the settings.
var errSameSettings = errors.New("the pool settings are unchanged")

// mergeFunc returns an update function that merges the non-zero fields of s into a pool's stored settings.
func (s Settings) mergeFunc(path string) func([]byte, ops.Stat) ([]byte, error) {
	return func(data []byte, _ ops.Stat) ([]byte, error) {
		old, err := parseSettings(path, data)
		next := marshalJSON(Settings{Tries: cmp.Or(s.Tries, old.Tries), Output: cmp.Or(s.Output, old.Output)}.withDefaults())
		if err == nil && bytes.Equal(next, data) {
			err = errSameSettings
		}
		return next, err
	}
}

func isOutcomeUnknown(err error) bool { return errors.Is(err, ops.ErrOutcomeUnknown) }

// create creates the pool, unless its znode exists.
func (p pool) create(ctx context.Context, s Settings) (created bool, err error) {
	err = ops.Retry(ctx, isOutcomeUnknown, func() error { // safe to retry: a duplicate create is rejected
		_, err := p.conn.Create(ctx, p.path, marshalJSON(s.withDefaults()), ops.CreateOptions{Parents: true})
		return err
	})
	if errors.Is(err, ops.ErrNodeExists) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	return true, p.createDirs(ctx, allDirs())
}

func parseSettings(path string, data []byte) (s Settings, err error) {
	known := json.NewDecoder(bytes.NewReader(data))
	known.DisallowUnknownFields()
	if err := known.Decode(&s); err != nil && len(data) > 0 {
		return s, errtext.New(recipes.ErrBadData, "%s is not a pool: the znode contains unrelated data", path)
	}
	return s, nil
}

// openMode selects what happens if a path is not a pool yet.
type openMode int

const (
	mustExist openMode = iota // fail with ops.ErrNoNode
	mayCreate                 // create the pool
)

// openPool returns a handle for the pool at path, and the pool's settings.
func openPool(ctx context.Context, c *ops.Conn, path string, mode openMode) (pool, Settings, error) {
	p := newPool(c, path)
	s, err := p.open(ctx, mode)
	return p, s, err
}

// inspectPool is like openPool for a caller that must not write.
func inspectPool(ctx context.Context, c *ops.Conn, path string) (pool, error) {
	p := newPool(c, path)
	_, _, err := p.read(ctx, false)
	return p, err
}

// open reads the pool's settings, recreates any missing children, and creates a missing pool if mode allows it.
// It takes one round trip if the pool is intact.
func (p pool) open(ctx context.Context, mode openMode) (Settings, error) {
	create := mode == mayCreate
	s, children, err := p.read(ctx, create)
	if errors.Is(err, ops.ErrNoNode) && create {
		if created, err := p.create(ctx, Settings{}); created || err != nil {
			return Settings{}.withDefaults(), err
		}
		s, children, err = p.read(ctx, create) // another client has created it, perhaps with other settings
	}
	if err != nil {
		return s, err
	}

	missing := recipelayout.MissingFromPool(children)
	isNew := len(missing) == len(allDirs())
	if isNew {
		if err := p.rejectDrainedQueue(ctx); err != nil {
			return s, err
		}
	}

	err = p.createDirs(ctx, missing)
	if errors.Is(err, ops.ErrNoAuth) && !isNew {
		err = nil // the caller may not need the missing znodes
	}
	return s.withDefaults(), err
}

// read returns the pool's stored settings and the names of its children. It fails if the znode is not a pool,
// unless mayAdopt is set and the znode can become one.
func (p pool) read(ctx context.Context, mayAdopt bool) (s Settings, children []string, err error) {
	var listErr error
	var listing sync.WaitGroup
	listing.Go(func() { children, _, listErr = p.conn.Children(ctx, p.path) })
	data, _, err := p.conn.Get(ctx, p.path)
	listing.Wait()
	if err = cmp.Or(err, listErr); err != nil {
		return s, nil, err
	}

	s, err = parseSettings(p.path, data)
	hasConflict := len(recipelayout.MissingFromPool(children)) < len(allDirs())
	switch {
	case err != nil:
	case isOnlyQueue(data, children) && mayAdopt:
		err = p.errIsQueue(recipes.ErrBadData)
	case isOnlyQueue(data, children):
		err = p.errIsQueue(ops.ErrNoNode)
	case recipelayout.IsPool(data, children):
	case !mayAdopt:
		err = errtext.New(ops.ErrNoNode, "%s is not a pool", p.path)
	case hasConflict:
		err = errtext.New(recipes.ErrBadData, "%s is not a pool: the znode has unrelated children", p.path)
	}
	return s, children, err
}

// marshalJSON returns v as JSON. It is called only with types that cannot fail.
func marshalJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// failedPath returns the path of the operation that made a transaction fail, or "".
func failedPath(err error) string {
	if bad, ok := errors.AsType[*ops.Error](err); ok {
		return bad.Path
	}
	return ""
}

// children returns the sorted children of the znode at p.subpath(names...), without a placeholder. A missing
// znode is treated as having no children.
func (p pool) children(ctx context.Context, names ...string) ([]string, error) {
	list, _, err := p.conn.Children(ctx, p.subpath(names...))
	if errors.Is(err, ops.ErrNoNode) {
		err = nil
	}

	list = recipelayout.WithoutPlaceholders(list)
	slices.Sort(list)
	return list, err
}
