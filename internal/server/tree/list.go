package tree

// AllEphemerals returns the sorted paths of the ephemeral znodes of each session.
func (t *Tree) AllEphemerals() map[int64][]string {
	all := make(map[int64][]string)
	for id, s := range t.sessions {
		if len(s.ephemerals) > 0 {
			all[id] = s.ephemeralPaths("")
		}
	}
	return all
}

// SessionCount returns the number of sessions.
func (t *Tree) SessionCount() int { return len(t.sessions) }

// Succeed prepares t, which was loaded from a snapshot, to replace old; the name means "become the successor
// of". t keeps its own znodes and sessions and takes over old's membership. Later transactions get zxids
// higher than any in either tree.
//
// A session that exists in both trees gets its password from old. If the snapshot omits passwords, only such
// sessions can be resumed.
func (t *Tree) Succeed(old *Tree, term uint64) {
	t.zxid = max(t.zxid, old.nextZxid(term))
	t.members = old.members
	t.configVersion = old.configVersion
	t.pending = old.pending

	for id, s := range t.sessions {
		if was := old.sessions[id]; was != nil {
			s.Password = was.Password
		}
	}

	if n, was := t.Node(ConfigPath), old.Node(ConfigPath); n != nil && was != nil {
		t.dataSize += int64(len(was.data) - len(n.data))
		n.data, n.nodeMeta = was.data, was.nodeMeta
	}
}
