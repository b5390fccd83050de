package localcluster_test

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// sendFourLetterWord sends a four-letter command, such as "srvr", and returns the response.
func sendFourLetterWord(t *testing.T, addr, w string) string {
	t.Helper()
	got, err := wiretest.Word(addr, w)
	assert.NoError(t, err, "send %q", w)
	return got
}

// syncAllServers waits until every server has applied all committed writes.
func syncAllServers(t *testing.T, s *conformanceCluster) {
	t.Helper()
	for i := range s.servers {
		s.connect(t, i).Must(wire.OpSync, &wire.PathRequest{Path: "/"})
	}
}

// assertFullMatch checks that the regular expression expr matches the whole of got.
func assertFullMatch(t *testing.T, what, got, expr string) {
	t.Helper()
	if !regexp.MustCompile(`^(?:` + expr + `)$`).MatchString(got) {
		t.Errorf("%s: got %q, want a match for %s", what, got, expr)
	}
}

// keysOf returns the keys of the key-value lines in text. It skips lines without the separator.
func keysOf(text, separator string) []string {
	var keys []string
	for line := range strings.Lines(text) {
		if key, _, ok := strings.Cut(line, separator); ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// conformFourLetterFormats checks that the responses to four-letter commands, such as "srvr" and "conf", have Apache
// ZooKeeper's format.
func conformFourLetterFormats(t *testing.T, s *conformanceCluster) {
	for w, want := range map[string]string{
		"srst": "Server stats reset.\n", "crst": "Connection stats reset.\n", "gtmk": "306", "stmk\x00\x00\x00\x00\x00\x00\x01\x33": "307",
		"stmk": "", "orst": "", "lsnp": "", "\xff\xf4\xff\xfd": "", "isro\r\n": "rw",
	} {
		assert.Equal(t, want, sendFourLetterWord(t, s.servers[0], w), "response to %q", w)
		sendFourLetterWord(t, s.servers[0], "stmk\x00\x00\x00\x00\x00\x00\x01\x32")
	}
	assert.Equal(t, "306", sendFourLetterWord(t, s.servers[0], "gtmk"), "gtmk")

	assertFullMatch(t, "hash", sendFourLetterWord(t, s.servers[0], "hash"), `([0-9a-f]+: \d+\n)*`)
	assertFullMatch(t, "dirs", sendFourLetterWord(t, s.servers[0], "dirs"), `datadir_size: \d+\nlogdir_size: \d+\n`)

	const statistics = `Latency min/avg/max: \d+/\d+\.\d{1,4}/\d+\nReceived: \d+\nSent: \d+\nConnections: [1-9]\d*\nOutstanding: \d+\n` +
		`Zxid: 0x[0-9a-f]+\nMode: (follower|leader)\nNode count: \d+\n(Proposal sizes last/min/max: -?\d+/-?\d+/-?\d+\n)?`
	const version = `Zookeeper version: 3\.\d+\.\d+\S+, built on [^\n]+\n`
	for _, addr := range s.servers {
		assertFullMatch(t, "srvr", sendFourLetterWord(t, addr, "srvr"), version+statistics)
		assertFullMatch(t, "stat", sendFourLetterWord(t, addr, "stat"), version+`Clients:\n( /[^ ]+:\d+\[[0-9a-f]\]\(queued=\d+,recved=\d+,sent=\d+\)\n)+\n`+statistics)
	}

	envi := sendFourLetterWord(t, s.servers[0], "envi")
	if s.engine == "apache" { // version 3.10 has other names for the memory statistics
		envi = strings.ReplaceAll(envi, "\njvm.memory.", "\nos.memory.")
	}
	assert.Equal(t, []string{
		"zookeeper.version", "host.name", "java.version", "java.vendor", "java.home", "java.class.path", "java.library.path", "java.io.tmpdir", "java.compiler",
		"os.name", "os.arch", "os.version", "user.name", "user.home", "user.dir", "os.memory.free", "os.memory.max", "os.memory.total",
	}, keysOf(envi, "="), "envi")

	conf := sendFourLetterWord(t, s.servers[0], "conf")
	want := []string{
		"clientPort", "secureClientPort", "dataDir", "dataDirSize", "dataLogDir", "dataLogSize", "tickTime", "maxClientCnxns", "minSessionTimeout",
		"maxSessionTimeout", "clientPortListenBacklog", "serverId", "initLimit", "syncLimit", "electionAlg", "electionPort", "quorumPort", "peerType",
		"server.1", "server.2", "server.3", "version",
	}
	if s.engine == "embedded" { // the embedded server uses Raft, so it reports no ZAB settings
		want = slices.DeleteFunc(want, func(k string) bool {
			return slices.Contains([]string{"initLimit", "syncLimit", "electionAlg", "electionPort"}, k)
		})
	}
	assert.Equal(t, want, slices.DeleteFunc(keysOf(conf, "="), func(k string) bool { return k == "electionPort" && s.engine == "embedded" }), "conf")
	assertFullMatch(t, "the end of conf", conf[strings.LastIndex(conf, "membership"):], `membership: \n(server\.\d=127\.0\.0\.1:\d+(:\d+)?:participant(;\S+)?\n){3}version=[0-9a-f]+`)
}

// conformConsCommand checks the connection statistics that the "cons" command reports, before and after the "crst"
// command resets them.
func conformConsCommand(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 0)
	sid := fmt.Sprintf("0x%x", uint64(c.Resp.SessionID))

	line := func() string {
		for l := range strings.Lines(sendFourLetterWord(t, s.servers[0], "cons")) {
			if strings.Contains(l, "sid="+sid+",") {
				return strings.TrimSpace(l)
			}
		}
		t.Fatalf("no connection of %s in cons", sid)
		return ""
	}

	addr := regexp.QuoteMeta("/" + c.Conn.LocalAddr().String())
	assertFullMatch(t, "cons for a new session", line(), addr+`\[[01]\]\(queued=0,recved=\d+,sent=[01],sid=`+sid+
		`,lop=SESS,est=\d{13},to=40000,lcxid=0x0,lzxid=0x[0-9a-f]+,lresp=\d+,llat=\d+,minlat=\d+,avglat=\d+,maxlat=\d+\)`)

	root := s.createRoot(t, c)
	for _, x := range []struct {
		op   wire.Op
		body wire.Record
		lop  string
	}{
		{wire.OpSetData, &wire.SetDataRequest{Path: root, Version: -1}, "SETD"}, {wire.OpGetData, wiretest.Read(root), "GETD"},
		{wire.OpExists, wiretest.Read(root), "EXIS"}, {wire.OpGetChildren2, wiretest.Read(root), "GETC"}, {wire.OpSync, &wire.PathRequest{Path: root}, "SYNC"},
	} {
		r := c.Must(x.op, x.body)
		assertFullMatch(t, "cons", line(), fmt.Sprintf(`.*,lop=%s,est=\d+,to=40000,lcxid=0x%x,lzxid=0x%x,lresp=.*`, x.lop, r.Xid, r.Zxid))
	}

	assert.Equal(t, "Connection stats reset.\n", sendFourLetterWord(t, s.servers[0], "crst"), "crst")
	assertFullMatch(t, "cons after crst", line(), addr+`\[1\]\(queued=0,recved=0,sent=0,sid=`+sid+
		`,lop=NA,est=\d{13},to=40000,lzxid=0xf{16},lresp=0,llat=0,minlat=0,avglat=0,maxlat=0\)`)
	assertFullMatch(t, "cons entry for the connection that sent cons", sendFourLetterWord(t, s.servers[0], "cons"), `(?s).* /127\.0\.0\.1:\d+\[0\]\(queued=0,recved=1,sent=0\)\n.*\n`)
}

// conformDumpCommand checks the sessions, ephemeral znodes, connections and watches reported by the commands "dump",
// "wchp", "wchc" and "wchs".
func conformDumpCommand(t *testing.T, s *conformanceCluster) {
	// Connect to the leader, because Apache ZooKeeper's "dump" command can omit a session whose expiry time is being
	// updated. For the leader's own clients, that update finishes before the reply and so cannot race with "dump".
	leader := slices.IndexFunc(s.servers, func(addr string) bool {
		return strings.Contains(sendFourLetterWord(t, addr, "srvr"), "Mode: leader")
	})
	require.GreaterOrEqual(t, leader, 0, "index of the leader")

	c := s.connect(t, leader)
	sid := fmt.Sprintf("0x%x", uint64(c.Resp.SessionID))
	root := s.createRoot(t, c)
	c.Must(wire.OpCreate, wiretest.Create(root+"/e", "", 1))
	c.Must(wire.OpGetData, wiretest.ReadWatch(root))
	c.Must(wire.OpGetChildren2, wiretest.ReadWatch(root))
	c.Call(wire.OpExists, wiretest.ReadWatch(root+"/none"))
	syncAllServers(t, s)

	sessions := map[string]int{}
	for i, addr := range s.servers {
		got := sendFourLetterWord(t, addr, "dump")
		const date = `\w{3} \w{3} \d\d \d\d:\d\d:\d\d \w+ \d{4}`
		const leads, follows = `Session Sets \(\d+\)/\(\d+\):\n(\d+ expire at ` + date + `:\n(\t0x[0-9a-f]+\n)*)+`, `Global Sessions\(\d+\):\n(0x[0-9a-f]+\t\d+ms\n)+`
		assertFullMatch(t, "dump", got, `SessionTracker dump:\n(`+leads+`|`+follows+`)ephemeral nodes dump:\nSessions with Ephemerals \(\d+\):\n(0x[0-9a-f]+:\n(\t/.*\n)+)+`+
			`Connections dump:\nConnections Sets \(\d+\)/\(\d+\):\n(\d+ expire at `+date+`:\n(\tip: /\S+:\d+ sessionId: 0x[0-9a-f]+\n)*)+`)
		assert.Contains(t, got, sid+":\n\t"+root+"/e\n", "ephemeral znodes in the dump of server %d", i+1)

		if strings.Contains(got, "Session Sets") {
			sessions["leader"] += strings.Count(got, "\t"+sid+"\n")
		} else {
			sessions["follower"] += strings.Count(got, sid+"\t40000ms\n")
		}
		assert.Equal(t, map[bool]int{true: 1, false: 0}[i == leader], strings.Count(got, "sessionId: "+sid+"\n"), "connections of the session")
	}
	assert.Equal(t, map[string]int{"leader": 1, "follower": 2}, sessions, "number of dumps that list the session, by server role")

	byPath, bySession := sendFourLetterWord(t, s.servers[leader], "wchp"), sendFourLetterWord(t, s.servers[leader], "wchc")
	assertFullMatch(t, "wchp", byPath, `(/\S*\n(\t0x[0-9a-f]+\n)+)+\n`)
	assertFullMatch(t, "wchc", bySession, `(0x[0-9a-f]+\n(\t/\S*\n)+)+\n`)
	for _, path := range []string{root, root + "/none"} {
		assert.Contains(t, byPath, path+"\n\t"+sid+"\n", "wchp response")
		assert.Equal(t, 1, strings.Count(bySession, "\t"+path+"\n"), "occurrences of %s in the wchc response %q", path, bySession)
	}
	assertFullMatch(t, "wchs", sendFourLetterWord(t, s.servers[leader], "wchs"), fmt.Sprintf("%d connections watching %d paths\nTotal watches:%d\n",
		strings.Count(bySession, "0x"), strings.Count(byPath, "/c")-strings.Count(byPath, "\t/"), strings.Count(byPath, "0x")))
}

// setQuota sets count and byte limits on path.
func setQuota(t *testing.T, c *wiretest.Client, path string) {
	t.Helper()
	dir := "/zookeeper/quota" + path
	c.Must(wire.OpCreate, wiretest.Create(dir, "", 0))
	c.Must(wire.OpCreate, wiretest.Create(dir+"/zookeeper_limits", "count=5,bytes=60=;byteHardLimit=70;countHardLimit=-1", 0))
	c.Must(wire.OpCreate, wiretest.Create(dir+"/zookeeper_stats", "count=1,bytes=0", 0))
}

// conformMntrCommand checks the metrics that the "mntr" command reports. The commonly used metrics must be present
// under Apache ZooKeeper's names, and the znode count must match the count from "srvr".
func conformMntrCommand(t *testing.T, s *conformanceCluster) {
	c := s.connect(t, 2)
	root := s.createRoot(t, c)
	setQuota(t, c, root)
	namespace := strings.TrimPrefix(root, "/")
	for range 20 {
		c.Must(wire.OpSetData, &wire.SetDataRequest{Path: root, Data: []byte("1234567890"), Version: -1})
		c.Must(wire.OpGetData, wiretest.Read(root))
	}

	raw := must.Get(os.ReadFile("../testdata/words/mntr-3.9.txt"))(t)
	known := strings.Fields(string(raw))
	syncAllServers(t, s)

	modes := map[string]int{}
	for i, addr := range s.servers {
		got := map[string]string{}
		for line := range strings.Lines(sendFourLetterWord(t, addr, "mntr")) {
			key, value, ok := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
			assert.True(t, ok, "mntr line %q has no tab", line)
			_, duplicate := got[key]
			assert.False(t, duplicate, "mntr reports %s twice", key)
			if key != "zk_version" && key != "zk_peer_state" {
				assert.Regexp(t, `^(-?\d+|-?\d+\.\d{1,4}|leader|follower)$`, value, "mntr value of %s", key)
			}
			if got[key] = value; s.engine == "embedded" && key != "zk_followers" && !slices.Contains(known, key) && !strings.HasSuffix(key, "_per_namespace") {
				t.Errorf("mntr reports %s, which Apache ZooKeeper 3.9 does not have", key)
			}
		}

		required := strings.Fields(`version server_state peer_state avg_latency min_latency max_latency packets_received packets_sent num_alive_connections outstanding_requests
			znode_count watch_count ephemerals_count approximate_data_size global_sessions local_sessions uptime quorum_size
			auth_failed_count connection_drop_count connection_rejected connection_request_count commit_count looking_count bytes_received_count stale_sessions_expired
			last_client_response_size min_client_response_size max_client_response_size request_throttle_wait_count
			avg_fsynctime cnt_fsynctime max_fsynctime min_fsynctime sum_fsynctime cnt_snapshottime cnt_election_time cnt_dbinittime
			cnt_readlatency p50_readlatency p95_readlatency p99_readlatency p999_readlatency cnt_updatelatency p99_updatelatency`)
		if runtime.GOOS != "windows" { // neither server implementation reports file descriptor counts on Windows
			required = append(required, "open_file_descriptor_count", "max_file_descriptor_count")
		}
		if got["zk_server_state"] == "leader" {
			required = append(required, strings.Fields("learners synced_followers pending_syncs leader_uptime last_proposal_size min_proposal_size max_proposal_size")...)
			assert.Equal(t, "2", got["zk_synced_followers"], "synced followers")
		}
		for _, key := range required {
			assert.Contains(t, got, "zk_"+key, "mntr of server %d", i+1)
		}
		for key, want := range map[string]string{"count_limit": "5", "bytes_limit": "70", "count_usage": "1", "bytes_usage": "10"} {
			assert.Equal(t, want, got["zk_"+namespace+"_quota_"+key+"_per_namespace"], "quota "+key)
		}

		modes[got["zk_server_state"]+", "+got["zk_peer_state"]]++

		c := s.connect(t, i)
		// Retry until the znode counts agree, because ephemeral znodes of other subtests can disappear between the
		// requests.
		testwait.Until(t, "mntr and srvr report the number of descendants of / plus 2", func() bool {
			var below wire.CountResponse
			d := wire.NewDecoder(c.Must(wire.OpGetAllChildrenNumber, &wire.PathRequest{Path: "/"}).Body)
			below.Decode(&d)
			n := fmt.Sprint(below.Total + 2)
			return strings.Contains(sendFourLetterWord(t, addr, "mntr"), "\nzk_znode_count\t"+n+"\n") && strings.Contains(sendFourLetterWord(t, addr, "srvr"), "\nNode count: "+n+"\n")
		})

		for _, key := range []string{"zk_cnt_fsynctime", "zk_uptime"} {
			assert.NotEqual(t, "0", got[key], "mntr value of %s", key)
		}
	}
	assert.Equal(t, map[string]int{"leader, leading - broadcast": 1, "follower, following - broadcast": 2}, modes, "roles")

	assert.Equal(t, "Server stats reset.\n", sendFourLetterWord(t, s.servers[2], "srst"), "srst")
	assertFullMatch(t, "mntr after srst", sendFourLetterWord(t, s.servers[2], "mntr"), `(?s).*\nzk_cnt_updatelatency\t0\n.*`)
}
