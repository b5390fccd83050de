package server

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/zooctl/zooctl/internal/server/metrics"
	"github.com/zooctl/zooctl/internal/server/tree"
)

// samples returns this server's metrics for mntr, the monitor command and Prometheus. They use the names of
// Apache ZooKeeper 3.9. Metrics that do not apply to this server are omitted.
func (s *Server) samples() []metrics.Sample {
	st := s.status.Load()
	all := s.gauges()
	if !s.isStandalone() {
		all = append(all, integerSample("quorum_size", metrics.Gauge, int64(s.node.Status().Voters)))
	}
	if s.mode(st) == "leader" {
		all = append(all, s.leaderGauges()...)
	}
	all = append(all, s.quotaGauges()...)
	all = append(all, s.quotaCounters()...)
	return append(append(all, s.counters()...), s.summaries()...)
}

func integerSample(name string, kind metrics.Kind, v int64) metrics.Sample {
	return metrics.Sample{Name: name, Kind: kind, Value: float64(v), Whole: true}
}

func (s *Server) gauges() []metrics.Sample {
	s.mu.RLock()
	nodes := s.tree.NodeCount()
	size := s.tree.DataSize()
	eph := s.tree.EphemeralCount()
	sessions := s.tree.SessionCount()
	s.mu.RUnlock()

	_, _, watches := s.watches.Counts()
	lat := s.stats.latency()
	last, lo, hi := s.replySizes().lastMinMax()
	g := func(name string, v int64) metrics.Sample { return integerSample(name, metrics.Gauge, v) }
	all := []metrics.Sample{
		{Name: "avg_latency", Value: metrics.Millis(lat.Average())}, g("min_latency", lat.Min.Milliseconds()), g("max_latency", lat.Max.Milliseconds()),
		g("packets_received", s.stats.received.Load()), g("packets_sent", s.stats.sent.Load()),
		g("num_alive_connections", int64(len(s.clients()))), g("outstanding_requests", int64(s.outstandingRequests())),
		g("znode_count", int64(nodes)), g("watch_count", int64(watches)), g("ephemerals_count", int64(eph)), g("approximate_data_size", size),
		g("global_sessions", int64(sessions)), g("local_sessions", 0), // every session is replicated
		g("uptime", time.Since(s.startedAt).Milliseconds()), g("auth_failed_count", s.stats.authFailed.Load()),
		g("last_client_response_size", int64(last)), g("min_client_response_size", int64(lo)), g("max_client_response_size", int64(hi)),
	}

	if open, limit, ok := fileDescriptorUsage(); ok {
		all = append(all, g("open_file_descriptor_count", open), g("max_file_descriptor_count", limit))
	}
	return all
}

// leaderGauges returns the leader-only metrics. "followers" is the pre-3.6 name for "learners", which old
// tools still use.
func (s *Server) leaderGauges() []metrics.Sample {
	g := func(name string, v int64) metrics.Sample { return integerSample(name, metrics.Gauge, v) }
	learners, left := s.node.Learners()
	observers := int64(0)
	for _, p := range learners {
		if p.Observer {
			observers++
		}
	}
	followers := int64(len(learners)+left) - observers

	last, lo, hi := s.stats.proposalSizes.load().lastMinMax()
	all := []metrics.Sample{
		g("followers", followers), g("learners", followers+observers), g("synced_followers", followers), g("synced_observers", observers),
		g("synced_non_voting_followers", int64(left)), g("pending_syncs", int64(s.pendingSyncs())),
		g("last_proposal_size", int64(last)), g("min_proposal_size", int64(lo)), g("max_proposal_size", int64(hi)),
	}
	if since := s.stats.leaderSince.Load(); since != 0 {
		all = append(all, g("leader_uptime", time.Since(time.Unix(0, since)).Milliseconds()))
	}
	return all
}

// quotaGauges returns the limit and usage, in znodes and in bytes, for each namespace (top-level znode) with
// a quota.
func (s *Server) quotaGauges() []metrics.Sample {
	s.mu.RLock()
	uses := s.tree.QuotaUses()
	s.mu.RUnlock()
	slices.SortFunc(uses, func(a, b tree.QuotaUse) int { return strings.Compare(a.Namespace, b.Namespace) })

	var all []metrics.Sample
	for _, g := range []struct {
		name  string
		value func(tree.QuotaUse) int64
	}{
		{"count_limit", func(u tree.QuotaUse) int64 { return u.CountLimit }}, {"bytes_limit", func(u tree.QuotaUse) int64 { return u.ByteLimit }},
		{"count_usage", func(u tree.QuotaUse) int64 { return u.Count }}, {"bytes_usage", func(u tree.QuotaUse) int64 { return u.Bytes }},
	} {
		for _, u := range uses {
			sample := integerSample("quota_"+g.name+"_per_namespace", metrics.Gauge, g.value(u))
			sample.Key = u.Namespace
			all = append(all, sample)
		}
	}
	return all
}

func (s *Server) counters() []metrics.Sample {
	x := &s.stats
	c := func(name string, v int64) metrics.Sample { return integerSample(name, metrics.Counter, v) }
	return []metrics.Sample{
		c("bytes_received_count", x.bytesReceived.Load()), c("connection_request_count", x.connects.Load()), c("connection_rejected", x.rejected.Load()),
		c("connection_drop_count", x.dropped.Load()), c("cnxn_closed_without_zk_server_running", x.notServing.Load()),
		c("request_throttle_wait_count", x.throttled.Load()), c("stale_sessions_expired", x.expiredSessions.Load()), c("looking_count", x.electionCount.Load()),
		c("commit_count", x.commits.Load()), c("learner_commit_received_count", x.learnerCommits.Load()),
		c("snapshot_error_count", x.snapshotErrors.Load()), c("snapshot_rate_limited_count", x.snapshotLimited.Load()),
		c("restore_error_count", x.restoreErrors.Load()), c("restore_rate_limited_count", x.restoreLimited.Load()),
	}
}

func (s *Server) summaries() []metrics.Sample {
	x := &s.stats
	sum := func(name string, kind metrics.Kind, v *metrics.Summary) metrics.Sample {
		return metrics.Sample{Name: name, Kind: kind, Digest: v.Digest()}
	}
	return []metrics.Sample{
		sum("fsynctime", metrics.Basic, &x.fsyncTime), sum("snapshottime", metrics.Basic, &x.snapshotTime), sum("dbinittime", metrics.Basic, &x.loadTime),
		sum("restore_time", metrics.Basic, &x.restoreTime), sum("election_time", metrics.Basic, &x.electionTime),
		sum("readlatency", metrics.Detailed, &x.readLatency), sum("updatelatency", metrics.Detailed, &x.updateLatency),
	}
}

// keyValue is a line of mntr output or a field of a JSON object. For mntr, the value is a string, int64 or
// float64.
type keyValue struct {
	key   string
	value any
}

// monitorFields returns the keys and values for mntr and for the AdminServer's monitor command.
func (s *Server) monitorFields() []keyValue {
	st := s.status.Load()
	mode := s.mode(st)
	all := []keyValue{{"version", s.version()}, {"server_state", mode}}
	if mode != "standalone" && mode != modeReadOnly {
		all = append(all, keyValue{"peer_state", peerState(mode)})
	}

	for _, m := range s.samples() {
		if m.Key != "" {
			m.Name = m.Key + "_" + m.Name
		}
		switch {
		case m.Digest != nil:
			all = append(all, summaryLines(m)...)
		case m.Whole:
			all = append(all, keyValue{m.Name, int64(m.Value)})
		default:
			all = append(all, keyValue{m.Name, m.Value})
		}
	}
	return all
}

// peerState returns the value of Apache ZooKeeper's peer_state metric for a server mode.
func peerState(mode string) string {
	switch mode {
	case "leader":
		return "leading - broadcast"
	case "observer":
		return "observing - broadcast"
	}
	return "following - broadcast"
}

// summaryLines expands a duration summary into its mntr fields: average, minimum, maximum, count, sum and,
// for a detailed summary, percentiles. Durations are in milliseconds, and only the average has a fraction.
func summaryLines(m metrics.Sample) []keyValue {
	d := m.Digest
	all := []keyValue{
		{"avg_" + m.Name, metrics.Millis(d.Average())}, {"min_" + m.Name, d.Min.Milliseconds()}, {"max_" + m.Name, d.Max.Milliseconds()},
		{"cnt_" + m.Name, d.Count}, {"sum_" + m.Name, d.Sum.Milliseconds()},
	}

	if m.Kind != metrics.Detailed {
		return all
	}
	for _, q := range []struct {
		name string
		at   float64
	}{{"p50_", 0.5}, {"p95_", 0.95}, {"p99_", 0.99}, {"p999_", 0.999}} {
		v, _ := d.Quantile(q.at) // 0 if there are no observations, as in Apache ZooKeeper
		all = append(all, keyValue{q.name + m.Name, v.Milliseconds()})
	}
	return all
}

func (s *Server) mntr(b *strings.Builder, _ *conn) {
	for _, f := range s.monitorFields() {
		value := f.value
		if v, ok := value.(float64); ok {
			value = formatDouble(v)
		}
		fmt.Fprintf(b, "zk_%s\t%v\n", f.key, value)
	}
}
