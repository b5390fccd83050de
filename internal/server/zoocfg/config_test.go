package zoocfg_test

import (
	"io/fs"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/server/zoocfg"
)

// files is a fake file system that maps each path to the file's content.
type files map[string]string

func (f files) read(name string) (string, error) {
	text, ok := f[filepath.ToSlash(name)]
	if !ok {
		return "", &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return text, nil
}

func parse(text string, f files, flags ...zoocfg.Property) (*zoocfg.Config, []zoocfg.Warning, error) {
	return zoocfg.Parse(zoocfg.Input{Name: "zoo.cfg", Text: text, Flags: flags, Read: f.read})
}

const minimalConfig = "dataDir=/d\nclientPort=2181\n"

// The expected defaults are those of Apache ZooKeeper 3.9.
func TestMinimalConfigGetsApacheZooKeeperDefaults(t *testing.T) {
	got, warnings, err := parse(minimalConfig, nil)
	require.NoError(t, err, "parse a minimal configuration without warnings")
	require.Empty(t, warnings, "parse a minimal configuration without warnings")
	want := &zoocfg.Config{
		TickTime: 3 * time.Second, DataDir: "/d", Client: &zoocfg.Address{Port: 2181}, MaxConns: 60,
		MinTimeout: 6 * time.Second, MaxTimeout: time.Minute, MaxFrame: 1048575, MaxOutstanding: 1000, SnapCount: 100_000,
		Standalone: true, Words: []string{"srvr"}, Admin: zoocfg.Admin{Enabled: true, Address: zoocfg.Address{Port: 8080}, Path: "/commands"},
		TLS: zoocfg.TLS{Auth: "need"}, ContainerInterval: time.Minute, Text: minimalConfig,
	}
	assert.Equal(t, want, got, "default configuration")
}

func TestEachSupportedKeySetsItsConfigField(t *testing.T) {
	for _, c := range []struct {
		line string
		show func(c *zoocfg.Config) any
		want any
	}{
		{"tickTime=2000", func(c *zoocfg.Config) any { return c.TickTime }, 2 * time.Second},
		{"dataLogDir=/l", func(c *zoocfg.Config) any { return c.LogDir }, "/l"},
		{"clientPortAddress=::1", func(c *zoocfg.Config) any { return *c.Client }, zoocfg.Address{Host: "::1", Port: 2181}},
		{"maxClientCnxns=5", func(c *zoocfg.Config) any { return c.MaxConns }, 5},
		{"maxClientCnxns=0", func(c *zoocfg.Config) any { return c.MaxConns }, 0},
		{"maxClientCnxns=-1", func(c *zoocfg.Config) any { return c.MaxConns }, 0},
		{"maxCnxns=7", func(c *zoocfg.Config) any { return c.MaxTotal }, 7},
		{"minSessionTimeout=1000", func(c *zoocfg.Config) any { return c.MinTimeout }, time.Second},
		{"maxSessionTimeout=7000", func(c *zoocfg.Config) any { return c.MaxTimeout }, 7 * time.Second},
		{"snapCount=1", func(c *zoocfg.Config) any { return c.SnapCount }, uint64(2)},
		{"globalOutstandingLimit=9", func(c *zoocfg.Config) any { return c.MaxOutstanding }, 9},
		{"multiRead.maxOps=100", func(c *zoocfg.Config) any { return c.MaxMultiReadOps }, 100},
		{"multiRead.maxOps=-1", func(c *zoocfg.Config) any { return c.MaxMultiReadOps }, 0},
		{"multiRead.maxResponseBytes=4294967296", func(c *zoocfg.Config) any { return c.MaxMultiReadBytes }, int64(1 << 32)},
		{"4lw.commands.whitelist=stat, ruok", func(c *zoocfg.Config) any { return c.Words }, []string{"stat", "ruok", "srvr"}},
		{"4lw.commands.whitelist=stat,*", func(c *zoocfg.Config) any { return c.Words }, []string{"*"}},
		{"admin.enableServer=false", func(c *zoocfg.Config) any { return c.Admin.Enabled }, false},
		{"admin.serverPort=8081", func(c *zoocfg.Config) any { return c.Admin.Address.Port }, 8081},
		{"admin.commandURL=/zk/", func(c *zoocfg.Config) any { return c.Admin.Path }, "/zk"},
		{"metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider\nmetricsProvider.httpPort=7001",
			func(c *zoocfg.Config) any { return *c.Metrics }, zoocfg.Address{Port: 7001}},
		{"extendedTypesEnabled=true", func(c *zoocfg.Config) any { return c.ExtendedTypes }, true},
		{"enforceQuota=TRUE", func(c *zoocfg.Config) any { return c.EnforceQuota }, true},
		{"skipACL=yes", func(c *zoocfg.Config) any { return c.SkipACL }, true},
		{"skipACL=true", func(c *zoocfg.Config) any { return c.SkipACL }, false},
		{"forceSync=no", func(c *zoocfg.Config) any { return c.NoSync }, true},
		{"reconfigEnabled=true", func(c *zoocfg.Config) any { return c.Reconfig }, true},
		{"peerType=observer", func(c *zoocfg.Config) any { return c.Observer }, true},
		{"quorumListenOnAllIPs=true", func(c *zoocfg.Config) any { return c.ListenAll }, true},
		{"DigestAuthenticationProvider.superDigest=super:abc=", func(c *zoocfg.Config) any { return c.SuperDigest }, "super:abc="},
		{"clientPortAddress=[::1]", func(c *zoocfg.Config) any { return c.Client.Host }, "::1"},
		{"admin.serverAddress=[::1]", func(c *zoocfg.Config) any { return c.Admin.Address.Host }, "::1"},
		{"superUser=ann\nsuperUser.1=bob\nsuperUser.x=", func(c *zoocfg.Config) any { return c.SASLSupers }, []string{"ann", "bob"}},
		{"ssl.clientAuth=WANT", func(c *zoocfg.Config) any { return c.TLS.Auth }, "want"},
		{"ssl.enabledProtocols=TLSv1.2,TLSv1.3", func(c *zoocfg.Config) any { return c.TLS.Protocols }, []string{"TLSv1.2", "TLSv1.3"}},
		{"secureClientPort=2281\nssl.clientAuth=none\nssl.keyStore.location=/k.pem\nssl.keyStore.passwordPath=/pw",
			func(c *zoocfg.Config) any { return c.TLS.Key }, zoocfg.Store{Location: "/k.pem", Password: "secret"}},
		{"ssl.enabled.protocols=TLSv1.3", func(c *zoocfg.Config) any { return c.TLS.Protocols }, []string{"TLSv1.3"}},
		{"ssl.keystore.location=/k.jks", func(c *zoocfg.Config) any { return c.TLS.Key.Location }, "/k.jks"},
		{"client.certReload=true", func(c *zoocfg.Config) any { return c.TLS.Reload }, true},
		{"allowSaslFailedClients=true", func(c *zoocfg.Config) any { return c.SASLOptional }, true},
		{"zooctl.join=true", func(c *zoocfg.Config) any { return c.Join }, true},
		{"zooctl.secretFile=/s", func(c *zoocfg.Config) any { return c.SecretFile }, "/s"},
		{"authProvider.1=org.apache.zookeeper.server.auth.SASLAuthenticationProvider", func(c *zoocfg.Config) any { return len(c.SASLUsers) }, 0},
		{"sslQuorum=false", func(c *zoocfg.Config) any { return c.DataDir }, "/d"},
		{"dataDir=/other", func(c *zoocfg.Config) any { return c.DataDir }, "/other"},
	} {
		got, warnings, err := parse(minimalConfig+c.line, files{"/pw": "secret\n"})
		require.NoError(t, err, "parse %q", c.line)
		assert.Empty(t, warnings, "warnings for %q", c.line)
		if !reflect.DeepEqual(c.show(got), c.want) {
			t.Errorf("%s gives %v, want %v", c.line, c.show(got), c.want)
		}
	}
}

// TestParseWarnsAboutIgnoredOrSuspiciousSettings checks that an ignored or suspicious setting produces a warning with
// its line number and the reason.
func TestParseWarnsAboutIgnoredOrSuspiciousSettings(t *testing.T) {
	for line, want := range map[string]string{
		"autopurge.purgeInterval=1":               "zoo.cfg:3: autopurge.purgeInterval is ignored: this server always keeps the last two snapshots",
		"jute.maxbuffer=5000":                     "zoo.cfg:3: jute.maxbuffer is ignored, as Apache ZooKeeper ignores it in a file: -Djute.maxbuffer=5000 sets it",
		"dataLogDir=/l # log":                     "zoo.cfg:3: dataLogDir: the # and the text after it are part of the value",
		"nonsense=1":                              "zoo.cfg:3: nonsense is ignored: unknown setting",
		"multiRead.maxResponseBytes=64m":          `zoo.cfg:3: multiRead.maxResponseBytes is ignored: "64m" is not a number`,
		"server.1=a:1:2":                          "zoo.cfg:3: server.N is ignored, as in Apache ZooKeeper when there is only one",
		"ssl.quorum.keyStore.location=x":          "zoo.cfg:3: ssl.quorum.keyStore.location is ignored: it configures TLS between servers",
		"sasl.client=false":                       "zoo.cfg:3: sasl.client is ignored: it configures clients",
		"ssl.client.keyStore.location=x":          "zoo.cfg:3: ssl.client.keyStore.location is ignored: it configures clients",
		"sasl.client.allowreversednslookup=false": "zoo.cfg:3: sasl.client.allowReverseDnsLookup is ignored: it configures clients",
		"metricsProvider.httpsPort=7443":          "zoo.cfg:3: metricsProvider.httpsPort is ignored: the metrics are served without TLS",
		"preAllocSize=1":                          "zoo.cfg:3: preAllocSize is ignored: ",
		"leaderServes=no":                         "zoo.cfg:3: leaderServes is ignored: ",
		"dataDir=data":                            "zoo.cfg:3: dataDir=data is relative: ",
		"dataDir=./data":                          "zoo.cfg:3: dataDir=./data is relative: ",
		"dataDir=~bob/data":                       "zoo.cfg:3: dataDir=~bob/data is relative: ",
		"dataDir=$HOME/data":                      "zoo.cfg:3: dataDir=$HOME/data is relative: ",
		"dataLogDir=../log":                       "zoo.cfg:3: dataLogDir=../log is relative: ",
		`dataDir=C:\zookeeper\data`:               `zoo.cfg:3: dataDir is read as "C:zookeeperdata": a backslash is an escape; write the path with /`,
		`dataLogDir=d:\tmp\log`:                   `zoo.cfg:3: dataLogDir is read as "d:\tmplog": a backslash is an escape`,
		"dataLogDir=~/zk":                         "zoo.cfg:3: dataLogDir=~/zk: only a shell expands ~",
	} {
		_, warnings, err := parse(minimalConfig+line, nil)
		require.NoError(t, err, "parse %q", line)
		require.Len(t, warnings, 1, "parse %q: warnings", line)
		assert.True(t, strings.HasPrefix(warnings[0].String(), want),
			"parse %q: got %q, want the prefix %q", line, warnings[0].String(), want)
	}
}

// TestInvalidSettingsAreRejected checks that invalid and unsupported settings produce an error with the file name and
// line number.
func TestInvalidSettingsAreRejected(t *testing.T) {
	ensemble := "dataDir=/d\nclientPort=1\ninitLimit=5\nsyncLimit=2\nserver.1=a:1:2\nserver.2=b:1:2\n"
	me := files{"/d/myid": "1\n"}
	for _, c := range []struct{ text, want string }{
		{"clientPort=1", "zoo.cfg: dataDir is not set"},
		{"dataDir=/d", "zoo.cfg: neither clientPort nor secureClientPort is set"},
		{"dataDir=\n", "zoo.cfg:1: dataDir=: the value is not a file name"},
		{minimalConfig + "tickTime=0", "zoo.cfg:3: tickTime must be greater than 0"},
		{minimalConfig + "tickTime=2s", "zoo.cfg:3: tickTime=2s: it is not a number in the allowed range"},
		{minimalConfig + "tickTime=99999999999", "zoo.cfg:3: tickTime=99999999999: it is not a number in the allowed range"},
		{"dataDir=/d\nclientPort=70000", "zoo.cfg:2: clientPort=70000: expected a port from 0 to 65535"},
		{"dataDir=/d\nclientPortAddress=x", "zoo.cfg:2: clientPortAddress is set but clientPort is not set"},
		{minimalConfig + "minSessionTimeout=9\nmaxSessionTimeout=8", "zoo.cfg:3: minSessionTimeout must not be larger than maxSessionTimeout"},
		{minimalConfig + "reconfigEnabled=yes", "zoo.cfg:3: reconfigEnabled=yes: expected true or false"},
		{minimalConfig + "electionAlg=1", "zoo.cfg:3: electionAlg=1: only 3 is supported"},
		{minimalConfig + "peerType=leader", "zoo.cfg:3: peerType=leader: expected participant or observer"},
		{minimalConfig + "sslQuorum=true", "zoo.cfg:3: sslQuorum=true: refused: TLS between servers"},
		{minimalConfig + "quorum.auth.enableSasl=true", "zoo.cfg:3: quorum.auth.enableSasl=true: refused: "},
		{minimalConfig + "quorum.auth.serverRequireSasl=true", "zoo.cfg:3: quorum.auth.serverRequireSasl=true: refused: "},
		{minimalConfig + "admin.portUnification=true", "zoo.cfg:3: admin.portUnification=true: refused: "},
		{minimalConfig + "ssl.crl.enable=true", "zoo.cfg:3: ssl.crl=true: refused: "},
		{minimalConfig + "ssl.client.auth=required", "zoo.cfg:3: ssl.client.auth is not a known setting"},
		{minimalConfig + "authProvider.1=com.example.Mine", "zoo.cfg:3: authProvider.1=com.example.Mine: Java classes are not supported"},
		{minimalConfig + "metricsProvider.className=com.example.Mine", "zoo.cfg:3: metricsProvider.className=com.example.Mine: refused: "},
		{minimalConfig + "DigestAuthenticationProvider.superDigest=hush", "zoo.cfg:3: DigestAuthenticationProvider.superDigest=…: expected"},
		{minimalConfig + "SASLAuthenticationProvider.superPassword=hush", "zoo.cfg:3: SASLAuthenticationProvider.superPassword=…: refused: "},
		{minimalConfig + "secureClientPort=2281", "zoo.cfg:3: secureClientPort is set but ssl.keyStore.location is not"},
		{minimalConfig + "secureClientPort=2281\nssl.keyStore.location=/k", "zoo.cfg:3: ssl.clientAuth is need but ssl.trustStore.location is not set"},
		{minimalConfig + `dataDir=C:\users\me`, `zoo.cfg:3: \u must be followed by four hexadecimal digits; use forward slashes instead of backslashes in file paths`},
		{minimalConfig + "a=\\u1", `zoo.cfg:3: \u must be followed by four hexadecimal digits`},
		{minimalConfig + "dynamicConfigFile=/x\nserver.1=a:1:2", "zoo.cfg:4: server.1: must be in the dynamic configuration file when dynamicConfigFile is set"},
		{minimalConfig + "dynamicConfigFile=/x", "zoo.cfg:3: open /x: file does not exist"},
		{minimalConfig + "standaloneEnabled=false", "zoo.cfg: standaloneEnabled is false, but no server is a voter"},
		{minimalConfig + "server.1=a:1:2:observer", "zoo.cfg: observers need an ensemble"},
		{strings.Replace(ensemble, "initLimit=5", "", 1), "zoo.cfg: initLimit is not set"},
		{strings.Replace(ensemble, "syncLimit=2", "", 1), "zoo.cfg: syncLimit is not set"},
		{strings.Replace(ensemble, "dataDir=/d", "dataDir=/e", 1), "zoo.cfg: the myid file is missing in /e"},
		{strings.Replace(ensemble, "server.1", "server.3", 1), "zoo.cfg: this server's id is 1, but there is no server.1"},
		{strings.Replace(ensemble, "server.1", "server.x", 1), "zoo.cfg:5: server.x=a:1:2: a server id must be a number from 1 to 254"},
		{strings.Replace(ensemble, "server.1", "server.0", 1), "zoo.cfg:5: server.0=a:1:2: a server id must be a number from 1 to 254; renumber"},
		{strings.Replace(ensemble, "server.1", "server.255", 1), "zoo.cfg:5: server.255=a:1:2: a server id must be a number from 1 to 254"},
		{strings.Replace(ensemble, "a:1:2", "a:1", 1), "zoo.cfg:5: server.1=a:1: expected HOST:PORT:ELECTION"},
		{strings.Replace(ensemble, "a:1:2", "a:1:1", 1), "zoo.cfg:5: server.1=a:1:1: a server's quorum port and election port must differ"},
		{strings.Replace(ensemble, "a:1:2", "a:1:2:learner", 1), `zoo.cfg:5: server.1=a:1:2:learner: "learner" is neither participant nor observer`},
		{strings.Replace(ensemble, "a:1:2", "a:1:2;1;10", 1), "zoo.cfg: a TLS address in this server's server.N line is set but ssl.keyStore.location is not"},
		{strings.Replace(ensemble, "a:1:2", "a:1:2;;10", 1) + "secureClientPort=11", "zoo.cfg:7: the TLS address differs from the one in server.1"},
		{minimalConfig + "ssl.server.trustStore.locaton=/t", "zoo.cfg:3: ssl.server.trustStore.locaton is not a known setting"},
		{strings.Replace(ensemble, "a:1:2", "a:1:2;9", 1), "zoo.cfg:2: the client address differs from the one in server.1"},
		{ensemble + "group.1=1:2", "zoo.cfg:7: group.1=1:2: groups and weights of servers are not supported"},
		{ensemble + "server.01=c:1:2", "zoo.cfg: two servers have the id 1"},
	} {
		_, _, err := parse(c.text, me)
		require.Error(t, err, "parse %q", c.text)
		assert.True(t, strings.HasPrefix(err.Error(), c.want), "parse %q: got %q, want the prefix %q", c.text, err.Error(), c.want)
	}

	for _, id := range []string{"", "one\n", "0", "255"} {
		_, _, err := parse(ensemble, files{"/d/myid": id})
		require.Error(t, err, "parse with myid %q", id)
		assert.True(t, strings.HasPrefix(err.Error(), filepath.FromSlash("/d/myid:1: ")),
			"parse with myid %q: got %q, want the prefix %q", id, err.Error(), filepath.FromSlash("/d/myid:1: "))
	}
}

// TestParseReadsServerLinesFromStaticAndDynamicFiles checks that server.N lines give the same members in zoo.cfg as in
// a dynamic configuration file.
func TestParseReadsServerLinesFromStaticAndDynamicFiles(t *testing.T) {
	lines := "server.2=[::1]:2888:3888:observer;[::2]:2182\nserver.1=a:2888:3888:participant;2181\nserver.3=b:2888:3888|c:2889:3889\nserver.4=d:1:2"
	want := []zoocfg.Member{
		{ID: 1, Host: "a", Port: 2888, Election: 3888, Client: &zoocfg.Address{Port: 2181}},
		{ID: 2, Host: "::1", Port: 2888, Election: 3888, Client: &zoocfg.Address{Host: "::2", Port: 2182}, Observer: true},
		{ID: 3, Host: "b", Port: 2888, Election: 3888},
		{ID: 4, Host: "d", Port: 1, Election: 2},
	}
	for name, c := range map[string]struct {
		text  string
		other files
	}{
		"servers in zoo.cfg":        {"dataDir=/d\ninitLimit=5\nsyncLimit=2\n" + lines, files{"/d/myid": "2"}},
		"servers in a dynamic file": {"dataDir=/d\ninitLimit=5\nsyncLimit=2\ndynamicConfigFile=/m", files{"/d/myid": "2\n", "/m": lines}},
		"servers and clientPort":    {"dataDir=/d\ninitLimit=5\nsyncLimit=2\nclientPort=2182\n" + lines, files{"/d/myid": "2\n"}},
	} {
		got, _, err := parse(c.text, c.other)
		require.NoError(t, err, "parse %s", name)
		assert.Equal(t, want, got.Members, "parse %s: Members", name)
		assert.Equal(t, 2, got.ID, "parse %s: ID", name)
		assert.True(t, got.Observer, "parse %s: Observer", name)
		assert.Equal(t, *want[1].Client, *got.Client, "parse %s", name)
	}

	_, _, err := parse("dataDir=/d\nclientPort=1\ndynamicConfigFile=/m", files{"/m": "\ntickTime=1"})
	require.Error(t, err, "parse a static setting in the dynamic file")
	assert.Equal(t, "/m:2: tickTime is not allowed in a dynamic configuration", err.Error(),
		"parse a static setting in the dynamic file: Error")
}

// TestSystemPropertiesApplyUnlessZooCfgOverridesThem checks that -D flags use the same names as in Apache ZooKeeper,
// and that zoo.cfg overrides them.
func TestSystemPropertiesApplyUnlessZooCfgOverridesThem(t *testing.T) {
	got, warnings, err := parse(minimalConfig+"snapCount=500", nil,
		zoocfg.Property{Key: "zookeeper.snapCount", Value: "600"},
		zoocfg.Property{Key: "zookeeper.extendedTypesEnabled", Value: "true"},
		zoocfg.Property{Key: "jute.maxbuffer", Value: "0x100"},
		zoocfg.Property{Key: "readonlymode.enabled", Value: "true"},
		zoocfg.Property{Key: "znode.container.checkIntervalMs", Value: "100"},
		zoocfg.Property{Key: "zookeeper.tickTime", Value: "1"},
		zoocfg.Property{Key: "zookeeper.readonlymode.enabled", Value: "false"},
		zoocfg.Property{Key: "skipACL", Value: "yes"},
		zoocfg.Property{Key: "java.awt.headless", Value: "true"},
		zoocfg.Property{Key: "zookeeper.nonsense", Value: "true"},
		zoocfg.Property{Key: "zookeeper.root.logger", Value: "INFO"})
	require.NoError(t, err, "parse with system properties")
	assert.Equal(t, uint64(500), got.SnapCount, "parse with system properties: SnapCount")
	assert.True(t, got.ExtendedTypes, "parse with system properties: ExtendedTypes")
	assert.Equal(t, 256, got.MaxFrame, "parse with system properties: MaxFrame")
	assert.True(t, got.ReadOnly, "parse with system properties: ReadOnly")
	assert.False(t, got.SkipACL, "parse with system properties: SkipACL")
	assert.Equal(t, 100*time.Millisecond, got.ContainerInterval, "parse with system properties: ContainerInterval")
	assert.Equal(t, 3*time.Second, got.TickTime, "parse with system properties: TickTime")

	var messages []string
	for _, w := range warnings {
		messages = append(messages, w.String())
	}
	want := []string{
		"zoo.cfg:3: snapCount takes the place of -Dzookeeper.snapCount",
		"-Dzookeeper.tickTime is ignored, as Apache ZooKeeper ignores it: tickTime must be in the file",
		"-Dzookeeper.readonlymode.enabled is ignored, as Apache ZooKeeper ignores it: -Dreadonlymode.enabled sets it",
		"-DskipACL is ignored, as Apache ZooKeeper ignores it: -Dzookeeper.skipACL sets it",
		"-Dzookeeper.nonsense is ignored: unknown setting",
		"-Dzookeeper.root.logger is ignored: this server logs to standard error",
	}
	assert.Equal(t, want, messages, "warnings")

	_, _, err = parse(minimalConfig, nil, zoocfg.Property{Key: "jute.maxbuffer", Value: "0"})
	assert.Error(t, err, "parse with jute.maxbuffer=0")
}

func TestParseReadsSASLUsersFromJAASFile(t *testing.T) {
	const jaas = `// a comment
Client { com.example.Other required x=y; };
/* another
*/
Server {
  org.apache.zookeeper.server.auth.DigestLoginModule required
    user_super="super_secret"
    user_bob = 'b\'s "word"' ;
};`

	flag := zoocfg.Property{Key: "java.security.auth.login.config", Value: "/jaas"}
	got, _, err := parse(minimalConfig, files{"/jaas": jaas}, flag)
	want := map[string]string{"super": "super_secret", "bob": `b's "word"`}
	require.NoError(t, err, "SASL users")
	assert.Equal(t, want, got.SASLUsers, "SASL users")

	got, _, err = parse(minimalConfig, files{"/jaas": ""}, flag)
	require.NoError(t, err, "SASL users from an empty JAAS file")
	assert.Nil(t, got.SASLUsers, "SASL users from an empty JAAS file")

	for text, want := range map[string]string{
		"Server {\n com.sun.security.auth.module.Krb5LoginModule required;\n};": "/jaas:2: com.sun.security.auth.module.Krb5LoginModule is not supported",
		"Server {": "/jaas:1: unterminated section",
		"Server x": `/jaas:1: "{" is missing`,
		"\n/* x":   "/jaas:2: unterminated comment",
		"Server { a.DigestLoginModule required user_a=\"x": "/jaas:1: unterminated quoted string",
		"Server { a.DigestLoginModule required user_a":     `/jaas:1: "=" is missing`,
	} {
		_, _, err := parse(minimalConfig, files{"/jaas": text}, flag)
		require.Error(t, err, "parse the JAAS file %q", text)
		assert.True(t, strings.HasPrefix(err.Error(), want),
			"parse the JAAS file %q: got %q, want the prefix %q", text, err.Error(), want)
	}
}

// Parse must return an error or a warning if the settings would prevent SASL logins.
func TestUnusableSASLSettingsAreReported(t *testing.T) {
	other := files{"/jaas": `Server { org.apache.kafka.common.security.plain.PlainLoginModule required user_ann="${pw}"; };`, "/empty": ""}
	jaas := zoocfg.Property{Key: "java.security.auth.login.config", Value: "=file:///jaas"}
	password := zoocfg.Property{Key: "pw", Value: "secret"}
	got, warnings, err := parse(minimalConfig, other, jaas, password)
	require.NoError(t, err, "parse a JAAS file with Kafka's login module")
	assert.Empty(t, warnings, "parse a JAAS file with Kafka's login module: warnings")
	assert.Equal(t, "secret", got.SASLUsers["ann"], "parse a JAAS file with Kafka's login module")

	for line, want := range map[string]string{
		"fips-mode=true":          "zoo.cfg:3: fips-mode=true forbids DIGEST-MD5",
		"sasl.serverconfig=Other": "/jaas: the JAAS file has no section Other",
	} {
		_, _, err := parse(minimalConfig+line, other, jaas, password)
		require.Error(t, err, "parse %q", line)
		assert.True(t, strings.HasPrefix(err.Error(), want), "parse %q: got %q, want the prefix %q", line, err.Error(), want)
	}

	jaas.Value = "/empty"
	_, warnings, _ = parse(minimalConfig, other, jaas)
	require.Len(t, warnings, 1, "parse a JAAS file without a Server section: warnings")
	assert.Contains(t, warnings[0].String(), "SASL is off", "parse a JAAS file without a Server section")
}

// FuzzParse checks that Parse returns either a valid configuration or a *zoocfg.Error.
func FuzzParse(f *testing.F) {
	f.Add(minimalConfig, "server.1=a:1:2\nserver.2=b:1:2", `Server { a.DigestLoginModule required user_x="y"; };`)
	f.Add(minimalConfig+"initLimit=1\nsyncLimit=1\ndynamicConfigFile=/m\n", "server.1=[::1]:1:2:observer;[::]:4\nserver.2=b|c:1:2", "/*")
	f.Add("a\\\n=\\u0041:\\", "group.1=1", "{};=\"")

	f.Fuzz(func(t *testing.T, text, members, jaas string) {
		other := files{"/m": members, "/d/myid": "1", "/j": jaas}
		cfg, _, err := parse(text, other, zoocfg.Property{Key: "java.security.auth.login.config", Value: "/j"})
		if err != nil {
			require.IsType(t, &zoocfg.Error{}, err, "Parse error")
			require.NotEmpty(t, err.Error(), "Parse error message")
			return
		}

		require.NotEmpty(t, cfg.DataDir, "parsed configuration: DataDir")
		require.Greater(t, cfg.TickTime, time.Duration(0), "parsed configuration: TickTime")
		require.LessOrEqual(t, cfg.MinTimeout, cfg.MaxTimeout, "parsed configuration: MinTimeout")
		if cfg.Client == nil {
			require.NotNil(t, cfg.Secure, "parsed configuration: Secure")
		}
		for _, m := range cfg.Members {
			require.GreaterOrEqual(t, m.ID, 1, "parsed member: ID")
			require.LessOrEqual(t, m.ID, zoocfg.MaxID, "parsed member: ID")
			require.NotEmpty(t, m.Host, "parsed member: Host")
			require.GreaterOrEqual(t, m.Port, 1, "parsed member: Port")
			require.GreaterOrEqual(t, m.Election, 1, "parsed member: Election")
		}
	})
}
