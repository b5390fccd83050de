package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/screen"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// clientRow is a row of top's client table: the traffic, watches and ephemeral znodes of one connection.
type client struct {
	ops.Client
	server   string
	requests number
	holds    health.Holding
	unlisted bool // holdings may be incomplete, because wchc or dump was not answered
}

// buildClientRows returns a row for each client in sample s. Request rates are measured since the earlier
// sample. Watches and ephemeral znodes come from holdingsSample, which is refreshed less often.
func clientsOf(s, earlier, holders *health.Picture) []client {
	held, unlisted := heldBySession(holders), sessions.NotAnswering(holders, "wchc")
	noEphemerals := sessions.NoneAnswers(holders, "dump")
	before := make(map[string]ops.Client)
	for _, x := range earlier.Servers {
		for _, c := range x.Clients {
			before[x.Address+" "+c.Address] = c
		}
	}
	seconds := s.Time.Sub(earlier.Time).Seconds()
	var all []client
	for _, x := range s.Servers {
		for _, c := range x.Clients {
			if !s.IsClient(c.Session) {
				continue
			}
			requests := unreported
			if old, ok := before[x.Address+" "+c.Address]; ok && c.Received >= old.Received && seconds > 0 {
				requests = number(float64(c.Received-old.Received) / seconds)
			}
			all = append(all, client{c, x.Address, requests, held[c.Session], noEphemerals || slices.Contains(unlisted, x.Address)})
		}
	}
	return all
}

// lastOps maps the servers' abbreviated operation names to display names.
var lastOps = map[string]string{
	"PING": "ping", "SESS": "connect", "GETD": "get", "SETD": "set", "CREA": "create", "CREC": "create", "CRET": "create", "DELE": "delete",
	"EXIS": "exists", "GETC": "ls", "GETA": "acl get", "SETA": "acl set", "MULT": "txn", "SYNC": "sync", "SETW": "watch", "STW2": "watch",
	"ADDW": "watch", "CLOS": "close", "NA": "-",
}

func clientTable() screen.Table[client] {
	text := func(name string, width int, of func(client) string) screen.Column[client] {
		return screen.Column[client]{
			Name: name, Width: width,
			Cell:    func(c client) screen.Span { return screen.Span{Text: of(c)} },
			Compare: func(a, b client) int { return cmp.Compare(of(a), of(b)) },
		}
	}
	requests := text("REQ/S", 8, func(c client) string { return c.requests.String() })
	requests.Number, requests.Compare = true, func(a, b client) int { return a.requests.compare(b.requests) }
	latency := text("LATENCY", 8, func(c client) string { return milliseconds(c.AvgLatency) })
	latency.Number, latency.Compare = true, func(a, b client) int { return cmp.Compare(b.AvgLatency, a.AvgLatency) }
	holds := text("HOLDS", 20, func(c client) string {
		if c.unlisted {
			return cmp.Or(describeHoldings(c.holds), "-")
		}
		return describeHoldings(c.holds)
	})
	holds.Compare = func(a, b client) int {
		return cmp.Compare(len(b.holds.Ephemerals)+len(b.holds.Watches), len(a.holds.Ephemerals)+len(a.holds.Watches))
	}
	return screen.Table[client]{By: 2, Columns: []screen.Column[client]{
		text("CLIENT", 21, func(c client) string { return c.Address }),
		text("LAST", 7, func(c client) string { return cmp.Or(lastOps[c.LastOp], c.LastOp) }),
		requests, latency, holds,
	}}
}

func milliseconds(d time.Duration) string {
	return number(float64(d)/float64(time.Millisecond)).String() + "ms"
}

// describeHoldings formats a session's watch count, followed by the paths of its ephemeral znodes.
func describeHoldings(h health.Holding) string {
	text := strings.Join(h.Ephemerals, " ")
	if n := len(h.Ephemerals); n > 1 {
		text = fmt.Sprintf("%d znodes: %s", n, text)
	}
	switch n := len(h.Watches); {
	case n == 1:
		return strings.TrimSuffix("1 watch, "+text, ", ")
	case n > 1:
		return strings.TrimSuffix(fmt.Sprintf("%d watches, %s", n, text), ", ")
	}
	return text
}

// heldBySession returns the watches and ephemeral znodes of each session, summed over all servers.
func heldBySession(s *health.Picture) map[int64]health.Holding {
	all := make(map[int64]health.Holding)
	for _, x := range s.Servers {
		for id, h := range x.Holdings {
			sum := all[id]
			sum.Watches = append(sum.Watches, h.Watches...)
			if len(sum.Ephemerals) == 0 { // take one list only: every server lists all ephemerals in the ensemble
				sum.Ephemerals = h.Ephemerals
			}
			all[id] = sum
		}
	}
	return all
}
