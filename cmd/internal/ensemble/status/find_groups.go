package status

import (
	"context"
	"hash/maphash"
	"strings"

	"github.com/zooctl/zooctl/ops"
)

// groupFinder finds the znodes that may have only ephemeral children. Names do not show that, and a Stat costs a
// server ten times as much as a name. So it probes one child, and only if no child has children.
type groupFinder struct {
	conn   *ops.Conn
	seed   maphash.Seed
	above  []folder // the parents of the last znode
	probes []folder
	shapes map[shape]probed
	found  []string
}

// folder is a znode with children.
type folder struct {
	shape   shape
	noGroup bool
	child   string // the path of the first one that can be read
}

// shape is the same for folders at one depth that have children with the same names.
type shape struct {
	depth int
	names uint64 // a hash
}

// probed is what the probes of a shape have found.
type probed struct {
	persistent int
	ephemeral  bool
}

const (
	probeBatch = 200
	// After shapeSample persistent children and no ephemeral one, a shape counts as data. Kafka and ClickHouse
	// have such a folder for each partition or part.
	shapeSample = 100
)

func newGroupFinder(conn *ops.Conn) *groupFinder {
	return &groupFinder{conn: conn, seed: maphash.MakeSeed(), shapes: make(map[shape]probed)}
}

// visit takes the next znode of a walk. With named, its children belong to another recipe.
func (g *groupFinder) visit(ctx context.Context, v *ops.Visit, named bool) error {
	g.leave(v.Depth)
	if v.Depth > 0 {
		parent := &g.above[v.Depth-1]
		parent.noGroup = parent.noGroup || len(v.Children) > 0
		if parent.child == "" && v.Err == nil {
			parent.child = v.Path
		}
	}
	if len(v.Children) > 0 {
		next := folder{shape: shape{depth: v.Depth}, noGroup: named}
		for _, name := range v.Children {
			next.shape.names += maphash.String(g.seed, name) // in any order
		}
		g.above = append(g.above, next)
	}
	if len(g.probes) < probeBatch {
		return nil
	}
	return g.probe(ctx)
}

// leave ends the folders from a depth on.
func (g *groupFinder) leave(depth int) {
	for _, f := range g.above[depth:] {
		known := g.shapes[f.shape]
		isData := known.persistent >= shapeSample && !known.ephemeral
		if !f.noGroup && f.child != "" && !isData {
			g.probes = append(g.probes, f)
		}
	}
	g.above = g.above[:depth]
}

// probe keeps the folders with a child that is ephemeral, or has just left.
func (g *groupFinder) probe(ctx context.Context) error {
	paths := make([]string, len(g.probes))
	for i, f := range g.probes {
		paths[i] = f.child
	}
	children, err := g.conn.ReadAll(ctx, paths, wantStat)
	for i, child := range children {
		known := g.shapes[g.probes[i].shape]
		if child.Err == nil && child.Stat.EphemeralOwner == 0 {
			known.persistent++
		} else {
			known.ephemeral = true
			g.found = append(g.found, strings.Clone(ops.Parent(paths[i]))) // the paths of a walk share their memory
		}
		g.shapes[g.probes[i].shape] = known
	}
	g.probes = g.probes[:0]
	return err
}

// finish returns the paths of the possible groups, after the last visit.
func (g *groupFinder) finish(ctx context.Context) ([]string, error) {
	g.leave(0)
	err := g.probe(ctx)
	return g.found, err
}
