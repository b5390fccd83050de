package consensus

// Learners returns, on the leader, the followers and observers that are connected and that it has heard from, and
// the number of servers that still receive the log after they have left the ensemble.
func (n *Node) Learners() (all []Peer, left int) {
	if n.status.Load().Role != "leader" {
		return nil, 0
	}
	links := *n.links.Load()
	for _, m := range n.members.Load().now {
		switch l := links[m.ID]; {
		case l == nil || !l.up.Load() || n.ticks.Load()-l.lastFrameTick.Load() > electionTicks:
		case m.left:
			left++
		default:
			all = append(all, m.Peer)
		}
	}
	return all, left
}
