package server_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// adminEnsemble is an ensemble whose servers have HTTP admin and metrics endpoints.
type adminEnsemble struct {
	*ensemble
	admins, metrics []string
}

func startAdmin(t *testing.T, n int, configure func(*server.Config)) *adminEnsemble {
	t.Helper()
	a := &adminEnsemble{admins: make([]string, n), metrics: make([]string, n)}
	a.ensemble = startWith(t, n, tick, func(i int, cfg *server.Config) {
		cfg.AdminInterval = -1
		configure(cfg)
		cfg.Admin, cfg.Metrics = testport.Listen(t), testport.Listen(t)
		a.admins[i], a.metrics[i] = "http://"+cfg.Admin.Addr().String(), "http://"+cfg.Metrics.Addr().String()
	})
	return a
}

func defaultConfig(*server.Config) {}

// httpRequest sends a request and returns the response and its body.
func httpRequest(t *testing.T, method, url, auth string, body []byte) (*http.Response, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	req := must.Get(http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body)))(t)
	if auth != "" {
		req.Header.Set("Authorization", auth)
	}

	res := must.Get(http.DefaultClient.Do(req))(t)
	defer res.Body.Close()
	b := must.Get(io.ReadAll(res.Body))(t)
	return res, string(b)
}

// TestAdminServerStatusCodesAndBodiesMatchApache checks that status codes and bodies match Apache ZooKeeper 3.9.4
// exactly. The exception is a wrong HTTP method, which returns 405 here but causes an internal error in Apache
// ZooKeeper.
func TestAdminServerStatusCodesAndBodiesMatchApache(t *testing.T) {
	t.Parallel()
	e := startAdmin(t, 1, defaultConfig)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)

	const digest = "digest a:b"
	for _, x := range []struct {
		method, path, auth string
		status             int
		body               string
	}{
		{"GET", "/commands/ruok", "", 200, "{\n  \"command\" : \"ruok\",\n  \"error\" : null\n}"},
		{"HEAD", "/commands/ruok", "", 200, ""},
		{"GET", "/commands/ruok/", "", 200, "{\n  \"command\" : \"ruok/\",\n  \"error\" : \"Unknown command: ruok/\"\n}"},
		{"GET", "/commands/%3Cb%3E", "", 200, "{\n  \"command\" : \"<b>\",\n  \"error\" : \"Unknown command: <b>\"\n}"},
		{"POST", "/commands/nothing", "", 200, "{\n  \"command\" : \"nothing\",\n  \"error\" : \"Unknown command: nothing\"\n}"},
		{"PUT", "/commands/ruok", "", 405, ""}, {"DELETE", "/commands/ruok", "", 405, ""}, {"TRACE", "/commands/ruok", "", 403, ""}, {"OPTIONS", "/commands/ruok", "", 200, ""},
		{"POST", "/commands/ruok", "", 405, "{\n  \"command\" : \"ruok\",\n  \"error\" : \"This command is for GET, HEAD\"\n}"},
		{"GET", "/commands/restore", digest, 405, "{\n  \"command\" : \"restore\",\n  \"error\" : \"This command is for POST\"\n}"},
		{"POST", "/commands/snapshot", digest, 405, "{\n  \"command\" : \"snapshot\",\n  \"error\" : \"This command is for GET, HEAD\"\n}"},
		{"GET", "/", "", 404, "404 page not found\n"}, {"GET", "/commandsx", "", 404, "404 page not found\n"},
		{"GET", "/commands/gtmk", "", 200, "{\n  \"tracemask\" : 306,\n  \"command\" : \"get_trace_mask\",\n  \"error\" : null\n}"},
		{"GET", "/commands/set_trace_mask", "", 200, "{\n  \"error\" : \"setTraceMask requires long traceMask argument\",\n  \"command\" : \"set_trace_mask\"\n}"},
		{"GET", "/commands/stmk?traceMask=x", "", 200, "{\n  \"error\" : \"setTraceMask requires long traceMask argument, got x\",\n  \"command\" : \"set_trace_mask\"\n}"},
		{"GET", "/commands/stmk?traceMask=307", "", 200, "{\n  \"tracemask\" : 307,\n  \"command\" : \"set_trace_mask\",\n  \"error\" : null\n}"},
		{"GET", "/commands/leader", "", 200, "{\n  \"error\" : \"server is not initialized\",\n  \"command\" : \"leader\"\n}"},
		{"GET", "/commands/zabstate", "", 200, "{\n  \"voting\" : false,\n  \"zabstate\" : \"\",\n  \"command\" : \"zabstate\",\n  \"error\" : null\n}"},
		{"GET", "/commands/hash", "", 200, "{\n  \"digests\" : [ ],\n  \"command\" : \"hash\",\n  \"error\" : null\n}"},
		{"GET", "/commands/voting_view", "", 200, "{\n  \"current_config\" : { },\n  \"command\" : \"voting_view\",\n  \"error\" : null\n}"},
		{"GET", "/commands/last_snapshot", "", 200, "{\n  \"zxid\" : \"ffffffffffffffff\",\n  \"timestamp\" : -1,\n  \"command\" : \"last_snapshot\",\n  \"error\" : null\n}"},
		{"GET", "/commands/snapshot", "", 401, "{\n  \"command\" : \"snapshot\",\n  \"error\" : \"Auth info is missing for the command\"\n}"},
		{"GET", "/commands/snapshot", "digest", 401, "{\n  \"command\" : \"snapshot\",\n  \"error\" : \"Not authenticated\"\n}"},
		{"GET", "/commands/snapshot", "nosuch a:b", 401, "{\n  \"command\" : \"snapshot\",\n  \"error\" : \"Not authenticated\"\n}"},
		{"GET", "/commands/snapshot", "digest a b", 401, "{\n  \"command\" : \"snapshot\",\n  \"error\" : \"Not authenticated\"\n}"},
		{"GET", "/commands/snapshot?streaming=false", digest, 200, "{\n  \"command\" : \"snapshot\",\n  \"error\" : null\n}"},
		{"POST", "/commands/restore", "", 401, "{\n  \"command\" : \"restore\",\n  \"error\" : \"Auth info is missing for the command\"\n}"},
		{"POST", "/commands/restore", digest, 500, "{\n  \"command\" : \"restore\",\n  \"error\" : null\n}"},
	} {
		res, body := httpRequest(t, x.method, e.admins[0]+x.path, x.auth, nil)
		assert.Equal(t, x.status, res.StatusCode, "%s %s with authorization %q: StatusCode", x.method, x.path, x.auth)
		assert.Equal(t, x.body, body, "%s %s with authorization %q", x.method, x.path, x.auth)
	}

	if n := mntrValue(t, e.clients[0], "auth_failed_count"); n != 3 {
		t.Errorf("%v failed authentications, want 3", n)
	}

	_, index := httpRequest(t, "GET", e.admins[0]+"/commands", "", nil)
	const firstLinks = "<a href=\"/commands/configuration\">configuration</a>\n<br/>\n<a href=\"/commands/connection_stat_reset\">"
	assert.Regexp(t, "^"+regexp.QuoteMeta(firstLinks), index, "command index")
	assert.Equal(t, 28, strings.Count(index, "\n<br/>\n"), "number of commands in the index %q", index)

	// The admin commands below must report the client's connection, watch and ephemeral znode.
	c.Must(wire.OpCreate, wiretest.Create("/w", "", 1))
	c.Must(wire.OpGetData, wiretest.ReadWatch("/w"))
	sid := fmt.Sprint(c.Resp.SessionID)
	for path, want := range map[string]string{
		"connections": "{\n  \"connections\" : [ {\n    \"remote_socket_address\" : \"" + c.Conn.LocalAddr().String() + "\",\n    \"interest_ops\" : 1,",
		"watches":     "{\n  \"session_id_to_watched_paths\" : {\n    \"" + sid + "\" : [ \"/w\" ]\n  },\n", "wchp": "{\n  \"path_to_session_ids\" : {\n    \"/w\" : [ " + sid + " ]\n  },\n",
		"wchs": "{\n  \"num_connections\" : 1,\n  \"num_paths\" : 1,\n  \"num_total_watches\" : 1,\n", "dump": "\"session_id_to_ephemeral_paths\" : {\n    \"" + sid + "\" : [ \"/w\" ]\n  },\n",
	} {
		_, body := httpRequest(t, "GET", e.admins[0]+"/commands/"+path, "", nil)
		assert.Contains(t, body, want, "response to the admin command %s", path)
	}
}

// TestServerReportsItsConfiguration checks that the four-letter commands and the admin commands report the configured
// directories, limits and ports.
func TestServerReportsItsConfiguration(t *testing.T) {
	t.Parallel()
	logs := t.TempDir()
	secure := testport.Listen(t)
	cert := must.Get(tls.LoadX509KeyPair("../../internal/auth/keystore/testdata/server.pem", "../../internal/auth/keystore/testdata/server.pem"))(t)
	e := startAdmin(t, 1, func(cfg *server.Config) {
		cfg.LogDir, cfg.MaxConns, cfg.MinTimeout, cfg.MaxTimeout = logs, 17, 3*time.Second, 50*time.Second
		cfg.Secure, cfg.TLS = secure, &tls.Config{Certificates: []tls.Certificate{cert}}
	})

	wiretest.Connect(t, e.clients[0], sessionMillis)
	_, port, _ := net.SplitHostPort(secure.Addr().String())
	got, _ := wiretest.Word(e.clients[0], "conf")
	for _, want := range []string{"dataDir=" + e.dirs[0], "dataLogDir=" + logs, "maxClientCnxns=17", "minSessionTimeout=3000", "maxSessionTimeout=50000", "secureClientPort=" + port} {
		assert.Contains(t, got, "\n"+want+"\n", "conf response")
	}

	_, got = httpRequest(t, "GET", e.admins[0]+"/commands/configuration", "", nil)
	for _, want := range []string{`"data_dir" : ` + strconv.Quote(e.dirs[0]), `"data_log_dir" : ` + strconv.Quote(logs), `"max_client_cnxns" : 17`, `"min_session_timeout" : 3000`, `"max_session_timeout" : 50000`} {
		assert.Contains(t, got, want, "configuration response")
	}

	var data, log int
	got, _ = wiretest.Word(e.clients[0], "dirs")
	must.Get(fmt.Sscanf(got, "datadir_size: %d\nlogdir_size: %d\n", &data, &log))(t)
	assert.NotEqual(t, data, log, "dirs must measure the two directories separately")
	assert.NotZero(t, log, "logdir_size")

	c := must.Get(wiretest.Dial(t, secure.Addr().String()))(t)
	c.Encrypt(&tls.Config{InsecureSkipVerify: true}) // the test certificate has no subject alternative name to verify
	require.NoError(t, c.Hello(wire.ConnectRequest{Timeout: sessionMillis}))
	_, got = httpRequest(t, "GET", e.admins[0]+"/commands/connections", "", nil)
	_, own, _ := strings.Cut(got, `"secure_connections" : [`)
	assert.Contains(t, own, c.Conn.LocalAddr().String(), "secure_connections in %q", got)
}

// Commands such as "env" and "mntr" must succeed without a quorum. Others, such as "srvr", must report that the server
// is not serving requests.
func TestAdminCommandsThatNeedQuorumReportNotServingWithoutIt(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startAdmin(t, 3, defaultConfig)
	survivor := e.loseQuorum(t)

	for path, want := range map[string]string{
		"srvr": "{\n  \"command\" : \"srvr\",\n  \"error\" : \"This ZooKeeper instance is not currently serving requests\"\n}", "ruok": "not currently serving requests",
		"snapshot": "not currently serving requests", "env": "zookeeper.version", "gtmk": "306", "zabstate": "\"zabstate\" : \"\"", "mntr": "\"server_state\"", "sysp": "\"system_properties\"",
	} {
		res, body := httpRequest(t, "GET", e.admins[survivor]+"/commands/"+path, "", nil)
		assert.Equal(t, http.StatusOK, res.StatusCode, "response to the admin command %s: StatusCode", path)
		assert.Contains(t, body, want, "response to the admin command %s", path)
	}
}

// TestAdminServerEnforcesRateAndSizeLimits checks that snapshots and restores are rate-limited and can be disabled,
// and that oversized requests are rejected.
func TestAdminServerEnforcesRateAndSizeLimits(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startAdmin(t, 1, func(cfg *server.Config) { cfg.AdminInterval = time.Hour })
	wiretest.Connect(t, e.clients[0], sessionMillis)
	for i, want := range []int{200, 429, 429} {
		if res, _ := httpRequest(t, "GET", e.admins[0]+"/commands/snapshot", "ip", nil); res.StatusCode != want {
			t.Errorf("snapshot %d: %d, want %d", i+1, res.StatusCode, want)
		}
	}

	for i, want := range []int{500, 429} {
		if res, _ := httpRequest(t, "POST", e.admins[0]+"/commands/restore", "ip", nil); res.StatusCode != want {
			t.Errorf("restore %d: %d, want %d", i+1, res.StatusCode, want)
		}
	}

	for key, want := range map[string]float64{"snapshot_rate_limited_count": 2, "restore_rate_limited_count": 1, "restore_error_count": 1, "snapshot_error_count": 0} {
		assert.Equal(t, want, mntrValue(t, e.clients[0], key), "mntr value of %s", key)
	}

	off := startAdmin(t, 1, func(cfg *server.Config) { cfg.NoSnapshot, cfg.NoRestore = true, true })
	wiretest.Connect(t, off.clients[0], sessionMillis)
	for method, path := range map[string]string{"GET": "snapshot", "POST": "restore"} {
		res, _ := httpRequest(t, method, off.admins[0]+"/commands/"+path, "ip", nil)
		assert.Equal(t, http.StatusServiceUnavailable, res.StatusCode, "status of the disabled command %s", path)
	}

	open := startAdmin(t, 1, func(cfg *server.Config) { cfg.AdminPath = "/zk/" })
	wiretest.Connect(t, open.clients[0], sessionMillis)
	res, _ := httpRequest(t, "POST", open.admins[0]+"/zk/restore", "ip", make([]byte, 60<<20+1))
	assert.Equal(t, http.StatusRequestEntityTooLarge, res.StatusCode, "status of an oversized upload")
	res, _ = httpRequest(t, "GET", open.admins[0]+"/zk/"+strings.Repeat("x", 20_000), "", nil)
	assert.Equal(t, http.StatusRequestHeaderFieldsTooLarge, res.StatusCode, "status of an oversized header")
}

// The client must get a response even if its upload takes longer than the HTTP server's WriteTimeout.
func TestAdminServerRespondsAfterSlowUpload(t *testing.T) {
	t.Parallel()
	e := startAdmin(t, 1, defaultConfig)
	wiretest.Connect(t, e.clients[0], sessionMillis)

	web := httptest.NewUnstartedServer(e.servers[0].AdminHandler())
	web.Listener.Close()
	web.Listener = testport.Listen(t)
	web.Config.WriteTimeout = time.Nanosecond // this timeout starts after the request header, so every upload exceeds it
	web.Start()
	defer web.Close()

	res, _ := httpRequest(t, "POST", web.URL+"/commands/restore", "ip", []byte("no snapshot"))
	assert.Equal(t, http.StatusInternalServerError, res.StatusCode, "status after restoring an invalid snapshot")
}

// TestServerShutdownDoesNotWaitForStalledSnapshotDownload checks that a server can stop during a stalled snapshot
// download, and that it deletes temporary snapshot files when it restarts.
func TestServerShutdownDoesNotWaitForStalledSnapshotDownload(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	e := startAdmin(t, 1, defaultConfig)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	for i := range 100 {
		c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/%d", i), strings.Repeat("x", 200_000), 0))
	}

	nc := must.Get(net.Dial("tcp", strings.TrimPrefix(e.admins[0], "http://")))(t)
	defer nc.Close()
	must.Get(io.WriteString(nc, "GET /commands/snapshot HTTP/1.1\r\nHost: x\r\nAuthorization: ip\r\n\r\n"))(t)
	must.Get(nc.Read(make([]byte, 1)))(t) // read only the first byte of 20 MB

	began := time.Now()
	e.stop(0)
	t.Logf("stopped after %v", time.Since(began))

	require.NoError(t, os.WriteFile(filepath.Join(e.dirs[0], "admin-snapshot-1.tmp"), nil, 0o600))
	e.restart(0)
	left, _ := filepath.Glob(filepath.Join(e.dirs[0], "admin-*"))
	assert.Empty(t, left, "leftover temporary files")
}

// TestPrometheusEndpointExportsStandardZooKeeperMetrics checks that the Prometheus endpoint has the metrics that Apache
// ZooKeeper's alert rules and Grafana dashboard use, with the right types and values.
func TestPrometheusEndpointExportsStandardZooKeeperMetrics(t *testing.T) {
	t.Parallel()
	e := startAdmin(t, 3, defaultConfig)
	c := wiretest.Connect(t, e.clients[0], sessionMillis)
	c.Must(wire.OpCreate, wiretest.Create("/a", "12345", 0))
	c.Must(wire.OpGetData, wiretest.ReadWatch("/a"))

	leaders := 0
	for i, url := range e.metrics {
		waitForResponse(t, e.clients[i], "mntr", "zk_znode_count\t6\n")
		res, body := httpRequest(t, "GET", url+"/metrics", "", nil)
		require.Equal(t, http.StatusOK, res.StatusCode, "GET /metrics: StatusCode")
		require.Equal(t, "text/plain; version=0.0.4; charset=utf-8", res.Header.Get("Content-Type"), "GET /metrics")

		line := regexp.MustCompile(`^[a-z_]+(_count|_sum|\{quantile="0\.\d+"\})? (NaN|-?\d+(\.\d+)?(e[+-]\d+)?)$`)
		have, kinds := map[string]string{}, map[string]string{}
		for l := range strings.Lines(body) {
			l = strings.TrimSuffix(l, "\n")
			if kind, ok := strings.CutPrefix(l, "# TYPE "); ok {
				name, kind, _ := strings.Cut(kind, " ")
				kinds[name] = kind
				continue
			}
			if !line.MatchString(l) && !strings.HasPrefix(l, "go_") && !strings.HasPrefix(l, "process_") {
				t.Errorf("got the metrics line %q, want a match for %s", l, line)
			}
			name, value, _ := strings.Cut(l, " ")
			_, twice := have[name]
			assert.False(t, twice, "the metric %s is reported twice", name)
			have[name] = value
		}

		names := strings.Fields(`znode_count num_alive_connections approximate_data_size watch_count election_time_count fsynctime_sum fsynctime_count
			snapshottime_sum avg_latency min_latency max_latency outstanding_requests packets_received packets_sent ephemerals_count quorum_size uptime global_sessions
			readlatency{quantile="0.5"} readlatency{quantile="0.9"} readlatency{quantile="0.99"} readlatency_count readlatency_sum updatelatency{quantile="0.99"} election_time_sum
			connection_drop_count connection_rejected auth_failed_count stale_sessions_expired commit_count looking_count`)
		if runtime.GOOS != "windows" {
			names = append(names, "open_file_descriptor_count")
		}
		if runtime.GOOS == "linux" {
			names = append(names, "process_open_fds")
		}
		if have["synced_followers"] != "" {
			leaders++
			names = append(names, "learners", "leader_uptime", "last_proposal_size", "max_proposal_size", "min_proposal_size")
		}

		for _, n := range names {
			assert.Contains(t, have, n, "metrics of server %d", i+1)
		}
		for name, want := range map[string]string{"znode_count": "gauge", "packets_sent": "gauge", "commit_count": "counter", "fsynctime": "summary", "readlatency": "summary"} {
			if kinds[name] != want {
				t.Errorf("%s is a %s, want a %s", name, kinds[name], want)
			}
		}
		assert.Equal(t, "6", have["znode_count"], "znode_count of server %d", i+1)
		assert.Equal(t, "3", have["quorum_size"], "quorum_size of server %d", i+1)
		assert.NotEqual(t, "0", have["election_time_count"], "election_time_count of server %d", i+1)
		if i == 0 {
			assert.Equal(t, "1", have["watch_count"], "watch_count of the client's server")
			assert.Equal(t, "2", have["updatelatency_count"], "updatelatency_count of the client's server")
		} else {
			assert.Equal(t, "0", have["watch_count"], "watch_count of server %d", i+1)
		}

		res, _ = httpRequest(t, "GET", url+"/other", "", nil)
		assert.Equal(t, http.StatusNotFound, res.StatusCode, "status of GET /other")
	}

	assert.Equal(t, 1, leaders, "number of servers with leader metrics")
}
