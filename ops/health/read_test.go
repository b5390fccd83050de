package health

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The metrics page was recorded from the leader of a three-server Apache ZooKeeper 3.9.4 ensemble.
func TestPrometheusMetricsFromApacheZooKeeperAreParsed(t *testing.T) {
	page, err := os.ReadFile("testdata/metrics-3.9.txt")
	require.NoError(t, err)

	s := Server{Metrics: Metrics{}}
	require.NoError(t, parsePrometheusPage(&s, string(page)))

	for name, want := range map[string]float64{
		SyncedFollowers: 2, "quorum_size": 3, DataSize: 230, Watches: 0,
		"sum_fsynctime": s.Metrics["fsynctime_sum"], AvgFsync: s.Metrics["fsynctime_sum"] / s.Metrics["fsynctime_count"],
	} {
		assert.Contains(t, s.Metrics, name, "parsed metrics")
		assert.Equal(t, want, s.Metrics[name], "metric %s", name)
	}
	assert.NotZero(t, s.Metrics[AvgFsync], "parsed fsync and heap metrics")
	assert.NotZero(t, s.Metrics[`jvm_memory_bytes_used{area="heap"}`], "parsed fsync and heap metrics")
}

// FuzzRead runs every parser on mutations of real server replies.
func FuzzRead(f *testing.F) {
	for _, text := range []string{
		"Zookeeper version: 3.9.4-72, built on 2025-08-19 19:53 UTC\nLatency min/avg/max: 0/0.5/3\nReceived: 9\nZxid: 0x100000003\nMode: leader\nNode count: 5\n",
		"zk_version\t3.9.4-72, built on 2025\nzk_server_state\tleader\nzk_avg_latency\t0.5\nzk_fsynctime_sum\t3\nzk_fsynctime_count\t0\n",
		"clientPort=2181\ntickTime=2000\nmembership: \nserver.1=a:1:2:participant;0.0.0.0:2181\nversion=0",
		"# TYPE fsynctime summary\nfsynctime{quantile=\"0.5\",} NaN\nfsynctime_count 2.0\nfsynctime_sum 3.0\n",
		`{"version":"3.9.4","server_state":"follower","client_port":2181,"error":null}`, "HTTP/1.1 400 Bad Request\r\n\r\n", "Zookeeper version: ,\nMode: 0\n", "",
	} {
		f.Add(text)
	}

	f.Fuzz(func(t *testing.T, text string) {
		for _, read := range []func(*Server, string) error{parseSrvrReply, parseMntrReply, parsePrometheusPage, parseMonitorReply} {
			s := Server{Metrics: Metrics{}}
			if err := read(&s, text); err == nil && len(s.Metrics) == 0 && s.Version == "" && !strings.HasPrefix(strings.TrimSpace(text), "{") && text != "null" {
				t.Errorf("parsing %q succeeded without a version or metrics, want an error", text)
			}
		}

		_, _ = parseConf(text)
		_, _ = parseConfiguration([]byte(text))
		m := ParseMembers(text)
		if m != nil {
			assert.NotEmpty(t, m.Servers, "ParseMembers(%q)", text)
		}
	})
}

func TestParseSrvrReplyOfClickHouseKeeper(t *testing.T) {
	s := Server{Metrics: Metrics{}}
	err := parseSrvrReply(&s, "ClickHouse Keeper version: v22.3.1.1-lts-abc\nZxid: 100\nMode: leader\n")
	assert.NoError(t, err, "parseSrvrReply")
	assert.Equal(t, "Keeper 22.3.1.1", s.Version, "parseSrvrReply: Version")
	assert.Equal(t, int64(100), s.Zxid, "parseSrvrReply: Zxid")
}
