package health

import (
	"os"
	"strings"
	"testing"
)

// TestReadsMetricsOfApacheZooKeeper reads what the leader of three servers of release 3.9.4 told.
func TestReadsMetricsOfApacheZooKeeper(t *testing.T) {
	page, err := os.ReadFile("testdata/metrics-3.9.txt")
	if err != nil {
		t.Fatal(err)
	}
	s := Server{Metrics: Metrics{}}
	if err := parsePrometheusPage(&s, string(page)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]float64{
		SyncedFollowers: 2, "quorum_size": 3, DataSize: 230, Watches: 0,
		"sum_fsynctime": s.Metrics["fsynctime_sum"], AvgFsync: s.Metrics["fsynctime_sum"] / s.Metrics["fsynctime_count"],
	} {
		if got, ok := s.Metrics[name]; !ok || got != want {
			t.Errorf("%s: %v, %v; want %v", name, got, ok, want)
		}
	}
	if s.Metrics[AvgFsync] == 0 || s.Metrics[`jvm_memory_bytes_used{area="heap"}`] == 0 {
		t.Errorf("fsync or heap is missing: %v", s.Metrics)
	}
}

// FuzzRead gives every reader what servers have answered, cut and changed.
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
				t.Errorf("%q was read as an answer, and says nothing", text)
			}
		}
		_, _ = parseConf(text)
		_, _ = parseConfiguration([]byte(text))
		if m := ParseMembers(text); m != nil && len(m.Servers) == 0 {
			t.Errorf("%q has members that are none", text)
		}
	})
}

func TestReadsSrvrOfKeeper(t *testing.T) {
	s := Server{Metrics: Metrics{}}
	err := parseSrvrReply(&s, "ClickHouse Keeper version: v22.3.1.1-lts-abc\nZxid: 100\nMode: leader\n")
	if err != nil || s.Version != "Keeper 22.3.1.1" || s.Zxid != 100 {
		t.Errorf("%+v, %v", s, err)
	}
}
