package localcluster

import (
	"context"
	"slices"
)

// Pause suspends servers with SIGSTOP. Their connections stay open but get no answers, as if the machine hung.
// It returns when the processes have stopped.
func (c *Cluster) Pause(ctx context.Context, nodes []string) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "pause", Nodes: nodes})
}

// Resume resumes paused servers. It waits until they serve requests or, if there is no quorum, until they are
// running.
func (c *Cluster) Resume(ctx context.Context, nodes []string) (Status, error) {
	return c.callSupervisor(ctx, controlRequest{Op: "resume", Nodes: nodes})
}

func (s *supervisor) pause(ctx context.Context, selectors []string) error {
	nodes, err := s.selectNodes(ctx, selectors, s.isActive)
	if err != nil {
		return err
	}

	return s.forEachNode(nodes, func(n *node) error {
		s.mu.Lock()
		p := n.proc
		if n.state != "running" || p.hasExited() {
			s.mu.Unlock()
			return nil // already paused or down
		}
		n.state = "paused"
		s.mu.Unlock()

		if err := p.pause(ctx); err != nil && !p.hasExited() {
			return err
		}
		s.logEvent("pause", n, "")
		return nil
	})
}

func (s *supervisor) resume(ctx context.Context, selectors []string) error {
	nodes, err := s.selectIdleNodes(ctx, selectors, s.isPaused, "paused")
	if err != nil {
		return err
	}
	return s.resumeNodes(ctx, nodes)
}

// resumeNodes resumes any of nodes that are paused and waits for them to recover.
func (s *supervisor) resumeNodes(ctx context.Context, nodes []*node) error {
	var resumed []*node
	for _, n := range nodes {
		if !s.isPaused(n) {
			continue
		}

		// Queue the current link faults before the server resumes and can send anything.
		wait, err := s.sendFaults(n)
		if err != nil {
			return err
		}

		s.mu.Lock()
		p := n.proc
		n.state = "running"
		s.mu.Unlock()
		if err := resumeProcess(p.cmd.Process); err != nil && !p.hasExited() {
			return err
		}
		s.logEvent("resume", n, "")

		if err := wait(ctx); err != nil {
			return err
		}
		resumed = append(resumed, n)
	}

	return s.awaitRecovery(ctx, resumed)
}

// isPaused reports whether the server is suspended.
func (s *supervisor) isPaused(n *node) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return n.state == "paused" && !n.proc.hasExited()
}

// isActive reports whether the server is running and not paused.
func (s *supervisor) isActive(n *node) bool { return s.isRunning(n) && !s.isPaused(n) }

// awaitRecovery waits until every server that has a quorum is ready. The other servers in nodes only have to
// respond to a probe, unless they are paused.
func (s *supervisor) awaitRecovery(ctx context.Context, nodes []*node) error {
	serving := s.servingQuorum()
	if len(serving) > 0 {
		if err := s.awaitReady(ctx, serving); err != nil {
			return err
		}
	}

	ctx, cancel := context.WithTimeout(ctx, operationTimeout)
	defer cancel()
	return s.forEachNode(nodes, func(n *node) error {
		if slices.Contains(serving, n) || s.isPaused(n) {
			return nil
		}
		return s.awaitSrvrAnswer(ctx, n, func(srvrAnswer) bool { return true })
	})
}
