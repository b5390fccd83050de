package chaos

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/localcluster"
)

// Inject applies a fault to the cluster. f.Servers must contain [localcluster.Selectors].
func Inject(ctx context.Context, c *localcluster.Cluster, f Fault) (localcluster.Status, error) {
	cut := localcluster.CutOptions{OneWay: f.OneWay}
	switch f.Kind {
	case Kill:
		return c.Kill(ctx, f.Servers)
	case Restart:
		if status, err := c.Stop(ctx, f.Servers); err != nil {
			return status, err
		}
		return c.Start(ctx, []string{"all"})
	case Pause:
		return c.Pause(ctx, f.Servers)
	case Isolate:
		return c.Isolate(ctx, f.Servers, cut)
	case Partition:
		return c.Partition(ctx, [][]string{f.Servers}, cut)
	}
	return localcluster.Status{}, errors.New("unknown fault " + string(f.Kind))
}

// Mend reverts the faults of a round and waits until all servers serve requests again.
func Mend(ctx context.Context, c *localcluster.Cluster, r Round) error {
	start := func(ctx context.Context) (localcluster.Status, error) { return c.Start(ctx, []string{"all"}) }
	steps := []func(context.Context) (localcluster.Status, error){start, c.Heal}
	if r.HealFirst {
		slices.Reverse(steps)
	}
	for _, step := range steps {
		if _, err := step(ctx); err != nil {
			return fmt.Errorf("a server did not restart: %w", err)
		}
	}
	return nil
}
