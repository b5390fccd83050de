package localcluster

import "context"

// Restart performs a rolling restart. It waits for each server to serve requests again before restarting the
// next, so that the ensemble keeps its quorum.
func (c *Cluster) Restart(ctx context.Context, nodes []string) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "restart", Nodes: nodes})
}

func (s *supervisor) rollingRestart(ctx context.Context, selectors []string) error {
	nodes, err := s.selectNodes(ctx, selectors, s.isRunning)
	if err != nil {
		return err
	}

	for _, n := range nodes {
		s.stopNode(n, "stopped") // no effect on a stopped server
		if err := s.relaunchNode(n); err != nil {
			return err
		}
		if err := s.awaitRecovery(ctx, []*node{n}); err != nil {
			return err
		}
	}
	return nil
}
