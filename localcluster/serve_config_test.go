package localcluster

import (
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// configuredRunner returns a server that has read a zoo.cfg with the given lines, but has not started. Lines that begin
// with -D are system properties.
func configuredRunner(t *testing.T, lines ...string) *serverRunner {
	t.Helper()
	o := ServeOptions{Config: filepath.Join(t.TempDir(), "zoo.cfg"), ID: 1}
	text := "dataDir=data\nclientPort=0\ninitLimit=5\nsyncLimit=5\n"
	for _, line := range lines {
		if property, ok := strings.CutPrefix(line, "-D"); ok {
			o.Properties = append(o.Properties, property)
		} else {
			text += filepath.ToSlash(line) + "\n"
		}
	}
	require.NoError(t, os.WriteFile(o.Config, []byte(text), 0o600))

	s := &serverRunner{logf: t.Logf}
	t.Cleanup(s.close)
	require.NoError(t, s.configure(o), "read a zoo.cfg with %q", lines)
	return s
}

const twoMembers = "server.1=127.0.0.1:1:2\nserver.2=127.0.0.1:3:4"

func TestEachSettingReachesTheServer(t *testing.T) {
	t.Parallel()
	settings := func(lines ...string) server.Config {
		c := configuredRunner(t, append(lines, twoMembers)...).cfg
		c.OnMessage, c.CheckMembers, c.Initial = nil, nil, ""
		return c
	}

	defaults := settings()
	for line, change := range map[string]func(*server.Config){
		"forceSync=no":   func(c *server.Config) { c.NoSync = true },
		"dataLogDir=log": func(c *server.Config) { c.LogDir = filepath.Join("log", dataSubdir) },
		"snapCount=7":    func(c *server.Config) { c.SnapCount = 7 },
		"tickTime=1000": func(c *server.Config) {
			c.TickTime, c.MinTimeout, c.MaxTimeout = time.Second, 2*time.Second, 20*time.Second
		},
		"minSessionTimeout=7000":       func(c *server.Config) { c.MinTimeout = 7 * time.Second },
		"maxSessionTimeout=7000":       func(c *server.Config) { c.MaxTimeout = 7 * time.Second },
		"maxClientCnxns=7":             func(c *server.Config) { c.MaxConns = 7 },
		"maxCnxns=7":                   func(c *server.Config) { c.MaxTotal = 7 },
		"globalOutstandingLimit=7":     func(c *server.Config) { c.MaxOutstanding = 7 },
		"-Djute.maxbuffer=7":           func(c *server.Config) { c.MaxFrame = 7 },
		"4lw.commands.whitelist=*":     func(c *server.Config) { c.Words = []string{"*"} },
		"reconfigEnabled=true":         func(c *server.Config) { c.Reconfig = true },
		"standaloneEnabled=false":      func(c *server.Config) { c.Alone = true },
		"zooctl.join=true":             func(c *server.Config) { c.Join = true },
		"skipACL=yes":                  func(c *server.Config) { c.SkipACL = true },
		"superUser=ann":                func(c *server.Config) { c.SASLSupers = []string{"ann"} },
		"allowSaslFailedClients=true":  func(c *server.Config) { c.SASLOptional = true },
		"enforceQuota=true":            func(c *server.Config) { c.EnforceQuota = true },
		"extendedTypesEnabled=true":    func(c *server.Config) { c.NoTypes = false },
		"-Dreadonlymode.enabled=true":  func(c *server.Config) { c.ReadOnly = true },
		"-Dzooctl.oldDates=true":       func(c *server.Config) { c.OldDates = true },
		"admin.commandURL=/x":          func(c *server.Config) { c.AdminPath = "/x" },
		"admin.snapshot.enabled=false": func(c *server.Config) { c.NoSnapshot = true },
		"admin.restore.enabled=false":  func(c *server.Config) { c.NoRestore = true },

		"multiRead.maxOps=7":                            func(c *server.Config) { c.MaxMultiReadOps = 7 },
		"multiRead.maxResponseBytes=7":                  func(c *server.Config) { c.MaxMultiReadBytes = 7 },
		"-Dznode.container.maxNeverUsedIntervalMs=1000": func(c *server.Config) { c.UnusedContainerAge = time.Second },
		"admin.rateLimiterIntervalInMS=1000":            func(c *server.Config) { c.AdminInterval = time.Second },
		"-Dznode.container.checkIntervalMs=1000":        func(c *server.Config) { c.ContainerInterval = time.Second },
		"DigestAuthenticationProvider.superDigest=a:b":  func(c *server.Config) { c.SuperDigest = "a:b" },
	} {
		want := defaults
		change(&want)
		assert.NotEqual(t, want, defaults, "%s must not be the default", line)
		assert.Equal(t, want, settings(line), "server settings with %s", line)
	}
}

func unusedPort(t *testing.T) string { return strconv.Itoa(must.Get(testport.Reserve())(t)) }

func TestMemberLinesReachTheServer(t *testing.T) {
	t.Parallel()
	own := "127.0.0.1:" + unusedPort(t)
	s := configuredRunner(t, "admin.enableServer=false", "server.1="+own+":2", "server.2=127.0.0.1:3:4;127.0.0.1:5", "server.3=127.0.0.1:6:7:observer",
		"server.4=127.0.0.1:8:9;10;127.0.0.1:11", "server.5=127.0.0.1:12:13;;14")

	require.NoError(t, s.listen(t.Context()))
	assert.Equal(t, []server.Peer{
		{ID: 1, Addr: own, Election: "127.0.0.1:2"},
		{ID: 2, Addr: "127.0.0.1:3", Election: "127.0.0.1:4", Client: "127.0.0.1:5"},
		{ID: 3, Addr: "127.0.0.1:6", Election: "127.0.0.1:7", Observer: true},
		{ID: 4, Addr: "127.0.0.1:8", Election: "127.0.0.1:9", Client: "0.0.0.0:10;127.0.0.1:11"},
		{ID: 5, Addr: "127.0.0.1:12", Election: "127.0.0.1:13", Client: ";0.0.0.0:14"},
	}, s.cfg.Peers, "members")
}

func TestServerListensOnLoopbackByDefault(t *testing.T) {
	t.Parallel()
	certs := wiretest.Certificates(t)
	s := configuredRunner(t, "server.1=127.0.0.1:"+unusedPort(t)+":2", "server.2=127.0.0.1:3:4", "admin.serverPort=0",
		"secureClientPort="+unusedPort(t), "ssl.keyStore.location="+certs+"/server.pem", "ssl.trustStore.location="+certs+"/ca.pem",
		"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider", "metricsProvider.httpPort=0")
	require.NoError(t, s.listen(t.Context()))
	for name, l := range map[string]net.Listener{"client": s.cfg.Client, "TLS": s.cfg.Secure, "peer": s.cfg.Peer, "admin": s.cfg.Admin, "metrics": s.cfg.Metrics} {
		assert.Regexp(t, `^127\.0\.0\.1:`, l.Addr().String(), "address of the %s port", name)
	}
}

func TestPeerPortBeyondLoopbackNeedsSecretFile(t *testing.T) {
	t.Parallel()
	const secret = "shared by all the servers"
	file := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(file, []byte(secret+"\n"), 0o600))
	for _, line := range []string{"quorumListenOnAllIPs=true", "server.3=192.0.2.1:5:6"} {
		assert.ErrorContains(t, configuredRunner(t, twoMembers, line).loadSecret(t.Context()), "zooctl.secretFile", "%s without a secret file", line)
		s := configuredRunner(t, twoMembers, line, "zooctl.secretFile="+file)
		require.NoError(t, s.loadSecret(t.Context()), "%s with a secret file", line)
		assert.Equal(t, secret, string(s.cfg.Secret), "secret of the server")
	}
}

func TestRandomSecretFileKeepsItsLineEndings(t *testing.T) {
	t.Parallel()
	const secret = "\x9c\x01 random\r\nbytes \xe4\x07"
	file := filepath.Join(t.TempDir(), "secret")
	require.NoError(t, os.WriteFile(file, []byte(secret), 0o600))

	s := configuredRunner(t, twoMembers, "zooctl.secretFile="+file)
	require.NoError(t, s.loadSecret(t.Context()))
	assert.Equal(t, secret, string(s.cfg.Secret), "secret of the server")
}
