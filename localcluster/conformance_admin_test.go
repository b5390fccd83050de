package localcluster_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/apachetest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

var updateAdmin = flag.Bool("update", false, "update the golden file of admin responses from a running Apache ZooKeeper")

const adminGoldenFile = "../testdata/words/admin-3.9.txt"

// comparedAdminCommands lists the admin commands that need no authorization and whose responses have the same fields in
// every run.
const comparedAdminCommands = "configuration connection_stat_reset connections dirs dump environment get_trace_mask hash initial_configuration is_read_only last_snapshot leader " +
	"observers observer_connection_stat_reset ruok server_stats set_trace_mask?traceMask=306 stat_reset stats voting_view watch_summary watches watches_by_path zabstate nothing"

// apacheOnlyFields matches the recorded AdminServer response fields that Apache ZooKeeper produces and zooctl's
// built-in server does not.
var apacheOnlyFields = regexp.MustCompile(`\.(non_mtls\w+|fsync_\w+) |zabstate \.election_address|voting_view \.current_config\.\*\.election_addresses\[\] `)

// embeddedOnlyField is the only AdminServer response field that zooctl's built-in server produces and Apache ZooKeeper
// does not. The field is an empty list, because the built-in server has no election port.
const embeddedOnlyField = "three voting_view .current_config.*.election_addresses []"

// TestAdminResponsesMatchApache compares the JSON field names and types of AdminServer responses with a recording of
// Apache ZooKeeper 3.9, for one server and for three. It runs on Apache ZooKeeper only if ZOOKEEPER_HOME is set,
// because the default installation is 3.8, which has fewer fields.
func TestAdminResponsesMatchApache(t *testing.T) {
	raw, err := os.ReadFile(adminGoldenFile)
	if !*updateAdmin {
		require.NoError(t, err, "read the golden file")
	}
	golden := strings.Split(strings.TrimSpace(string(raw)), "\n")

	for _, engine := range engines() {
		if engine == "apache" && os.Getenv("ZOOKEEPER_HOME") == "" {
			continue
		}

		t.Run(engine, func(t *testing.T) {
			start := startEmbeddedAdmin
			if engine == "apache" {
				start = startApacheAdmin
			}

			got := map[string]bool{}
			for kind, n := range map[string]int{"alone": 1, "three": 3} {
				clients, admins := start(t, n)
				c := wiretest.Connect(t, clients[0], sessionMillis)
				c.Must(wire.OpCreate, wiretest.Create("/e", "", 1))
				c.Must(wire.OpGetData, wiretest.ReadWatch("/e"))
				for _, addr := range clients { // wait until every server has the znode
					o := wiretest.Connect(t, addr, sessionMillis)
					o.Must(wire.OpSync, &wire.PathRequest{Path: "/e"})
					o.Must(wire.OpCloseSession, nil)
					o.Closed()
				}

				for _, base := range admins {
					for name := range strings.FieldsSeq(comparedAdminCommands) {
						c.Must(wire.OpExists, wiretest.Read("/e")) // keep the session alive, because this client sends no pings
						collectFieldTypes(kind+" "+strings.Split(name, "?")[0]+" ", getJSON(t, base+"/commands/"+name), got)
					}
				}
			}

			// Version 3.10 has other names for the memory statistics.
			for _, field := range slices.Collect(maps.Keys(got)) {
				delete(got, field)
				got[strings.Replace(field, ".jvm.memory.", ".os.memory.", 1)] = true
			}

			// Leave session expiry times out of the comparison, because they differ between runs.
			lines := slices.DeleteFunc(slices.Sorted(maps.Keys(got)), func(l string) bool { return strings.Contains(l, ".expiry_time_to_session_ids") })
			if *updateAdmin && engine == "apache" {
				require.NoError(t, os.WriteFile(adminGoldenFile, []byte(strings.Join(lines, "\n")+"\n"), 0o600))
				return
			}

			for _, l := range lines {
				if !slices.Contains(golden, l) && (engine == "apache" || l != embeddedOnlyField) {
					t.Errorf("got the field %q, which Apache ZooKeeper 3.9 does not report", l)
				}
			}
			for _, l := range golden {
				if !got[l] && (engine == "apache" || !apacheOnlyFields.MatchString(l)) {
					t.Errorf("the field %q of Apache ZooKeeper 3.9 is missing", l)
				}
			}
		})
	}
}

// TestSnapshotAndRestoreRequireAllPermissionsOnRootZnode checks that taking or restoring a snapshot requires all
// permissions on the root znode, as in Apache ZooKeeper 3.9.4.
func TestSnapshotAndRestoreRequireAllPermissionsOnRootZnode(t *testing.T) {
	everybody := func(p wire.Perm) wire.ACL { return wire.ACL{Perms: p, Scheme: "world", ID: "anyone"} }
	ann := wire.ACL{Perms: wire.PermAll, Scheme: "digest", ID: "ann:URfV38pSC3M5KhO4C1ZqkqTTfP8="}

	for _, engine := range engines() {
		if engine == "apache" && os.Getenv("ZOOKEEPER_HOME") == "" {
			continue
		}

		t.Run(engine, func(t *testing.T) {
			start := startEmbeddedAdmin
			if engine == "apache" {
				start = startApacheAdmin
			}
			clients, admins := start(t, 1)

			for _, x := range []struct {
				root    []wire.ACL
				allowed string
			}{
				{[]wire.ACL{everybody(wire.PermAll)}, "ip,digest ann:hers,digest bob:his"},
				{[]wire.ACL{everybody(wire.PermAll &^ wire.PermAdmin), ann}, "digest ann:hers"},
				{[]wire.ACL{everybody(wire.PermRead), {Perms: wire.PermAll, Scheme: "ip", ID: "127.0.0.1"}, ann}, "ip,digest ann:hers"},
				{[]wire.ACL{ann}, "digest ann:hers"},
			} {
				// Open a new session for each case. The test client sends no pings, so its session can expire during
				// the HTTP requests below.
				c := wiretest.Connect(t, clients[0], sessionMillis)
				c.Must(wire.OpAuth, &wire.AuthRequest{Scheme: "digest", Auth: []byte("ann:hers")})
				c.Must(wire.OpSetACL, &wire.SetACLRequest{Path: "/", ACL: x.root, Version: -1})

				for _, auth := range []string{"", "ip", "digest ann:hers", "digest bob:his", "world anyone", "super x", "x509", "sasl ann"} {
					known := strings.HasPrefix(auth, "ip") || strings.HasPrefix(auth, "digest")
					want := map[bool]int{true: http.StatusForbidden, false: http.StatusUnauthorized}[known]
					if slices.Contains(strings.Split(x.allowed, ","), auth) && auth != "" {
						want = http.StatusOK
					}
					if got := statusWithAuth(t, "GET", admins[0]+"/commands/snapshot", auth); got != want {
						t.Errorf("root %v, %q: snapshot gives %d, want %d", x.root, auth, got, want)
					}

					if want == http.StatusOK {
						want = http.StatusInternalServerError // the request is authorized, but the uploaded snapshot is empty
					}
					if got := statusWithAuth(t, "POST", admins[0]+"/commands/restore", auth); got != want {
						t.Errorf("root %v, %q: restore gives %d, want %d", x.root, auth, got, want)
					}
				}
			}
		})
	}
}

// statusWithAuth sends a request with the given Authorization header and returns the HTTP status code.
func statusWithAuth(t *testing.T, method, url, auth string) int {
	t.Helper()
	req := must.Get(http.NewRequestWithContext(t.Context(), method, url, http.NoBody))(t)
	if auth != "" {
		req.Header.Set("Authorization", auth)
	}
	res := must.Get(http.DefaultClient.Do(req))(t)
	defer res.Body.Close()
	must.Get(io.Copy(io.Discard, res.Body))(t)
	return res.StatusCode
}

// getJSON fetches url and decodes its JSON response.
func getJSON(t *testing.T, url string) any {
	t.Helper()
	res := must.Get(http.Get(url))(t)
	defer res.Body.Close()
	body := must.Get(io.ReadAll(res.Body))(t)

	var v any
	require.NoError(t, json.Unmarshal(body, &v), "GET %s returned %q", url, body)
	assert.Equal(t, http.StatusOK, res.StatusCode, "GET %s returned %q: StatusCode", url, body)
	return v
}

// collectFieldTypes records the path and type of each scalar in the JSON value v. Keys that vary between runs, such as
// znode paths and numbers, are replaced with "*".
func collectFieldTypes(at string, v any, to map[string]bool) {
	switch v := v.(type) {
	case map[string]any:
		if len(v) == 0 {
			to[at+"{}"] = true
		}
		for k, x := range v {
			if strings.HasPrefix(k, "/") || regexp.MustCompile(`^\d+$`).MatchString(k) {
				k = "*"
			}
			collectFieldTypes(strings.TrimSuffix(at, " ")+map[bool]string{true: " .", false: "."}[strings.Count(at, " ") == 2]+k+" ", x, to)
		}
	case []any:
		if len(v) == 0 {
			to[at+"[]"] = true
		}
		for _, x := range v {
			collectFieldTypes(strings.TrimSuffix(at, " ")+"[] ", x, to)
		}
	default:
		to[at+fmt.Sprintf("%T", v)] = true
	}
}

func startEmbeddedAdmin(t *testing.T, n int) (clients, admins []string) {
	t.Helper()
	var cfgs []server.Config
	var peers []server.Peer
	for i := range n {
		cfg := server.Config{ID: uint64(i + 1), DataDir: t.TempDir(), Client: testport.Listen(t), Peer: testport.Listen(t), Admin: testport.Listen(t), Secret: []byte("of this test"), AdminInterval: -1}
		peers = append(peers, server.Peer{ID: cfg.ID, Addr: cfg.Peer.Addr().String()})
		clients, admins = append(clients, cfg.Client.Addr().String()), append(admins, "http://"+cfg.Admin.Addr().String())
		cfgs = append(cfgs, cfg)
	}

	for _, cfg := range cfgs {
		cfg.Peers = peers
		// Use a long election timeout, because other tests in this process can delay the leader.
		cfg.PeerTick = 100 * time.Millisecond
		if n == 1 { // Apache ZooKeeper reports its configuration file only in standalone mode
			cfg.Initial = "tickTime=2000\n"
		}

		s := must.Get(server.Start(cfg))(t)
		t.Cleanup(func() {
			assert.NoError(t, s.Stop())
		})
	}

	waitUntilServing(t, clients)
	return clients, admins
}

// waitUntilServing waits until every server accepts requests.
func waitUntilServing(t *testing.T, clients []string) {
	t.Helper()
	for _, addr := range clients {
		testwait.Until(t, addr+" accepts requests", func() bool {
			got, err := wiretest.Word(addr, "srvr")
			return err == nil && strings.Contains(got, "Mode: ")
		})
	}
}

// apacheJars returns the directory of Apache ZooKeeper's jars, which must include the AdminServer's dependencies.
func apacheJars(t *testing.T) string {
	t.Helper()
	home := os.Getenv("ZOOKEEPER_HOME")
	for _, dir := range []string{filepath.Join(home, "lib"), home} {
		if found, _ := filepath.Glob(filepath.Join(dir, "jetty-server-*.jar")); len(found) > 0 {
			return dir
		}
	}
	t.Fatalf("%s has no Jetty, which the AdminServer needs: 'make tools' installs it", home)
	return ""
}

// startApacheAdmin starts n Apache ZooKeeper servers and returns their client addresses and AdminServer URLs.
func startApacheAdmin(t *testing.T, n int) (clients, admins []string) {
	t.Helper()
	if n == 1 {
		n = 0 // a standalone server
	}

	for _, s := range must.Get(apachetest.New(t.TempDir(), apacheJars(t), n))(t) {
		port := must.Get(testport.Reserve())(t)
		clients, admins = append(clients, s.Address), append(admins, fmt.Sprint("http://127.0.0.1:", port))
		s.Config = append(s.Config, "initLimit=10", "syncLimit=5", "4lw.commands.whitelist=*", "admin.enableServer=true",
			"admin.serverAddress=127.0.0.1", fmt.Sprint("admin.serverPort=", port), "admin.rateLimiterIntervalInMS=0")
		s.JVM = []string{"-Xmx200m", "-XX:TieredStopAtLevel=1"}
		s.Run(t)
	}

	waitUntilServing(t, clients)
	return clients, admins
}
