package doctor

import (
	"crypto/x509"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

// Problems such as clock skew and slow disks cannot be reproduced on one machine. The test uses replies recorded
// from Apache ZooKeeper 3.9.5, with edited numbers.
func TestDoctorReportsProblemsInRecordedServerMetrics(t *testing.T) {
	now := time.Now()
	client := func(session int64, late time.Duration) ops.Client {
		return ops.Client{Address: "10.0.0.7:4000", Session: session, Since: now.Add(late), Timeout: time.Minute}
	}
	sample := &health.Sample{Time: now, Servers: []health.Server{
		{
			Address: "zk1:2181", Role: health.Leader, Version: "3.9.5", Session: 1, Opened: 10 * time.Millisecond, Zxid: 7<<32 | 0xf0000000,
			Metrics: health.Metrics{health.AvgFsync: 112.5, "cnt_fsynctime": 1000, health.AvgLatency: 301, health.Received: 5000},
			Conf:    map[string]string{"tickTime": "2000", "maxClientCnxns": "4"},
			Clients: []ops.Client{client(1, 0), client(3, 0), client(4, 0), client(5, 0)},
		},
		{Address: "zk2:2181", Role: health.Follower, Version: "3.8.4", Session: 2, Opened: 10 * time.Millisecond, Clients: []ops.Client{client(2, 3*time.Second)}},
	}}
	servers := newServers(sample, health.Verdict{})

	for server, answer := range map[string]string{
		"zk1:2181": "100000080: 2171547658440\n100000100: 2309781650337\n",
		"zk2:2181": `{"digests":[{"zxid":4294967424,"digest":2171547658440,"digest_version":2},{"zxid":4294967552,"digest":2309781650338,"digest_version":2}],"command":"hash","error":null}`,
	} {
		require.NoError(t, servers.readDigests(server, answer))
	}

	err := servers.readWatches("zk1:2181", `{"path_to_session_ids":{"/":[72057902995668998]},"command":"watches_by_path","error":null}`)
	require.NoError(t, err, "readWatches must record the watch on /, and recorded %v", servers.watches)
	assert.True(t, servers.watches["/"][72057902995668998], "readWatches must record the watch on /, and recorded %v", servers.watches)

	s := newExamination(servers, Options{})
	s.visit(&znode{path: "/jobs", stat: ops.Stat{Cversion: -600_000_000, NumChildren: 100}})
	s.visit(&znode{path: "/status", stat: ops.Stat{Version: 2_000_000_000}})
	s.visit(&znode{path: "/busy", stat: ops.Stat{Cversion: 1_000_000_000, Version: 1_000_000_000}})
	r := s.applyFinalRules()

	for rule, where := range map[string]string{
		"slow-fsync": "zk1:2181", "slow-requests": "zk1:2181", "zxid-rollover": "", "mixed-versions": "version", "clock-skew": "zk2:2181",
		"replicas-differ": "zk2:2181", "many-connections": "10.0.0.7", "counter-overflow": "/jobs",
	} {
		assertFinding(t, r, rule, where)
	}
	assertFinding(t, r, "counter-overflow", "/status")
	for _, f := range r.Findings {
		if f.Where == "/busy" {
			t.Errorf("got the finding %+v, want none for counters below the threshold", f)
		}
	}
}

// Apache ZooKeeper includes child watches in its watch count, but the wchp command does not list them.
func TestDoctorReportsThatItCannotInspectChildWatches(t *testing.T) {
	for watches, want := range map[float64]bool{1: false, 111: true} {
		servers := newServers(&health.Sample{Servers: []health.Server{
			{Address: "zk1:2181", Role: health.Standalone, Metrics: health.Metrics{health.Watches: watches, health.AvgFsync: 1}},
		}}, health.Verdict{})
		require.NoError(t, servers.readWatches("zk1:2181", "/a\n\t0x1\n"))
		r := ExamineServers(servers, Options{})
		got := strings.Contains(formatReport(r), "110 watches are on children")
		assert.Equal(t, want, got, "unchecked child watches with a watch count of %v in:%s", watches, formatReport(r))
		assert.Equal(t, want, len(r.Unchecked) > 0, "unchecked child watches with a watch count of %v in:%s", watches, formatReport(r))
	}
}

func TestDoctorDoesNotReportEquivalentServerAddressesAsConfigDrift(t *testing.T) {
	const usual = "server.1=zk1:1:2\nserver.2=zk2:1:2\nserver.3=zk3:1:2\n"
	for other, drifts := range map[string]bool{
		strings.Replace(usual, "zk2", "0.0.0.0", 1):               false,
		strings.Replace(usual, "zk2", "[::]", 1):                  false,
		strings.Replace(usual, "zk3", "ZK3.example.com.", 1):      false,
		strings.Replace(usual, "2:1:2", "2:1:2:participant;3", 1): false,
		strings.Replace(usual, "zk3", "zk4", 1):                   true,
		strings.Replace(usual, "zk2:1", "0.0.0.0:7", 1):           true,
		strings.Replace(usual, "3:1:2", "3:1:2:observer", 1):      true,
		usual + "group.1=1:2:3\nweight.1=5":                       true,
	} {
		r := ExamineServers(newServers(&health.Sample{Servers: []health.Server{
			{Address: "zk1:3", ID: 1, Role: health.Leader, Members: health.ParseMembers(usual)},
			{Address: "zk2:3", ID: 2, Role: health.Follower, Members: health.ParseMembers(other)},
		}}, health.Verdict{}), Options{})
		assert.Equal(t, drifts, hasFinding(r, "config-drift", "members"), "config-drift finding for %q in:%s", other, formatReport(r))
	}
}

// The Lost method predicts the effect of a server's failure. The caller may identify the server by its host name
// without the domain, or by "localhost" instead of 127.0.0.1.
func TestServerCanBeSelectedByShortHostNameOrLocalhost(t *testing.T) {
	members := health.ParseMembers("server.1=127.0.0.1:1:2;3\nserver.2=zk2.example.com:1:2;3\nserver.3=zk3.example.com:1:2;3\n")
	s := newServers(&health.Sample{Servers: []health.Server{
		{Address: "127.0.0.1:3", ID: 1, Role: health.Leader, Members: members},
		{Address: "zk2.example.com:3", ID: 2, Role: health.Follower, Members: members},
	}}, health.Verdict{})

	for name, want := range map[string]string{
		"localhost:3": "127.0.0.1:3", "localhost": "127.0.0.1:3", "ZK2:3": "zk2.example.com:3", "zk3": "server 3", "zk3:3": "server 3",
		"localhost:4": "", "127": "", "127.0": "", "zk": "", ":3": "", "": "",
	} {
		got := ""
		if l, err := s.Lost(name); err == nil {
			got = strings.Join(l.Lost, ",")
		}
		assert.Equal(t, want, got, "Lost(%q)", name)
	}
}

// Every doctor rule must have a unique ID, a description, a threshold, a source and advice. Its ID must appear in a
// test of this package.
func TestEveryDoctorRuleHasADescriptionAndATest(t *testing.T) {
	var tests strings.Builder
	for _, file := range []string{"doctor_test.go", "recorded_test.go", "write_timing_test.go"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		tests.Write(text)
	}

	id := regexp.MustCompile(`^[a-z]+(-[a-z]+)+$`)
	seen := make(map[string]bool)
	for _, r := range Rules() {
		assert.Regexp(t, id, r.ID, "rule ID")
		assert.NotContains(t, seen, r.ID, "rule IDs must be unique")
		assert.NotEmpty(t, r.Looks, "rule %s: Looks", r.ID)
		assert.NotEmpty(t, r.Threshold(), "rule %s: Threshold", r.ID)
		assert.NotEmpty(t, r.Source, "rule %s: Source", r.ID)
		assert.NotEmpty(t, r.Advice, "rule %s: Advice", r.ID)

		seen[r.ID] = true
		if !strings.Contains(tests.String(), `"`+r.ID+`"`) {
			t.Errorf("no test mentions the rule %s, want one that triggers it", r.ID)
		}
	}
}

var update = flag.Bool("update", false, "rewrite the generated table")

// "make docs" regenerates the table in docs/reference/monitoring.md.
func TestDocsContainUpToDateTableOfDoctorRules(t *testing.T) {
	const file, begin, end = "../../../docs/reference/monitoring.md", "<!-- rules: generated by make docs -->\n", "<!-- end -->"
	have, err := os.ReadFile(file)
	require.NoError(t, err)
	head, rest, ok := strings.Cut(string(have), begin)
	_, tail, closed := strings.Cut(rest, end)
	if !ok || !closed {
		t.Fatalf("%s lacks the marker %q or %q", file, begin, end)
	}

	var table strings.Builder
	table.WriteString("| Rule | Severity | What it checks | Condition or threshold |\n|---|---|---|---|\n")
	for _, r := range Rules() {
		looks := r.Looks
		if r.Deep {
			looks += " (`--deep`)"
		}
		fmt.Fprintf(&table, "| `%s` | %v | %s | %s |\n", r.ID, r.Severity, looks, r.Threshold())
	}

	want := head + begin + table.String() + end + tail
	switch {
	case string(have) == want:
	case *update:
		require.NoError(t, os.WriteFile(file, []byte(want), 0o644))
	default:
		t.Errorf("%s is stale: run 'make docs'", file)
	}
}

func FuzzReadAnswers(f *testing.F) {
	f.Add("/a\n\t0x1\n\t0x2\n\n")
	f.Add("100000080: 2171547658440\n")
	f.Add("\t0x1\n/a\n\t0xg\n")
	f.Add(`{"digests":[{"zxid":128,"digest":32886762311}],"path_to_session_ids":{"/":[1]}}`)
	f.Fuzz(func(_ *testing.T, text string) {
		s := newServers(&health.Sample{}, health.Verdict{})
		_ = s.readWatches("zk1", text) // ignore errors: the test only checks that the parsers do not panic
		_ = s.readDigests("zk1", text)
	})
}

func TestExpiringCertificateIsReported(t *testing.T) {
	now := time.Now()
	servers := &Servers{}
	for where, days := range map[string]int{"ended": -1, "soon": 13, "later": 15} {
		servers.certificates = append(servers.certificates, certificate{where, &x509.Certificate{NotAfter: now.AddDate(0, 0, days)}})
	}

	rule := Find("certificate-ends")
	found := rule.checkEnsemble(newExamination(servers, Options{Now: now}), rule.limit)
	require.Len(t, found, 2, "certificate findings")
	assert.Contains(t, found[0].description, "has ended", "description of the expired certificate")
	assert.Equal(t, "soon", found[1].subject, "subject of the second certificate finding")
}
