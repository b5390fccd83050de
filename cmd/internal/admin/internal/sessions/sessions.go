// Package sessions lists an ensemble's sessions by merging the connections, watches and ephemeral znodes that
// each server reports.
package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// Session describes a client session: its connection, ephemeral znodes and watches.
type Session struct {
	ID         int64
	Client     *ops.Client // nil if the session is disconnected or its server did not list its clients
	Server     string      // address of the server that Client is connected to, or ""
	Ephemerals []string
	Watches    []string // watched paths; nil if the session's server did not list watches
}

// List holds the sessions of an ensemble, sorted by server and ID.
type List struct {
	Sessions []Session
	Notes    []string     // describe the information that the servers did not provide
	Unread   ops.Failures // znodes in the chroot that could not be read and may be ephemeral
}

// Find queries all servers for their sessions. If no server answers dump, it scans the tree to find the
// ephemeral znodes.
func Find(ctx context.Context, cfg health.Config) (List, error) {
	m := health.NewMonitor(cfg)
	defer m.Close()

	p := m.Sample(ctx, health.Detail{Clients: true, Holdings: true}).Picture()
	if err := CheckAnyServing(ctx, &p.Sample); err != nil {
		return List{}, err
	}

	list := List{Notes: ClientNotes(p, p)}
	var owned map[int64][]string
	if NoServerAnswered(p, "dump") {
		var err error
		if owned, err = readEphemerals(ctx, cfg.Ensemble, &list); err != nil {
			return List{}, err
		}
	}

	list.Sessions = mergeSessions(p, owned)
	return list, nil
}

// mergeSessions merges the per-server data in p into a list of sessions. owned supplies additional ephemeral znodes by
// session ID.
func mergeSessions(p *health.Picture, owned map[int64][]string) []Session {
	all := make(map[int64]*Session)
	sessionOf := func(id int64) *Session {
		if all[id] == nil {
			all[id] = &Session{ID: id, Ephemerals: []string{}, Watches: []string{}}
		}
		return all[id]
	}

	for _, server := range p.Servers {
		for _, c := range server.Clients {
			s := sessionOf(c.Session)
			s.Client, s.Server = &c, server.Address
		}
		for id, h := range server.Holdings {
			s := sessionOf(id)
			s.Watches = append(s.Watches, h.Watches...)
			if len(s.Ephemerals) == 0 { // take one list only: every server lists all ephemerals in the ensemble
				s.Ephemerals = append(s.Ephemerals, h.Ephemerals...)
			}
		}
	}

	for id, paths := range owned {
		sessionOf(id).Ephemerals = append(sessionOf(id).Ephemerals, paths...)
	}
	markUnknownWatches(p, all)

	var found []Session
	for id, s := range all {
		if p.IsClient(id) {
			found = append(found, *s)
		}
	}
	slices.SortFunc(found, func(x, y Session) int {
		return cmp.Or(cmp.Compare(x.Server, y.Server), cmp.Compare(uint64(x.ID), uint64(y.ID)))
	})
	return found
}

// markUnknownWatches sets Watches to nil, meaning unknown, for each session that has no listed watches and
// may be connected to a server that did not list any.
func markUnknownWatches(p *health.Picture, all map[int64]*Session) {
	silent := ServersNotAnswering(p, "wchc")
	partial := len(silent) > 0 || p.Unasked() > 0 || slices.ContainsFunc(p.Servers, func(x health.Server) bool { return x.Err != nil && !x.OnlyLeads() })
	for _, s := range all {
		if len(s.Watches) == 0 && ((s.Server == "" && partial) || slices.Contains(silent, s.Server)) {
			s.Watches = nil
		}
	}
}

// CheckAnyServing returns an error if no server is serving clients. If the servers failed differently, it
// prefers "no quorum" as the most informative cause. If --timeout has cancelled ctx, the error also
// matches [failure.ErrTimedOut].
func CheckAnyServing(ctx context.Context, s *health.Sample) error {
	if slices.ContainsFunc(s.Servers, func(x health.Server) bool { return x.Err == nil }) {
		return nil
	}
	x := s.Servers[max(0, slices.IndexFunc(s.Servers, func(x health.Server) bool { return errors.Is(x.Err, ops.ErrNoQuorum) }))]
	return failure.WithTimeoutCause(ctx, &ops.Error{Op: "connect", Path: x.Address, Err: fmt.Errorf("%w: %w", ops.ErrNoServer, x.Err)})
}

// readEphemerals scans the tree and returns its ephemeral znodes by owner session. It adds the unreadable znodes in
// the chroot to list.Unread. Those outside the chroot usually belong to other tenants, so they only get a note.
func readEphemerals(ctx context.Context, cfg ops.Config, list *List) (map[int64][]string, error) {
	// Servers list absolute paths, and sessions hold znodes outside the chroot, too.
	chroot := cfg.Chroot
	cfg.Chroot = ""
	conn, err := ops.Dial(ctx, cfg)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close() }() // the session owns no znodes, so a close error is harmless

	owned := make(map[int64][]string)
	var unread ops.Failures
	if err := scanEphemerals(ctx, conn, "/", owned, &unread); err != nil {
		return nil, err
	}

	// The scan cannot reach the chroot through an unreadable ancestor.
	hidesChroot := func(e *ops.Error) bool { return zpath.IsDescendant(chroot, e.Path) }
	if slices.ContainsFunc(unread, hidesChroot) {
		err := scanEphemerals(ctx, conn, chroot, owned, &unread)
		if err != nil && !errors.Is(err, ops.ErrNoNode) { // a missing chroot has no ephemeral znodes
			return nil, err
		}
	}

	var outside []string
	for _, e := range unread {
		if zpath.Within(e.Path, chroot) {
			list.Unread = append(list.Unread, e)
		} else {
			outside = append(outside, e.Path)
		}
	}
	if len(outside) > 0 {
		list.Notes = append(list.Notes, "not seen: ephemeral znodes outside the chroot, because the session may not read "+zpath.Summarize(outside))
	}
	return owned, nil
}

// scanEphemerals adds the ephemeral znodes at and below root to owned, and the unreadable znodes to unread.
func scanEphemerals(ctx context.Context, conn *ops.Conn, root string, owned map[int64][]string, unread *ops.Failures) error {
	for v, err := range conn.Scan(ctx, root, ops.ScanOptions{Stat: true}) {
		if err == nil && v.Err != nil {
			err = unread.Add(&ops.Error{Op: "sessions", Path: v.Path, Err: v.Err})
		}
		if err != nil {
			return err
		}

		owner := v.Stat.EphemeralOwner
		if owner != 0 && v.Err == nil {
			owned[owner] = append(owned[owner], v.Path)
		}
	}
	return nil
}
