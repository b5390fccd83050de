package datadir

import (
	"cmp"
	"iter"
	"slices"
	"sort"

	"github.com/zooctl/zooctl/ops"
)

// recursiveDeletes detects recursive deletes in a stream of changes. Its memory use grows with the number of
// parent znodes, not with the number of deleted znodes.
type recursiveDeletes struct {
	runs  deleteRuns[deletesByParent]
	found []Deletion
}

// deletesByParent sums up a run's deletes under each parent znode that the run has not deleted yet.
type deletesByParent map[string]*deletedChildren

type deletedChildren struct {
	sum      Deletion   // total of all deletes below the parent
	subtrees []Deletion // deleted children whose descendants were deleted too
}

// Add processes the next change from the logs.
func (r *recursiveDeletes) Add(c *Change) {
	r.runs.onRunEnd = r.endRun
	run := r.runs.runOf(c)
	if run == nil {
		return
	}
	if *run == nil {
		*run = make(deletesByParent)
	}

	d := c.deletion()
	if children := (*run)[d.Path]; children != nil {
		d.First, d.Znodes = children.sum.First, children.sum.Znodes+1
		delete(*run, d.Path)
	}

	parent := ops.Parent(d.Path)
	if (*run)[parent] == nil {
		(*run)[parent] = &deletedChildren{}
	}
	siblings := (*run)[parent]
	siblings.sum.add(d)
	if d.Znodes > 1 {
		siblings.subtrees = append(siblings.subtrees, d)
	}
}

func (r *recursiveDeletes) endRun(run *deletesByParent) {
	for _, children := range *run {
		r.found = append(r.found, children.subtrees...)
	}
}

// All returns the outermost recursive deletes in the order of their start.
func (r *recursiveDeletes) All() []Deletion {
	r.runs.endAll()
	slices.SortFunc(r.found, func(a, b Deletion) int {
		return cmp.Or(cmp.Compare(a.First.Zxid, b.First.Zxid), cmp.Compare(a.Path, b.Path))
	})
	return r.found
}

// foldDeletions collapses the individual deletes of each Deletion into a single change with Subtree set.
func foldDeletions(changes iter.Seq2[*Change, error], deletions []Deletion) iter.Seq2[*Change, error] {
	type key struct {
		session int64
		path    string
	}
	byRoot := make(map[key][]*Deletion) // each list is in zxid order
	for i := range deletions {
		k := key{deletions[i].Session, deletions[i].Path}
		byRoot[k] = append(byRoot[k], &deletions[i])
	}

	deletionOf := func(c *Change) *Deletion {
		for path := c.Path; len(path) > 0 && c.isClientDelete(); path = parentOf(path) {
			list := byRoot[key{c.Session, string(path)}]
			i := sort.Search(len(list), func(i int) bool { return list[i].Last.Zxid >= c.Zxid })
			if i < len(list) && list[i].First.Zxid <= c.Zxid {
				return list[i]
			}
		}
		return nil
	}

	return func(yield func(*Change, error) bool) {
		shown := make(map[*Deletion]bool)
		for c, err := range changes {
			var d *Deletion
			if err == nil {
				d = deletionOf(c)
			}
			if shown[d] {
				continue
			}

			if d != nil {
				shown[d] = true
				c = &Change{Zxid: c.Zxid, Session: c.Session, Millis: c.Millis, Op: c.Op, Path: []byte(d.Path), Subtree: d}
			}
			if !yield(c, err) {
				return
			}
		}
	}
}
