package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// session is a session with its connection in JSON and YAML.
type session struct {
	Session     string     `json:"session"`
	Client      string     `json:"client,omitempty"` // empty: the session is disconnected and has not expired yet
	Server      string     `json:"server,omitempty"`
	Since       *time.Time `json:"since,omitempty"`
	Timeout     int64      `json:"timeout_ms,omitempty"`
	Requests    number     `json:"requests"`
	Outstanding number     `json:"outstanding"`
	LastOp      string     `json:"last_op,omitempty"`
	Latency     number     `json:"latency_ms"`
	Ephemerals  []string   `json:"ephemerals"`
	Watches     []string   `json:"watches"` // nil: its server does not list them
}

func newSessions(a *cli.App) *cobra.Command {
	var p sources
	cmd := &cobra.Command{
		Use:   "sessions [SESSION]",
		Short: "Show which clients are connected where, and what they hold",
		Long: `Sessions lists the session of each client, with the server that it is connected to and how many
ephemeral znodes and watches it holds. A session without a client is on a server that was not
asked, or has lost its connection and has not expired yet. With a SESSION it lists the paths that
this session holds. They are absolute, without regard to a chroot.

It takes the four-letter words cons, dump and wchc, or the AdminServers with --admin-port. Where
dump is not allowed, sessions finds the owners of ephemeral znodes by reading the tree.`,
		Example: `  zooctl sessions
  zooctl sessions 0x100001f2b3c0001`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(spec.Word.Optional(), spec.Walks),
		RunE: func(cmd *cobra.Command, args []string) error {
			var hidden ops.Failures
			all, err := findSessions(cmd.Context(), a, p, &hidden)
			if err != nil {
				return err
			}
			if len(args) == 0 {
				return cmp.Or(a.Print(render.Table[session]{Rows: render.Rows(all), Columns: sessionColumns}), hidden.OrNil())
			}
			id, err := parseSession(cmd, args[0])
			if err != nil {
				return err
			}
			i := slices.IndexFunc(all, func(s session) bool { return s.Session == sessionID(id) })
			if i < 0 {
				return noSession(cmd, id)
			}
			return cmp.Or(a.Print(held(all[i])), hidden.OrNil())
		},
	}
	p.adminFlag(cmd.PersistentFlags())
	p.discoverFlag(cmd.PersistentFlags())
	cmd.AddCommand(newSessionsKill(a, &p))
	return cmd
}

func sessionID(id int64) string { return fmt.Sprintf("0x%x", uint64(id)) }

// parseSession reads the id of a session as servers and 'stat' write it.
func parseSession(cmd *cobra.Command, s string) (int64, error) {
	id, err := strconv.ParseUint(s, 0, 64)
	if err != nil || id == 0 {
		return 0, cli.UsageErrorf(cmd, "%s is not a session: want its id, such as 0x100001f2b3c0001", s)
	}
	return int64(id), nil
}

// findSessions asks all servers for their clients, watches and ephemeral znodes. If it has to read the tree,
// it adds unreadable znodes to hidden.
func findSessions(ctx context.Context, a *cli.App, p sources, hidden *ops.Failures) ([]session, error) {
	m, err := monitor(ctx, a, p)
	if err != nil {
		return nil, err
	}
	defer m.Close()
	s := m.Sample(ctx, health.Detail{Clients: true, Holdings: true}).Picture()
	if err := noneServes(&s.Sample); err != nil {
		return nil, err
	}
	all := make(map[int64]*session)
	of := func(id int64) *session {
		if all[id] == nil {
			all[id] = &session{Session: sessionID(id), Ephemerals: []string{}, Watches: []string{}, Requests: unreported, Outstanding: unreported, Latency: unreported}
		}
		return all[id]
	}
	for _, server := range s.Servers {
		for _, c := range server.Clients {
			of(c.Session).connect(c, server.Address)
		}
		for id, h := range server.Holdings {
			x := of(id)
			x.Watches = append(x.Watches, h.Watches...)
			if len(x.Ephemerals) == 0 { // each server lists those of the whole ensemble
				x.Ephemerals = append(x.Ephemerals, h.Ephemerals...)
			}
		}
	}
	if missing(s, "dump") {
		if err := findEphemerals(ctx, a, hidden, func(id int64, path string) { of(id).Ephemerals = append(of(id).Ephemerals, path) }); err != nil {
			return nil, err
		}
	}
	markUnknownWatches(s, all)
	for _, note := range clientNotes(s, s) {
		a.Notice(note)
	}
	var found []session
	for id, x := range all {
		if s.IsClient(id) {
			found = append(found, *x)
		}
	}
	slices.SortFunc(found, func(x, y session) int {
		return cmp.Or(cmp.Compare(x.Server, y.Server), cmp.Compare(x.Session, y.Session))
	})
	return found, nil
}

// markUnknownWatches marks the sessions that may be on a server that has not listed its watches.
func markUnknownWatches(p *health.Picture, all map[int64]*session) {
	silent := lacking(p, "wchc")
	partial := len(silent) > 0 || p.Unasked() > 0 || slices.ContainsFunc(p.Servers, func(x health.Server) bool { return x.Err != nil })
	for _, x := range all {
		if len(x.Watches) == 0 && ((x.Server == "" && partial) || slices.Contains(silent, x.Server)) {
			x.Watches = nil
		}
	}
}

func (s *session) connect(c ops.Client, server string) {
	s.Client = c.Address
	s.Server = server
	s.Timeout = c.Timeout.Milliseconds()
	s.Requests = number(c.Received)
	s.Outstanding = number(c.Outstanding)
	s.LastOp = c.LastOp
	s.Latency = number(millis(c.AvgLatency))
	since := c.Since.UTC()
	s.Since = &since
}

// noneServes returns an error if no server serves clients. It prefers "no quorum" to "down", which explains
// less.
func noneServes(s *health.Sample) error {
	if slices.ContainsFunc(s.Servers, func(x health.Server) bool { return x.Err == nil }) {
		return nil
	}
	x := s.Servers[max(0, slices.IndexFunc(s.Servers, func(x health.Server) bool { return errors.Is(x.Err, ops.ErrNoQuorum) }))]
	return &ops.Error{Op: "connect", Path: x.Address, Err: fmt.Errorf("%w: %w", ops.ErrNoServer, x.Err)}
}

// findEphemerals reads the tree, and names the owner of each ephemeral znode.
func findEphemerals(ctx context.Context, a *cli.App, hidden *ops.Failures, found func(id int64, path string)) error {
	cfg, err := a.DialConfig(ctx, 0)
	if err != nil {
		return err
	}
	cfg.Chroot = "" // servers list absolute paths, and sessions hold znodes outside the chroot, too
	conn, err := ops.Dial(ctx, cfg)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }() // it holds nothing
	for v, err := range conn.Scan(ctx, "/", ops.ScanOptions{Stat: true}) {
		if err != nil {
			return err
		}
		if v.Err != nil {
			if err := hidden.Add(&ops.Error{Op: "sessions", Path: v.Path, Err: v.Err}); err != nil {
				return err
			}
			continue
		}
		if v.Stat.EphemeralOwner != 0 {
			found(v.Stat.EphemeralOwner, v.Path)
		}
	}
	return nil
}

var sessionColumns = []render.Column[session]{
	{Name: "session", Cell: func(s session) any { return s.Session }},
	{Name: "client", Cell: func(s session) any { return orDash(s.Client) }},
	{Name: "server", Cell: func(s session) any { return orDash(s.Server) }},
	{Name: "ephemerals", Cell: func(s session) any { return len(s.Ephemerals) }},
	{Name: "watches", Cell: func(s session) any {
		if s.Watches == nil {
			return "-"
		}
		return len(s.Watches)
	}},
	{Name: "since", Cell: func(s session) any {
		if s.Since == nil {
			return "-"
		}
		return *s.Since
	}},
	{Name: "timeout", Cell: func(s session) any {
		if s.Timeout == 0 {
			return "-"
		}
		return render.Span(time.Duration(s.Timeout) * time.Millisecond)
	}},
	{Name: "requests", Wide: true, Cell: func(s session) any {
		if s.Client == "" {
			return "-"
		}
		return int64(s.Requests)
	}},
	{Name: "last", Wide: true, Cell: func(s session) any { return orDash(s.LastOp) }},
	{Name: "latency", Wide: true, Cell: func(s session) any {
		if s.Client == "" {
			return "-"
		}
		return fmt.Sprintf("%.1fms", float64(s.Latency))
	}},
}

// held lists the paths that a session holds.
func held(s session) render.View {
	type row struct{ kind, path string }
	var rows []row
	for _, path := range s.Ephemerals {
		rows = append(rows, row{"ephemeral", path})
	}
	for _, path := range s.Watches {
		rows = append(rows, row{"watch", path})
	}
	return render.Listed[row]{Value: s, Table: render.Table[row]{Rows: render.Rows(rows), Columns: []render.Column[row]{
		{Name: "held", Cell: func(r row) any { return r.kind }},
		{Name: "path", Cell: func(r row) any { return r.path }},
	}}}
}
