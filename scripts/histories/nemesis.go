package histories

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/chaos"
	"github.com/zooctl/zooctl/localcluster"
)

// nemesis injects a schedule of faults, like Jepsen's nemesis, and records them for the checks.
type nemesis struct {
	cluster  *localcluster.Cluster
	schedule iter.Seq[chaos.Round]
	log      *recorder
	actions  []string // timestamped log of its actions
	faults   []span   // from the start of each fault until it is healed
	kills    int      // number of kill faults
	killed   int      // total number of servers killed
}

// run injects rounds of faults, and heals them after each round. It stops when enough returns true or the
// context deadline is done. It returns an error if a server does not recover.
func (n *nemesis) run(ctx, deadline context.Context, enough func() bool) error {
	for round := range n.schedule {
		if deadline.Err() != nil || enough() {
			break
		}

		from := n.log.now()
		for _, f := range round.Faults {
			err := n.inject(ctx, f)
			n.actions = append(n.actions, fmt.Sprintf("%v %v: %v", n.log.now(), f, err))
			if err != nil && !errors.Is(err, localcluster.ErrNoNode) { // ErrNoNode means that no server was selected, as with "leader" during an election
				return fmt.Errorf("%v: %w", f, err)
			}
			await.Sleep(deadline, f.Lasts)
		}

		if err := chaos.Mend(ctx, n.cluster, round); err != nil {
			return err
		}
		n.actions = append(n.actions, fmt.Sprint(n.log.now(), " all is well"))
		n.faults = append(n.faults, span{from, n.log.now()})
		await.Sleep(deadline, round.Rest)
	}
	return nil
}

// inject applies a fault and updates the kill counters.
func (n *nemesis) inject(ctx context.Context, f chaos.Fault) error {
	if f.Kind != chaos.Kill {
		_, err := chaos.Inject(ctx, n.cluster, f)
		return err
	}

	before, err := n.cluster.Status(ctx)
	if err != nil {
		return err
	}
	after, err := chaos.Inject(ctx, n.cluster, f)
	if err == nil {
		n.kills++
		n.killed += countRunning(before) - countRunning(after)
	}
	return err
}

func countRunning(st localcluster.Status) (count int) {
	for _, node := range st.Nodes {
		if node.PID != 0 {
			count++
		}
	}
	return count
}
