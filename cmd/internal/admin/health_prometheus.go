package admin

import (
	"cmp"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/report/monitoring"
	"github.com/zooctl/zooctl/ops/health"
)

// prometheusMetrics lists the per-server metrics of -o prometheus. Each value is multiplied by unit, which
// converts milliseconds to seconds.
var prometheusMetrics = []struct {
	name, kind, help, metric string
	unit                     float64
}{
	{"requests_total", "counter", "Requests that the server has received.", health.Received, 1},
	{"latency_seconds", "gauge", "Average latency of requests since the server has started.", health.AvgLatency, 1e-3},
	{"outstanding_requests", "gauge", "Requests that wait.", health.Outstanding, 1},
	{"connections", "gauge", "Connections of clients.", health.Connections, 1},
	{"watches", "gauge", "Watches of clients.", health.Watches, 1},
	{"znodes", "gauge", "Znodes.", health.Znodes, 1},
	{"ephemerals", "gauge", "Ephemeral znodes.", health.Ephemerals, 1},
	{"data_bytes", "gauge", "Size of paths and data of all znodes.", health.DataSize, 1},
	{"fsync_seconds", "gauge", "Average time of an fsync since the server has started.", health.AvgFsync, 1e-3},
}

// verdictMetrics formats the verdict with and without an ensemble label. If several files contain the same
// series, node_exporter serves only the first, so the unlabelled verdict can hide another ensemble's outage.
func verdictMetrics(ensemble string, level health.Level) string {
	if login, servers, ok := strings.CutLast(ensemble, "@"); ok && strings.Contains(login, ":") {
		ensemble = servers // a rejected connection string may contain USER:PASSWORD@
	}
	var m monitoring.Metrics
	m.WriteHeader("health", "gauge", "0 for a healthy ensemble, 1 for a degraded one, 2 for one that is down, 3 if that is unknown.")
	m.WriteSample("health", float64(level))
	m.WriteHeader("ensemble_health", "gauge", "The value of zooctl_health, labelled with the ensemble.")
	m.WriteSample("ensemble_health", float64(level), "ensemble", ensemble)
	return m.String()
}

// ensembleLabel returns the name by which the user selected the ensemble. It does not resolve the name, so
// that a check with an invalid flag or a missing context keeps its label.
func ensembleLabel(a *cli.App) string {
	chosen, _ := a.Sessions.ChosenEnsemble() // the check reports this error
	label := cmp.Or(chosen.Context, chosen.Cluster, chosen.Servers, "default")
	if a.Line.Ensemble.Count() > 0 {
		return label
	}
	line := a.Line.Parsed() // cobra does not parse the flags after an invalid one
	return cmp.Or(line.Value("context"), line.Value("cluster"), line.Value("servers"), label)
}

// serverMetrics formats the state of the servers. Unknown metrics are omitted.
func serverMetrics(p *health.Picture) string {
	var m monitoring.Metrics
	quorumMetrics(&m, p)

	m.WriteHeader("up", "gauge", "1 if the server opens sessions.")
	for _, x := range p.Servers {
		switch {
		case x.Err == nil:
			m.WriteSample("up", 1, "server", x.Address)
		case !x.Unknown():
			m.WriteSample("up", 0, "server", x.Address)
		}
	}

	m.WriteHeader("role", "gauge", "1 for the role that the server has.")
	for _, x := range p.Servers {
		if x.Role != "" {
			m.WriteSample("role", 1, "server", x.Address, "role", string(x.Role))
		}
	}

	m.WriteHeader("unseen", "gauge", "1 for what the server was asked and did not tell.")
	for _, x := range p.Servers {
		for _, u := range x.Unseen {
			m.WriteSample("unseen", 1, "server", x.Address, "what", u.What)
		}
	}

	for _, e := range prometheusMetrics {
		m.WriteHeader(e.name, e.kind, e.help)
		for _, x := range p.Servers {
			if value, ok := x.Metrics[e.metric]; ok {
				m.WriteSample(e.name, value*e.unit, "server", x.Address)
			}
		}
	}

	return m.String()
}

func quorumMetrics(m *monitoring.Metrics, p *health.Picture) {
	if p.Census == nil || p.Assumed {
		return
	}
	m.WriteHeader("unasked_servers", "gauge", "Members of the ensemble that were not asked.")
	m.WriteSample("unasked_servers", float64(p.Unasked()))
	m.WriteHeader("voters", "gauge", "Members that vote.")
	m.WriteSample("voters", float64(len(p.Census.Voters)))
	if n, known := votersInSync(p); known {
		m.WriteHeader("voters_in_sync", "gauge", "Members that vote and are in sync.")
		m.WriteSample("voters_in_sync", float64(n))
	}
}
