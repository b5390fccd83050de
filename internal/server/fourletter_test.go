package server_test

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// allWords lists the four-letter commands of Apache ZooKeeper 3.9.
const allWords = "conf cons crst dirs dump envi gtmk hash isro mntr ruok srst srvr stat stmk wchc wchp wchs"

// TestServerRunsOnlyWhitelistedFourLetterWords checks which commands 4lw.commands.whitelist enables. The expected
// messages come from Apache ZooKeeper 3.9.4.
func TestServerRunsOnlyWhitelistedFourLetterWords(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	for name, c := range map[string]struct {
		words []string
		ok    string
	}{
		"all by default": {nil, allWords}, "wildcard": {[]string{"*"}, allWords}, "wildcard in a list": {[]string{"xxxx", " * "}, allWords},
		"empty list allows srvr": {[]string{}, "srvr"}, "explicit list": {[]string{"ruok", "mntr", "conf", " cons ", "xxxx"}, "ruok mntr conf cons srvr"},
	} {
		t.Run(name, func(t *testing.T) {
			e := startWith(t, 1, tick, func(_ int, cfg *server.Config) { cfg.Words = c.words })
			wiretest.Connect(t, e.clients[0], sessionMillis)

			for _, w := range append(strings.Fields(allWords), "\xff\xf4\xff\xfd") {
				called := strings.Replace(w, "\xff\xf4\xff\xfd", "telnet close", 1)
				refusal := called + " is not executed because it is not in the whitelist.\n"
				got, err := wiretest.Word(e.clients[0], w)
				want := strings.Contains(c.ok, w) || c.ok == allWords
				assert.NoError(t, err, "send %q", w)
				assert.Equal(t, want, got != refusal, "whether %q is allowed (response %q)", w, got)
			}

			got, err := wiretest.Word(e.clients[0], "xxxx")
			assert.Empty(t, got, "response to an unknown command")
			assert.NoError(t, err, "response to an unknown command")
		})
	}
}

func TestMostFourLetterWordsReportNotServingIfThereIsNoLeader(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startEnsemble(t, 3, tick)
	survivor := e.loseQuorum(t)

	const notServing = "This ZooKeeper instance is not currently serving requests"
	for w := range strings.FieldsSeq(allWords) {
		want := notServing + "\n"
		switch w {
		case "ruok":
			want = "imok"
		case "isro":
			want = "null"
		case "hash":
			want = notServing
		case "gtmk":
			want = "306"
		case "stmk":
			want = ""
		case "envi":
			want = "Environment:\n"
		}

		got, err := wiretest.Word(e.clients[survivor], w)
		assert.NoError(t, err, "send %s", w)
		if w == "envi" {
			got = got[:min(len(got), len(want))] // compare only the heading, because the rest depends on the machine
		}
		assert.Equal(t, want, got, "response to %s", w)
	}
}

// waitForResponse repeats the four-letter command w until the response contains the given substring, and returns that
// response.
func waitForResponse(t *testing.T, addr, w, part string) string {
	t.Helper()
	got := ""
	testwait.Until(t, fmt.Sprintf("the response to %s contains %q", w, part), func() bool {
		got, _ = wiretest.Word(addr, w)
		return strings.Contains(got, part)
	})
	return got
}

// mntrValue returns one metric from the response to the mntr command.
func mntrValue(t *testing.T, addr, key string) float64 {
	t.Helper()
	got := must.Get(wiretest.Word(addr, "mntr"))(t)
	m := regexp.MustCompile(`(?m)^zk_` + key + `\t(\S+)$`).FindStringSubmatch(got)
	require.NotNil(t, m, "metric %s in the mntr response %q", key, got)
	v := must.Get(strconv.ParseFloat(m[1], 64))(t)
	return v
}

func TestMntrCountersReflectClientActivity(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	addr := e.clients[0]
	c := wiretest.Connect(t, addr, sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "12345", 0))

	got, err := wiretest.Word(addr, "srst")
	require.Equal(t, "Server stats reset.\n", got, "srst response (error: %v)", err)

	for range 10 {
		c.Must(wire.OpSetData, &wire.SetDataRequest{Path: "/a", Data: []byte("123456"), Version: -1})
		c.Must(wire.OpGetData, wiretest.Read("/a"))
		c.Must(wire.OpExists, wiretest.Read("/a"))
	}

	other := wiretest.Connect(t, addr, sessionMillis)
	_ = other.Conn.Close() // disconnect without closing the session
	waitForResponse(t, addr, "mntr", "zk_connection_drop_count\t1\n")

	closing := wiretest.Connect(t, addr, sessionMillis)
	closing.Must(wire.OpCloseSession, nil)
	closing.Closed()
	waitForResponse(t, addr, "mntr", "zk_num_alive_connections\t2\n")

	big := wire.Frame(&wire.RequestHeader{Xid: 99, Op: wire.OpGetData}, wiretest.Read("/a"))
	must.Get(c.Conn.Write(big))(t)
	require.Len(t, c.Recv().Body, 4+6+68, "body of the getData reply")

	for key, want := range map[string]float64{
		"cnt_updatelatency": 10 + 2 + 1, "cnt_readlatency": 20 + 1, "commit_count": 10 + 2 + 1, "connection_request_count": 2, "connection_drop_count": 1,
		"znode_count": 6, "approximate_data_size": float64(len("/" + "/zookeeper" + "/zookeeper/quota" + "/zookeeper/config" + "/a" + "123456")),
		"last_client_response_size": 16 + 4 + 6 + 68, "global_sessions": 2, "auth_failed_count": 0, "looking_count": 0,
	} {
		assert.Equal(t, want, mntrValue(t, addr, key), "mntr value of %s", key)
	}

	assert.GreaterOrEqual(t, mntrValue(t, addr, "cnt_fsynctime"), float64(10), "fsync count after ten sequential writes")
	lo, avg, hi := mntrValue(t, addr, "min_latency"), mntrValue(t, addr, "avg_latency"), mntrValue(t, addr, "max_latency")
	assert.Positive(t, avg, "avg_latency")
	assert.LessOrEqual(t, lo, avg, "min_latency compared with avg_latency")
	assert.LessOrEqual(t, avg, hi+1, "avg_latency compared with max_latency")
}

func TestMntrCountsElections(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	wiretest.Connect(t, e.clients[0], sessionMillis)
	leader := e.leader()
	for _, addr := range e.clients {
		waitForResponse(t, addr, "srvr", "Mode: ")
	}

	other := e.clients[(leader+1)%3]
	before, looked := mntrValue(t, other, "cnt_election_time"), mntrValue(t, other, "looking_count")
	assert.GreaterOrEqual(t, before, 1.0, "cnt_election_time after the first election")
	assert.GreaterOrEqual(t, looked, before, "looking_count after the first election")

	e.stop(leader)
	wiretest.Connect(t, other, sessionMillis)
	assert.Greater(t, mntrValue(t, other, "cnt_election_time"), before, "cnt_election_time after the second election")
	assert.Positive(t, mntrValue(t, other, "sum_election_time"), "sum_election_time after the second election")
	assert.Greater(t, mntrValue(t, other, "looking_count"), looked, "looking_count after the second election")
}

func TestGoZookeeperLibraryParsesRuokAndConsResponses(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 1, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "x", 0))

	assert.Equal(t, []bool{true}, zk.FLWRuok(e.clients, testwait.Timeout), "FLWRuok")
	all, _ := zk.FLWCons(e.clients, testwait.Timeout) // ignore the status: FLWCons fails on its own connection, which has no session
	for _, s := range all {
		require.Len(t, s.Clients, 1, "FLWCons: Clients")
		assert.Equal(t, c.Resp.SessionID, s.Clients[0].SessionID, "FLWCons: SessionID")
		assert.Equal(t, "CREA", s.Clients[0].LastOperation, "FLWCons: LastOperation")
		assert.Equal(t, int32(sessionMillis), s.Clients[0].Timeout, "FLWCons: Timeout")
	}
}

func TestEveryServerAnswersCommonFourLetterWords(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	for _, addr := range e.clients {
		wiretest.Connect(t, addr, sessionMillis)
	}

	leaders := 0
	for _, addr := range e.clients {
		for w, want := range map[string]string{
			"ruok": "imok", "ruok\n": "imok", "isro": "rw", "srvr": "Zookeeper version: 3.9.0", "mntr": "zk_server_state\t",
			"stat": "Clients:\n", "envi": "zookeeper.version=", "conf": "tickTime=100\n",
		} {
			got, err := wiretest.Word(addr, w)
			require.NoError(t, err, "response to %q", w)
			assert.Contains(t, got, want, "response to %q", w)
		}
		if got, _ := wiretest.Word(addr, "srvr"); strings.Contains(got, "Mode: leader") {
			leaders++
		}
	}
	assert.Equal(t, 1, leaders, "number of leaders")
}

// TestMntrCountsConnectedFollowers checks that mntr counts connected followers rather than configured ones, and that
// the leader reports proposal sizes.
func TestMntrCountsConnectedFollowers(t *testing.T) {
	t.Parallel()
	e := startEnsemble(t, 3, tick)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "x", 0))

	leader := e.leader()
	waitForResponse(t, e.clients[leader], "mntr", "zk_followers\t2\n")
	got, _ := wiretest.Word(e.clients[leader], "srvr")
	assert.Contains(t, got, "Proposal sizes last/min/max: ", "srvr response of the leader")
	assert.NotContains(t, got, "-1/-1/-1", "srvr response of the leader")

	e.stop((leader + 1) % 3)
	waitForResponse(t, e.clients[leader], "mntr", "zk_followers\t1\n")
}
