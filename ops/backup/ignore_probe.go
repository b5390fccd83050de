package backup

import (
	"context"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/ops"
)

// Limits on the reads that probeIgnored makes. They are low because only a warning depends on the result.
const (
	maxProbedParents  = 8
	maxProbedChildren = 1000
)

// probeIgnored checks whether ignore patterns that matched nothing in the source match at the destination, to
// avoid a false "matches nothing" warning. It lists only a few znodes on the way to each pattern, so its cost
// does not grow with the destination.
func (i *importer) probeIgnored(ctx context.Context) error {
	tally := i.ignored.tally
	queue := []string{i.root}
	for n := 0; n < len(queue) && len(i.ignored.patterns) > 0 && tally.HasPendingPatterns(); n++ {
		if len(queue) > maxProbedParents {
			tally.NotePartialSearch()
			break
		}

		var names []string
		stat, err := i.conn.Stat(ctx, queue[n])
		if err == nil && stat.NumChildren > 0 && stat.NumChildren <= maxProbedChildren {
			names, _, err = i.conn.Children(ctx, queue[n])
		}
		if errors.Is(err, ops.ErrNoAuth) || stat.NumChildren > maxProbedChildren {
			tally.NotePartialSearch()
		} else if err != nil && !errors.Is(err, ops.ErrNoNode) {
			return err
		}

		for _, name := range names {
			child := ops.Join(queue[n], name)
			if !i.ignored.covers(child) && slices.ContainsFunc(i.ignored.patterns, func(p *pattern.Path) bool { return p.Reaches(child) }) {
				queue = append(queue, child)
			}
		}
	}
	return nil
}
