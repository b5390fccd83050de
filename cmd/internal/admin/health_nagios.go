package admin

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/admin/internal/sessions"
	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/ops/health"
)

// nagiosSummary describes the health of an ensemble in one line.
func nagiosSummary(p *health.Picture, v health.Verdict) string {
	parts := []string{servingSummary(p, v)}
	for _, t := range v.Troubles {
		parts = append(parts, describeTrouble(t))
	}
	if v.Level == health.Healthy && p.Unasked() > 0 && !v.Alone {
		parts = append(parts, "all voting servers are in sync")
	}
	parts = append(parts, uncheckedMemberNotes(p, v)...)

	var words []string
	for _, word := range []string{"srvr", "mntr"} {
		if len(sessions.ServersNotAnswering(p, word)) > 0 {
			words = append(words, word)
		}
	}
	if len(words) > 0 {
		parts = append(parts, "not seen: the figures of "+strings.Join(words, " and "))
	}
	return strings.Join(parts, "; ")
}

// nagiosPerfData formats metrics as Nagios performance data: space-separated label=value[unit] pairs. Labels
// contain no spaces or quotes, which some parsers reject.
func nagiosPerfData(s *health.Picture) string {
	var all []string
	for _, x := range s.Servers {
		for _, f := range []struct{ name, metric, unit string }{
			{"latency", health.AvgLatency, "ms"}, {"outstanding", health.Outstanding, ""}, {"connections", health.Connections, ""},
			{"requests", health.Received, "c"}, {"znodes", health.Znodes, ""}, {"size", health.DataSize, "B"}, {"fsync", health.AvgFsync, "ms"},
		} {
			if value, ok := x.Metrics[f.metric]; ok {
				all = append(all, fmt.Sprintf("%s_%s=%s%s", monitoring.PerfDataLabel(x.Address), f.name, strconv.FormatFloat(value, 'f', -1, 64), f.unit))
			}
		}
	}
	return strings.Join(all, " ")
}
