package admin

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
)

// sessionJSON is the JSON and YAML form of a session and its connection.
type sessionJSON struct {
	Session     string      `json:"session"`
	Client      string      `json:"client,omitempty"` // empty: the session is disconnected and has not expired yet
	Server      string      `json:"server,omitempty"`
	Since       *time.Time  `json:"since,omitempty"`
	Timeout     int64       `json:"timeout_ms,omitempty"`
	Requests    metricValue `json:"requests"`
	Outstanding metricValue `json:"outstanding"`
	LastOp      string      `json:"last_op,omitempty"`
	Latency     metricValue `json:"latency_ms"`
	Ephemerals  []string    `json:"ephemerals"`
	Watches     watchList   `json:"watches"`
}

// watchList is nil if the session's server does not list watches. Unlike other nil slices, it is then encoded as null.
type watchList []string

func (l watchList) MarshalJSONTo(enc *jsontext.Encoder) error {
	return json.MarshalEncode(enc, []string(l), json.FormatNilSliceAsNull(true))
}

func newSessions(a *cli.App) *cobra.Command {
	var p sourceFlags
	cmd := &cobra.Command{
		Use:        "sessions [SESSION]",
		Aliases:    []string{"clients", "connections", "session"},
		SuggestFor: []string{"client"},
		Short:      "List client sessions with their ephemeral znodes and watches",
		Long: `List the clients of an ensemble, with their servers, ephemeral znodes and watches.

Specify SESSION to list the paths of that session's ephemeral znodes and watches. These paths ignore
any chroot. If a session has no client address, the client is either disconnected or connected to a
server that zooctl did not query.

The servers must allow the four-letter words cons, dump and wchc. Alternatively, pass --admin-port
if their AdminServers are enabled (admin.enableServer=true).
If dump is unavailable, zooctl scans the tree to find the owners of ephemeral znodes. An unreadable
znode then makes the command fail, unless the znode is outside the chroot.`,
		Example: `  zooctl sessions
  zooctl sessions 0x100001f2b3c0001`,
		GroupID:     cli.GroupHealth,
		Annotations: spec.Reads(spec.Word.Optional(), spec.IfEmpty("no other session")),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
			defer cancel()

			all, scanErr, err := findSessions(ctx, a, p)
			if err != nil {
				// If the queries were cancelled, report that instead of servers that are down.
				return cmp.Or(context.Cause(ctx), err)
			}

			if len(args) == 0 || args[0] == "ls" || args[0] == "list" { // accepted for consistency with 'context ls'
				return cmp.Or(a.IO.Print(render.Table[sessionJSON]{Rows: render.Rows(all), Columns: sessionColumns}), scanErr)
			}

			id, err := parseSession(cmd, args[0])
			if err != nil {
				return err
			}
			i := slices.IndexFunc(all, func(s sessionJSON) bool { return s.Session == formatSessionID(id) })
			if i < 0 {
				return noSessionError(cmd, id)
			}
			return cmp.Or(a.IO.Print(sessionPathsView(all[i])), scanErr)
		},
	}

	p.registerAdminPort(cmd.PersistentFlags())
	p.registerDiscover(cmd.PersistentFlags())
	cmd.AddCommand(newSessionsKill(a, &p))
	spec.RateFlag(cmd)

	return cmd
}

func formatSessionID(id int64) string { return fmt.Sprintf("0x%x", uint64(id)) }

// parseSession parses a session ID as printed by the servers and by 'stat'.
func parseSession(cmd *cobra.Command, s string) (int64, error) {
	id, err := strconv.ParseUint(s, 0, 64)
	if err != nil || id == 0 {
		return 0, cli.UsageErrorf(cmd, "%q is not a session ID; specify an ID such as 0x100001f2b3c0001", s)
	}
	return int64(id), nil
}

// findSessions lists the sessions of the selected ensemble, and prints notices about information that the
// servers did not provide. scanErr is non-nil if some znodes could not be read during the search for
// ephemeral znodes. The list is still usable in that case.
func findSessions(ctx context.Context, a *cli.App, p sourceFlags) (all []sessionJSON, scanErr, err error) {
	cfg, err := a.Sessions.DialConfig(ctx, 0)
	if err != nil {
		return nil, nil, err
	}

	list, err := sessions.Find(ctx, p.healthConfig(cfg))
	for _, note := range list.Notes {
		a.IO.Notice(note)
	}

	for _, s := range list.Sessions {
		all = append(all, newSessionJSON(s))
	}
	return all, list.Unread.OrNil(), err
}

func newSessionJSON(s sessions.Session) sessionJSON {
	shown := sessionJSON{
		Session:     formatSessionID(s.ID),
		Server:      s.Server,
		Ephemerals:  s.Ephemerals,
		Watches:     s.Watches,
		Requests:    unreported,
		Outstanding: unreported,
		Latency:     unreported,
	}
	if c := s.Client; c != nil {
		shown.Client = c.Address
		shown.Since = new(c.Since.UTC())
		shown.Timeout = c.Timeout.Milliseconds()
		shown.LastOp = c.LastOp
		shown.Requests = metricValue(c.Received)
		shown.Outstanding = metricValue(c.Outstanding)
		shown.Latency = metricValue(millis(c.AvgLatency))
	}
	return shown
}

var sessionColumns = []render.Column[sessionJSON]{
	{Name: "session", Cell: func(s sessionJSON) any { return s.Session }},
	{Name: "client", Cell: func(s sessionJSON) any { return orDash(s.Client) }},
	{Name: "server", Cell: func(s sessionJSON) any { return orDash(s.Server) }},
	{Name: "ephemerals", Cell: func(s sessionJSON) any { return len(s.Ephemerals) }},
	{
		Name: "watches",
		Cell: func(s sessionJSON) any {
			if s.Watches == nil {
				return "-"
			}
			return len(s.Watches)
		},
	},
	{
		Name: "since",
		Cell: func(s sessionJSON) any {
			if s.Since == nil {
				return "-"
			}
			return *s.Since
		},
	},
	{
		Name: "timeout",
		Cell: func(s sessionJSON) any {
			if s.Timeout == 0 {
				return "-"
			}
			return render.Span(time.Duration(s.Timeout) * time.Millisecond)
		},
	},
	{
		Name: "requests",
		Wide: true,
		Cell: func(s sessionJSON) any {
			if s.Client == "" {
				return "-"
			}
			return int64(s.Requests)
		},
	},
	{Name: "last", Wide: true, Cell: func(s sessionJSON) any { return orDash(s.LastOp) }},
	{
		Name: "latency",
		Wide: true,
		Cell: func(s sessionJSON) any {
			if s.Client == "" {
				return "-"
			}
			return fmt.Sprintf("%.1fms", float64(s.Latency))
		},
	},
}

// sessionPathsView lists a session's ephemeral znodes and watches.
func sessionPathsView(s sessionJSON) render.View {
	type row struct{ kind, path string }
	var rows []row
	for _, path := range s.Ephemerals {
		rows = append(rows, row{"ephemeral", path})
	}
	for _, path := range s.Watches {
		rows = append(rows, row{"watch", path})
	}

	return render.Listed[row]{
		Value: s,
		Rows:  render.Rows(rows),
		Columns: []render.Column[row]{
			{Name: "held", Cell: func(r row) any { return r.kind }},
			{Name: "path", Cell: func(r row) any { return render.Path(r.path) }},
		},
	}
}
