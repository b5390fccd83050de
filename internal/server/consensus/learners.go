package consensus

// Learners returns the connected, recently active followers and observers, and the number of removed servers
// that still receive the log. It returns nothing unless this node is the leader.
func (n *Node) Learners() (all []Peer, left int) {
	if n.status.Load().Role != "leader" {
		return nil, 0
	}

	links := *n.links.Load()
	for _, m := range n.members.Load().current {
		switch l := links[m.ID]; {
		case l == nil || !l.up.Load() || n.ticks.Load()-l.lastFrameTick.Load() > electionTicks:
		case m.removed:
			left++
		default:
			all = append(all, m.Peer)
		}
	}
	return all, left
}
