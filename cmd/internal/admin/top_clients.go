package admin

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/internal/screen"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// clientRow is a row of top's client table: the traffic, watches and ephemeral znodes of one connection.
type clientRow struct {
	ops.Client
	server             string
	requestRate        metricValue
	holdings           health.Holding
	holdingsIncomplete bool // holdings may be incomplete, because wchc or dump was not answered
}

// buildClientRows returns a row for each client in sample s. Request rates are measured since the earlier
// sample. Watches and ephemeral znodes come from holdingsSample, which is refreshed less often.
func buildClientRows(s, earlier, holdingsSample *health.Picture) []clientRow {
	held, unlisted := heldBySession(holdingsSample), sessions.ServersNotAnswering(holdingsSample, "wchc")
	noEphemerals := sessions.NoServerAnswered(holdingsSample, "dump")

	before := make(map[string]ops.Client)
	for _, x := range earlier.Servers {
		for _, c := range x.Clients {
			before[x.Address+" "+c.Address] = c
		}
	}

	seconds := s.Time.Sub(earlier.Time).Seconds()
	var all []clientRow
	for _, x := range s.Servers {
		for _, c := range x.Clients {
			if !s.IsClient(c.Session) {
				continue
			}

			requests := unreported
			if old, ok := before[x.Address+" "+c.Address]; ok && c.Received >= old.Received && seconds > 0 {
				requests = metricValue(float64(c.Received-old.Received) / seconds)
			}
			all = append(all, clientRow{c, x.Address, requests, held[c.Session], noEphemerals || slices.Contains(unlisted, x.Address)})
		}
	}
	return all
}

// opDisplayNames maps the servers' abbreviated operation names to display names.
var opDisplayNames = map[string]string{
	"PING": "ping", "SESS": "connect", "GETD": "get", "SETD": "set", "CREA": "create", "CREC": "create", "CRET": "create", "DELE": "delete",
	"EXIS": "exists", "GETC": "ls", "GETA": "acl get", "SETA": "acl set", "MULT": "txn", "SYNC": "sync", "SETW": "watch", "STW2": "watch",
	"ADDW": "watch", "CLOS": "close", "NA": "-",
}

func clientTable() screen.Table[clientRow] {
	text := func(name string, width int, of func(clientRow) string) screen.Column[clientRow] {
		return screen.Column[clientRow]{
			Name:    name,
			Width:   width,
			Cell:    func(c clientRow) screen.Span { return screen.Span{Text: of(c)} },
			Compare: func(a, b clientRow) int { return cmp.Compare(of(a), of(b)) },
		}
	}

	requests := text("REQ/S", 8, func(c clientRow) string { return c.requestRate.String() })
	requests.Number, requests.Compare = true, func(a, b clientRow) int { return a.requestRate.compare(b.requestRate) }
	latency := text("LATENCY", 8, func(c clientRow) string { return formatMillis(c.AvgLatency) })
	latency.Number, latency.Compare = true, func(a, b clientRow) int { return cmp.Compare(b.AvgLatency, a.AvgLatency) }

	holds := text("HOLDS", 20, func(c clientRow) string {
		if c.holdingsIncomplete {
			return cmp.Or(describeHoldings(c.holdings), "-")
		}
		return describeHoldings(c.holdings)
	})
	holds.Compare = func(a, b clientRow) int {
		return cmp.Compare(len(b.holdings.Ephemerals)+len(b.holdings.Watches), len(a.holdings.Ephemerals)+len(a.holdings.Watches))
	}

	return screen.Table[clientRow]{
		By: 2,
		Columns: []screen.Column[clientRow]{
			text("CLIENT", 21, func(c clientRow) string { return c.Address }),
			text("LAST", 7, func(c clientRow) string { return cmp.Or(opDisplayNames[c.LastOp], c.LastOp) }),
			requests, latency, holds,
		},
	}
}

func formatMillis(d time.Duration) string {
	return metricValue(float64(d)/float64(time.Millisecond)).String() + "ms"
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
