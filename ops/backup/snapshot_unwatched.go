package backup

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/zooctl/zooctl/ops"
)

// maxAtOnceZnodes limits a subtree that is read in one multiRead.
const maxAtOnceZnodes = 5000

var errNotAtOnce = errors.New("the subtree cannot be read in one multiRead")

// settleWithoutWatch makes the snapshot consistent on servers without persistent watches. It reads a small subtree in
// one multiRead. Any other subtree must not change between two scans, and is then the state of the moment between them.
//
// A multiRead is atomic on ClickHouse Keeper too, which holds the same mutex while it commits a write and while it
// answers a read (process_and_responses_lock in KeeperStateMachine).
func (s *snapshot) settleWithoutWatch(ctx context.Context, searchTime time.Duration, p Progress) error {
	znodes, err := s.readAtOnce(ctx, searchTime)
	if errors.Is(err, errNotAtOnce) {
		s.zxid = math.MaxInt64 // no change is later
		return s.verify(ctx, p)
	}
	if err != nil {
		return err
	}

	s.changed = znodes
	s.spool.empty()
	return nil
}

// readAtOnce reads all known znodes and their child lists in one multiRead, which is a candidate. A listed child that
// was not known is owed. If the next multiRead does not find it unchanged, that one is the new candidate.
func (s *snapshot) readAtOnce(ctx context.Context, searchTime time.Duration) (map[string]*ops.Visit, error) {
	known := make(map[string]*ops.Visit)
	size := 0
	for v, err := range s.spool.read {
		if err != nil {
			return nil, err
		}

		known[v.Path] = &v
		size += len(v.Data)
		if len(known) > maxAtOnceZnodes || size > maxRoundReplyBytes {
			return nil, errNotAtOnce
		}
	}

	var last *atOnceState
	for deadline := time.Now().Add(searchTime); time.Now().Before(deadline); {
		read, err := s.readKnown(ctx, known)
		if err != nil {
			return nil, err
		}
		if last != nil && s.completeAtOnce(last, read) {
			return last.znodes, nil
		}

		last = &atOnceState{znodes: make(map[string]*ops.Visit)}
		s.collect(last, read, s.tree.Path)
		if !last.hasGaps && len(last.owed) == 0 {
			return last.znodes, nil
		}
		known = maps.Clone(last.znodes)
	}
	return nil, s.busyError()
}

// atOnceState is the subtree as one multiRead has seen it.
type atOnceState struct {
	znodes  map[string]*ops.Visit // an owed or omitted znode has only its path
	zxid    int64                 // the highest in the Stats, which does not rely on the zxid of the reply
	owed    []string
	hasGaps bool // an ACL or a child list is missing
}

// readKnown reads znodes in one multiRead, with the child lists of those that have had children.
func (s *snapshot) readKnown(ctx context.Context, known map[string]*ops.Visit) (map[string]*ops.Visit, error) {
	var paths, listPaths, aclPaths []string
	replyBytes := 0
	for _, path := range slices.Sorted(maps.Keys(known)) {
		v := known[path]
		if s.omit.covers(path) {
			continue
		}

		paths = append(paths, path)
		replyBytes += len(v.Data) + len(path)
		if v.Stat.Cversion != 0 || v.Stat.NumChildren != 0 {
			listPaths = append(listPaths, path)
		}
		if s.lacksACL(v) && len(aclPaths) < maxRoundACLs {
			aclPaths = append(aclPaths, path)
		}
	}
	if len(paths) == 0 || len(paths) > maxAtOnceZnodes || replyBytes > maxRoundReplyBytes {
		return nil, errNotAtOnce
	}

	// Two scans need neither multiRead nor one connection, and they report any error that persists.
	c, acls, err := s.events.ReadAtOnce(ctx, paths, listPaths, aclPaths)
	if err != nil {
		return nil, errNotAtOnce
	}

	read := byPath(c.Values)
	if root := read[s.tree.Path]; errors.Is(root.Err, ops.ErrNoNode) {
		return nil, &ops.Error{Op: "ls", Path: root.Path, Err: root.Err}
	}

	fresh := byPath(acls)
	for path, v := range read {
		adoptACL(v, fresh[path], known[path])
	}
	for _, list := range c.Lists {
		read[list.Path].Children = list.Children
	}
	return read, nil
}

// collect adds the znode at path and its listed descendants to state.
func (s *snapshot) collect(state *atOnceState, read map[string]*ops.Visit, path string) {
	v := read[path]
	if v == nil {
		state.znodes[path] = &ops.Visit{Path: path}
		if !s.omit.covers(path) {
			state.owed = append(state.owed, path)
		}
		return
	}

	state.znodes[path] = v
	state.zxid = max(state.zxid, lastZxid(v.Stat))
	if s.lacksACL(v) || (v.Stat.NumChildren > 0 && len(v.Children) == 0) {
		state.hasGaps = true
		s.noteSpoiler(path)
	}

	for _, name := range v.Children {
		if child := ops.Join(path, name); !s.isReserved(child) {
			s.collect(state, read, child)
		}
	}
}

// completeAtOnce adds the owed znodes to state, and reports whether all of them were as at its zxid. On ClickHouse
// Keeper, no zxid dates the deletion of a child, so they must never have had children.
func (s *snapshot) completeAtOnce(state *atOnceState, read map[string]*ops.Visit) bool {
	complete := !state.hasGaps
	for _, path := range state.owed {
		v := read[path]
		hadChildren := v.Stat.Cversion != 0 || v.Stat.NumChildren != 0
		hasUndatedACL := s.lacksACL(v) || (v.Stat.Aversion != 0 && !s.tree.NoACL)
		if v.Err != nil || lastZxid(v.Stat) > state.zxid || hadChildren || hasUndatedACL {
			complete = false
			s.noteSpoiler(path)
		}
		state.znodes[path] = v
	}
	return complete
}
