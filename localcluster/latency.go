package localcluster

import (
	"context"
	"time"

	"github.com/zooctl/zooctl/internal/text/errtext"
)

// maxDelay is the largest delay that [Cluster.Latency] accepts. It is far above the election timeout, which
// is about half a second.
const maxDelay = 10 * time.Second

// Latency delays all traffic between the given servers and their peers, in both directions. It returns when
// the delay is in effect. To remove the delay, call [Cluster.Heal] or pass a delay of 0.
func (c *Cluster) Latency(ctx context.Context, nodes []string, delay time.Duration) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "latency", Nodes: nodes, Delay: delay})
}

func (s *supervisor) setLatency(ctx context.Context, selectors []string, delay time.Duration) error {
	if err := s.engine.checkLinkFaults(); err != nil {
		return err
	}
	switch {
	case delay < 0 || delay > maxDelay:
		return errtext.New(ErrBadSpec, "invalid delay %v: must be between 0 and %v", delay, maxDelay)
	case len(s.nodes) == 1:
		return errtext.New(ErrBadSpec, "a single-server cluster has no links between servers")
	}

	nodes, err := s.selectNodes(ctx, selectors, anyNode)
	if err != nil {
		return err
	}

	return s.updateLinks(ctx, func(f linkFaults) {
		for _, n := range nodes {
			for _, other := range s.nodes {
				for _, w := range []directedLink{{n.id, other.id}, {other.id, n.id}} {
					if delay == 0 || other == n {
						delete(f.delays, w)
					} else {
						f.delays[w] = delay
					}
				}
			}
		}
	})
}
