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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// administered is an ensemble with AdminServers.
type administered struct {
	*ensemble
	admins, metrics []string
}

func startAdmin(t *testing.T, n int, more func(*server.Config)) *administered {
	t.Helper()
	a := &administered{admins: make([]string, n), metrics: make([]string, n)}
	a.ensemble = startWith(t, n, tick, func(i int, cfg *server.Config) {
		cfg.AdminInterval = -1
		more(cfg)
		cfg.Admin, cfg.Metrics = wiretest.Listen(t), wiretest.Listen(t)
		a.admins[i], a.metrics[i] = "http://"+cfg.Admin.Addr().String(), "http://"+cfg.Metrics.Addr().String()
	})
	return a
}

func asIs(*server.Config) {}

// ask sends one request and returns the answer with its body.
func ask(t *testing.T, method, url, auth string, body []byte) (*http.Response, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if auth != "" {
		req.Header.Set("Authorization", auth)
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	return res, string(b)
}

// TestAdminRequests: codes and texts of Apache ZooKeeper 3.9.4, byte for byte. Where it
// fails within (a GET command that is posted, and the other way round) it is told that
// the method is wrong.
func TestAdminRequests(t *testing.T) {
	t.Parallel()
	e := startAdmin(t, 1, asIs)
	c := wiretest.Connect(t, e.clients[0], lives)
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
		res, body := ask(t, x.method, e.admins[0]+x.path, x.auth, nil)
		if res.StatusCode != x.status || body != x.body {
			t.Errorf("%s %s (%q): %d %q, want %d %q", x.method, x.path, x.auth, res.StatusCode, body, x.status, x.body)
		}
	}
	if n := value(t, e.clients[0], "auth_failed_count"); n != 3 {
		t.Errorf("%v failed authentications, want 3", n)
	}
	res, index := ask(t, "GET", e.admins[0]+"/commands", "", nil)
	if !strings.HasPrefix(index, "<a href=\"/commands/configuration\">configuration</a>\n<br/>\n<a href=\"/commands/connection_stat_reset\">") || strings.Count(index, "\n<br/>\n") != 28 {
		t.Errorf("index: %q, %v", index, res.Header)
	}
	// Requests about a connection.
	c.Must(wire.OpCreate, wiretest.Create("/w", "", 1))
	c.Must(wire.OpGetData, wiretest.ReadWatch("/w"))
	sid := fmt.Sprint(c.Resp.SessionID)
	for path, want := range map[string]string{
		"connections": "{\n  \"connections\" : [ {\n    \"remote_socket_address\" : \"" + c.Conn.LocalAddr().String() + "\",\n    \"interest_ops\" : 1,",
		"watches":     "{\n  \"session_id_to_watched_paths\" : {\n    \"" + sid + "\" : [ \"/w\" ]\n  },\n", "wchp": "{\n  \"path_to_session_ids\" : {\n    \"/w\" : [ " + sid + " ]\n  },\n",
		"wchs": "{\n  \"num_connections\" : 1,\n  \"num_paths\" : 1,\n  \"num_total_watches\" : 1,\n", "dump": "\"session_id_to_ephemeral_paths\" : {\n    \"" + sid + "\" : [ \"/w\" ]\n  },\n",
	} {
		if _, body := ask(t, "GET", e.admins[0]+"/commands/"+path, "", nil); !strings.Contains(body, want) {
			t.Errorf("%s: %q, without %q", path, body, want)
		}
	}
}

// TestConfigurationIsTold: conf and the admin command configuration show the configuration of the server.
func TestConfigurationIsTold(t *testing.T) {
	t.Parallel()
	logs := t.TempDir()
	secure := wiretest.Listen(t)
	cert, err := tls.LoadX509KeyPair("../../internal/auth/keystore/testdata/server.pem", "../../internal/auth/keystore/testdata/server.pem")
	if err != nil {
		t.Fatal(err)
	}
	e := startAdmin(t, 1, func(cfg *server.Config) {
		cfg.LogDir, cfg.MaxConns, cfg.MinTimeout, cfg.MaxTimeout = logs, 17, 3*time.Second, 50*time.Second
		cfg.Secure, cfg.TLS = secure, &tls.Config{Certificates: []tls.Certificate{cert}}
	})
	wiretest.Connect(t, e.clients[0], lives)
	_, port, _ := net.SplitHostPort(secure.Addr().String())
	got, _ := wiretest.Word(e.clients[0], "conf")
	for _, want := range []string{"dataDir=" + e.dirs[0], "dataLogDir=" + logs, "maxClientCnxns=17", "minSessionTimeout=3000", "maxSessionTimeout=50000", "secureClientPort=" + port} {
		if !strings.Contains(got, "\n"+want+"\n") {
			t.Errorf("conf: %q, without %s", got, want)
		}
	}
	_, got = ask(t, "GET", e.admins[0]+"/commands/configuration", "", nil)
	for _, want := range []string{`"data_dir" : ` + strconv.Quote(e.dirs[0]), `"data_log_dir" : ` + strconv.Quote(logs), `"max_client_cnxns" : 17`, `"min_session_timeout" : 3000`, `"max_session_timeout" : 50000`} {
		if !strings.Contains(got, want) {
			t.Errorf("configuration: %q, without %s", got, want)
		}
	}
	var data, log int
	got, _ = wiretest.Word(e.clients[0], "dirs")
	if n, _ := fmt.Sscanf(got, "datadir_size: %d\nlogdir_size: %d\n", &data, &log); n != 2 || data == log || log == 0 {
		t.Errorf("dirs: %q", got)
	}
	c, err := wiretest.Dial(t, secure.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	c.Encrypt(&tls.Config{InsecureSkipVerify: true}) // the certificate names no host
	if err := c.Hello(wire.ConnectRequest{Timeout: lives}); err != nil {
		t.Fatal(err)
	}
	_, got = ask(t, "GET", e.admins[0]+"/commands/connections", "", nil)
	if _, own, _ := strings.Cut(got, `"secure_connections" : [`); !strings.Contains(own, c.Conn.LocalAddr().String()) {
		t.Errorf("connections: %q", got)
	}
}

// TestAdminWithoutLeader: most commands need a leader, and answer so.
func TestAdminWithoutLeader(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startAdmin(t, 3, asIs)
	survivor := e.loseQuorum(t)
	for path, want := range map[string]string{
		"srvr": "{\n  \"command\" : \"srvr\",\n  \"error\" : \"This ZooKeeper instance is not currently serving requests\"\n}", "ruok": "not currently serving requests",
		"snapshot": "not currently serving requests", "env": "zookeeper.version", "gtmk": "306", "zabstate": "\"zabstate\" : \"\"", "mntr": "\"server_state\"", "sysp": "\"system_properties\"",
	} {
		if res, body := ask(t, "GET", e.admins[survivor]+"/commands/"+path, "", nil); res.StatusCode != http.StatusOK || !strings.Contains(body, want) {
			t.Errorf("%s: %d %q, without %q", path, res.StatusCode, body, want)
		}
	}
}

// TestAdminLimits: there is one snapshot and one restore in each interval, none if they are disabled, and no
// larger one than permitted.
func TestAdminLimits(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startAdmin(t, 1, func(cfg *server.Config) { cfg.AdminInterval = time.Hour })
	wiretest.Connect(t, e.clients[0], lives)
	for i, want := range []int{200, 429, 429} {
		if res, _ := ask(t, "GET", e.admins[0]+"/commands/snapshot", "ip", nil); res.StatusCode != want {
			t.Errorf("snapshot %d: %d, want %d", i+1, res.StatusCode, want)
		}
	}
	for i, want := range []int{500, 429} {
		if res, _ := ask(t, "POST", e.admins[0]+"/commands/restore", "ip", nil); res.StatusCode != want {
			t.Errorf("restore %d: %d, want %d", i+1, res.StatusCode, want)
		}
	}
	for key, want := range map[string]float64{"snapshot_rate_limited_count": 2, "restore_rate_limited_count": 1, "restore_error_count": 1, "snapshot_error_count": 0} {
		if got := value(t, e.clients[0], key); got != want {
			t.Errorf("%s: %v, want %v", key, got, want)
		}
	}
	off := startAdmin(t, 1, func(cfg *server.Config) { cfg.NoSnapshot, cfg.NoRestore = true, true })
	wiretest.Connect(t, off.clients[0], lives)
	for method, path := range map[string]string{"GET": "snapshot", "POST": "restore"} {
		if res, _ := ask(t, method, off.admins[0]+"/commands/"+path, "ip", nil); res.StatusCode != http.StatusServiceUnavailable {
			t.Errorf("%s: %d where it is switched off", path, res.StatusCode)
		}
	}
	open := startAdmin(t, 1, func(cfg *server.Config) { cfg.AdminPath = "/zk/" })
	wiretest.Connect(t, open.clients[0], lives)
	if res, _ := ask(t, "POST", open.admins[0]+"/zk/restore", "ip", make([]byte, 60<<20+1)); res.StatusCode != http.StatusRequestEntityTooLarge {
		t.Errorf("61 MiB were taken: %d", res.StatusCode)
	}
	if res, _ := ask(t, "GET", open.admins[0]+"/zk/"+strings.Repeat("x", 20_000), "", nil); res.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("a header of 20 kB was taken: %d", res.StatusCode)
	}
}

func TestAdminAnswersAfterASlowUpload(t *testing.T) {
	t.Parallel()
	e := startAdmin(t, 1, asIs)
	wiretest.Connect(t, e.clients[0], lives)
	web := httptest.NewUnstartedServer(e.servers[0].AdminHandler())
	web.Config.WriteTimeout = time.Nanosecond // it runs from the request's header, so every upload outlasts it
	web.Start()
	defer web.Close()
	if res, _ := ask(t, "POST", web.URL+"/commands/restore", "ip", []byte("no snapshot")); res.StatusCode != http.StatusInternalServerError {
		t.Errorf("status %d", res.StatusCode)
	}
}

// TestAdminServerEndsBesideItsClients: a server that stops does not wait for clients of its AdminServer, and
// removes files that an earlier run has left.
func TestAdminServerEndsBesideItsClients(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	e := startAdmin(t, 1, asIs)
	c := wiretest.Connect(t, e.clients[0], lives)
	for i := range 100 {
		c.Must(wire.OpCreate, wiretest.Create(fmt.Sprintf("/%d", i), strings.Repeat("x", 200_000), 0))
	}
	nc, err := net.Dial("tcp", strings.TrimPrefix(e.admins[0], "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if _, err := io.WriteString(nc, "GET /commands/snapshot HTTP/1.1\r\nHost: x\r\nAuthorization: ip\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := nc.Read(make([]byte, 1)); err != nil { // 20 MB are under way, and the client does not read them
		t.Fatal(err)
	}
	began := time.Now()
	e.stop(0)
	t.Logf("stopped after %v", time.Since(began))
	if err := os.WriteFile(filepath.Join(e.dirs[0], "admin-snapshot-1.tmp"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	e.restart(0)
	if left, _ := filepath.Glob(filepath.Join(e.dirs[0], "admin-*")); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

// TestMetrics: the names that Apache ZooKeeper's own alert rules and its board for
// Grafana ask for are there, in Prometheus's format, with what mntr says.
func TestMetrics(t *testing.T) {
	t.Parallel()
	e := startAdmin(t, 3, asIs)
	c := wiretest.Connect(t, e.clients[0], lives)
	c.Must(wire.OpCreate, wiretest.Create("/a", "12345", 0))
	c.Must(wire.OpGetData, wiretest.ReadWatch("/a"))
	leaders := 0
	for i, url := range e.metrics {
		waitWord(t, e.clients[i], "mntr", "zk_znode_count\t6\n")
		res, body := ask(t, "GET", url+"/metrics", "", nil)
		if res.StatusCode != http.StatusOK || res.Header.Get("Content-Type") != "text/plain; version=0.0.4; charset=utf-8" {
			t.Fatalf("%d, %v", res.StatusCode, res.Header)
		}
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
				t.Errorf("line %q", l)
			}
			name, value, _ := strings.Cut(l, " ")
			if _, twice := have[name]; twice {
				t.Errorf("%s is there twice", name)
			}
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
			if _, ok := have[n]; !ok {
				t.Errorf("server %d: no %s in\n%s", i+1, n, body)
			}
		}
		for name, want := range map[string]string{"znode_count": "gauge", "packets_sent": "gauge", "commit_count": "counter", "fsynctime": "summary", "readlatency": "summary"} {
			if kinds[name] != want {
				t.Errorf("%s is a %s, want a %s", name, kinds[name], want)
			}
		}
		if have["znode_count"] != "6" || have["quorum_size"] != "3" || have["election_time_count"] == "0" {
			t.Errorf("server %d: %s znodes, %s servers, %s elections", i+1, have["znode_count"], have["quorum_size"], have["election_time_count"])
		}
		if want := map[bool]string{true: "1", false: "0"}[i == 0]; have["watch_count"] != want || (i == 0 && have["updatelatency_count"] != "2") {
			t.Errorf("server %d: %s watches, %s writes", i+1, have["watch_count"], have["updatelatency_count"])
		}
		if res, _ := ask(t, "GET", url+"/other", "", nil); res.StatusCode != http.StatusNotFound {
			t.Errorf("/other: %d", res.StatusCode)
		}
	}
	if leaders != 1 {
		t.Errorf("%d leaders", leaders)
	}
}
