package status

import (
	"context"
	"hash/maphash"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// groupFinder finds possible groups: znodes that have only ephemeral children. Detecting an ephemeral znode
// requires its Stat, which costs the server ten times as much as listing its name. groupFinder therefore
// probes (reads the Stat of) just one child per parent, and only if all the children are leaves.
type groupFinder struct {
	conn          *ops.Conn
	seed          maphash.Seed
	ancestors     []parentZnode // stack of the parent znodes that the walk is currently in
	pendingProbes []parentZnode
	shapes        map[shape]probeResults
	groupPaths    []string
}

// parentZnode is a znode with children.
type parentZnode struct {
	shape         shape
	cannotBeGroup bool
	firstChild    string // path of the first readable child
}

// shape identifies parent znodes that have the same depth and the same child names.
type shape struct {
	depth     int
	namesHash uint64 // order-independent hash of the child names
}

// probeResults summarizes the probes of one shape.
type probeResults struct {
	persistentCount int
	sawEphemeral    bool
}

const (
	probeBatchSize = 200
	// A shape is no longer probed after maxProbesPerShape persistent children and no ephemeral child. Kafka and
	// ClickHouse repeat the same shape for each partition or part. A tree whose subtrees all differ needs a probe
	// for each of them, so its search takes several times longer.
	maxProbesPerShape = 100
)

func newGroupFinder(conn *ops.Conn) *groupFinder {
	return &groupFinder{conn: conn, seed: maphash.MakeSeed(), shapes: make(map[shape]probeResults)}
}

// visit processes the next znode of a depth-first walk. recognized means that its children belong to another
// recipe.
func (g *groupFinder) visit(ctx context.Context, v *ops.Visit, recognized bool) error {
	g.popTo(v.Depth)
	if v.Depth > 0 {
		parent := &g.ancestors[v.Depth-1]
		parent.cannotBeGroup = parent.cannotBeGroup || len(v.Children) > 0
		if parent.firstChild == "" && v.Err == nil {
			parent.firstChild = v.Path
		}
	}

	if len(v.Children) > 0 {
		next := parentZnode{shape: shape{depth: v.Depth}, cannotBeGroup: recognized}
		for _, name := range v.Children {
			next.shape.namesHash += maphash.String(g.seed, name) // a sum does not depend on the order
		}
		g.ancestors = append(g.ancestors, next)
	}

	if len(g.pendingProbes) < probeBatchSize {
		return nil
	}
	return g.probe(ctx)
}

// popTo pops the ancestors at this depth and deeper, and queues the possible groups for probing.
func (g *groupFinder) popTo(depth int) {
	for _, f := range g.ancestors[depth:] {
		known := g.shapes[f.shape]
		isData := known.persistentCount >= maxProbesPerShape && !known.sawEphemeral
		if !f.cannotBeGroup && f.firstChild != "" && !isData {
			g.pendingProbes = append(g.pendingProbes, f)
		}
	}
	g.ancestors = g.ancestors[:depth]
}

// probe reads one child of each queued parent, and keeps the parent if the child is ephemeral or has just
// disappeared.
func (g *groupFinder) probe(ctx context.Context) error {
	paths := make([]string, len(g.pendingProbes))
	for i, f := range g.pendingProbes {
		paths[i] = f.firstChild
	}

	children, err := g.conn.ReadAll(ctx, paths, wantStat)
	for i, child := range children {
		known := g.shapes[g.pendingProbes[i].shape]
		if child.Err == nil && child.Stat.EphemeralOwner == 0 {
			known.persistentCount++
		} else {
			known.sawEphemeral = true
			// The path is cloned because the walk's paths share memory.
			g.groupPaths = append(g.groupPaths, strings.Clone(ops.Parent(paths[i])))
		}
		g.shapes[g.pendingProbes[i].shape] = known
	}

	g.pendingProbes = g.pendingProbes[:0]
	return err
}

// finish returns the paths of the possible groups, after the last visit.
func (g *groupFinder) finish(ctx context.Context) ([]string, error) {
	g.popTo(0)
	err := g.probe(ctx)
	return g.groupPaths, err
}
