package javaconf_test

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

// sources holds fake files and environment variables. A key that starts with "$" is a variable.
type sources map[string]string

// settings holds the ZooKeeper client settings that a javaconf.Loader reads from files and environment variables.
type settings struct {
	javaconf.Connection
	Secure   bool
	TLS      javaconf.TLS
	Login    javaconf.Login
	Warnings []string
}

// load parses ZooKeeper client settings from the fake environment variables and files in src. It loads each file whose
// name starts with "from", such as "from1". Other files are read only if a setting refers to them.
func (src sources) load() (s settings, err error) {
	l := javaconf.Loader{
		Getenv: func(name string) string { return src["$"+name] },
		Read: func(name string) (string, error) {
			if text, found := src[name]; found {
				return text, nil
			}
			return "", fs.ErrNotExist
		},
	}

	if err := l.AddEnvironment(javaconf.ClientFlags); err != nil {
		return s, err
	}
	for _, name := range slices.Sorted(maps.Keys(src)) {
		if !strings.HasPrefix(name, "from") {
			continue
		}
		if err := l.AddFile(name); err != nil {
			return s, err
		}
	}

	c, err := l.Client()
	if err != nil {
		return s, err
	}
	if s.Connection, err = c.Connection(); err != nil {
		return s, err
	}
	if s.Secure, err = c.Secure(); err != nil {
		return s, err
	}
	if s.TLS, err = c.TLS(); err != nil {
		return s, err
	}

	s.Login, err = c.Login()
	s.Warnings = c.Warnings
	return s, err
}

func (src sources) mustLoad(t *testing.T) settings {
	t.Helper()
	s, err := src.load()
	assert.NoError(t, err, "load %q", src)
	return s
}

const (
	digest   = "org.apache.zookeeper.server.auth.DigestLoginModule required "
	plain    = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	kerberos = "com.sun.security.auth.module.Krb5LoginModule required "
	jaasFlag = "-Djava.security.auth.login.config="
)

func clientSection(module string) string { return "Client {\n" + module + ";\n};" }

func zookeeperProperties(lines ...string) string {
	return "zookeeper." + strings.Join(lines, "\nzookeeper.")
}

func TestZooKeeperAndKafkaTLSPropertiesAreEquivalent(t *testing.T) {
	want := javaconf.TLS{
		Key: javaconf.Store{File: "k", Type: "JKS", Password: "a"}, Trust: javaconf.Store{File: "t", Password: "b"},
		AnyName: true, Versions: "TLSv1.3", Ciphers: "TLS_AES_128_GCM_SHA256",
	}
	for _, text := range []string{
		zookeeperProperties("client.secure=True", "ssl.keyStore.location=k", "ssl.keyStore.type=JKS", "ssl.keyStore.password=a", "ssl.trustStore.location=t",
			"ssl.trustStore.password=b", "ssl.hostnameVerification=false", "ssl.protocol=TLSv1.2", "ssl.enabledProtocols=TLSv1.3",
			"ssl.ciphersuites=TLS_AES_128_GCM_SHA256", "ssl.crl=false", "clientCnxnSocket=x", "ssl.quorum.keyStore.location=q"),
		zookeeperProperties("ssl.client.enable=true", "ssl.keystore.location=k", "ssl.keystore.type=JKS", "ssl.keystore.password=a", "ssl.truststore.location=t",
			"ssl.truststore.password=b", "ssl.endpoint.identification.algorithm=", "ssl.enabled.protocols=TLSv1.3",
			"ssl.cipher.suites=TLS_AES_128_GCM_SHA256", "ssl.ocsp.enable=false"),
	} {
		flags := "-D" + strings.ReplaceAll(text, "\n", " -D")
		for _, w := range []sources{
			{"from": "# or set KAFKA_OPTS=…\n" + text}, {"from": "-Xmx1g # old Macs\r" + flags}, {"from": "# flags\n-Xmx1g\n" + flags}, {"from": "export CLIENT_JVMFLAGS=\"\n" + flags + "\""}, {"from": "KAFKA_OPTS=" + flags},
			{"$CLIENT_JVMFLAGS": flags}, {"$KAFKA_OPTS": flags}, {"$JAVA_TOOL_OPTIONS": flags}, {"$JVMFLAGS": "@f", "f": flags},
		} {
			got := w.mustLoad(t)
			assert.True(t, got.Secure, "load %q: Secure", w)
			assert.Equal(t, want, got.TLS, "load %q: TLS", w)
			assert.Nil(t, got.Warnings, "load %q: Warnings", w)
		}
	}
}

func TestClientKeyStoreReplacesSharedKeyStore(t *testing.T) {
	shared := zookeeperProperties("ssl.keyStore.location=shared", "ssl.keyStore.type=JKS", "ssl.keyStore.password=a", "ssl.trustStore.location=t",
		"ssl.server.trustStore.location=s", "ssl.server.truststore.password=b", "sasl.client.allowReverseDnsLookup=false")

	for own, want := range map[string]javaconf.Store{
		zookeeperProperties("ssl.client.keyStore.location=own"):                                       {File: "own"},
		zookeeperProperties("ssl.client.keystore.location=own", "ssl.client.keyStore.passwordPath=p"): {File: "own", PasswordFile: "p"},
		zookeeperProperties("ssl.client.keyStore.location=", "ssl.client.keyStore.password=c"):        {File: "shared", Type: "JKS", Password: "a"},
	} {
		got := sources{"from": own + "\n" + shared}.mustLoad(t)
		assert.Equal(t, want, got.TLS.Key, "key store with %q", own)
		assert.Equal(t, javaconf.Store{File: "t"}, got.TLS.Trust, "trust store with %q", own)
		assert.Empty(t, got.Warnings, "warnings with %q", own)
	}

	for _, misspelled := range []string{"ssl.client.keyStore.locaton=own", "ssl.server.trustStore.locaton=s"} {
		_, err := sources{"from": zookeeperProperties(misspelled)}.load()
		assert.ErrorContains(t, err, "not a known setting", "load %s", misspelled)
	}
}

func TestLastValueWinsIfJavaPropertyIsSetInSeveralPlaces(t *testing.T) {
	w := sources{}
	for _, name := range []string{"$JAVA_TOOL_OPTIONS", "$KAFKA_OPTS", "$CLIENT_JVMFLAGS", "$JVMFLAGS", "$_JAVA_OPTIONS", "from1", "from2"} {
		w[name] = "-Dzookeeper.ssl.trustStore.location=" + name
		assert.Equal(t, name, w.mustLoad(t).TLS.Trust.File, "the trust store must come from the last source")
	}
}

func TestTLSSettingsFallBackToStandardJavaProperties(t *testing.T) {
	got := sources{"$JDK_JAVA_OPTIONS": `-Djavax.net.ssl.trustStore="my store" -Djavax.net.ssl.trustStorePassword=b -Djdk.tls.client.protocols=TLSv1.2`}.mustLoad(t)
	want := (javaconf.TLS{Trust: javaconf.Store{File: "my store", Password: "b"}, Versions: "TLSv1.2"})
	assert.Equal(t, want, got.TLS, "TLS settings")
}

func TestConnectionSettingsAreReadFromKafkaProperties(t *testing.T) {
	got := sources{"from": zookeeperProperties("connect=a:1, b:2/kafka", "session.timeout.ms=18000", "connection.timeout.ms=500", "set.acl=true") +
		"\njute.maxbuffer=0x400000\nbroker.id=1\nssl.keystore.location=k\nssl.keystore.password=hush"}.mustLoad(t)
	want := javaconf.Connection{Servers: "a:1,b:2/kafka", SessionTimeout: 18 * time.Second, ConnectTimeout: time.Second / 2, MaxBuffer: 4 << 20, SetACL: true}
	assert.Equal(t, want, got.Connection, "settings from Kafka's properties: Connection")
	assert.Empty(t, got.TLS.Key.File, "settings from Kafka's properties: File")
	assert.Len(t, got.Warnings, 1, "settings from Kafka's properties: Warnings")
}

func TestLoaderExpandsShellVariablesInJavaEnvScript(t *testing.T) {
	const key = "-Dzookeeper.ssl.keyStore.password="
	for script, want := range map[string]string{
		"#!/bin/sh\nA=x # note\nJVMFLAGS=\"$JVMFLAGS " + key + "${A}y$A\"; export JVMFLAGS": "xyx",
		"JVMFLAGS='" + key + "$A\\b'":                                                `$A\b`,
		"JVMFLAGS=\"-Xmx1g \\\n " + key + "\\$\\\"$HOME\"":                           `$"/home`,
		"JVMFLAGS=-Xmx1g\nJVMFLAGS+=\" " + key + "${NONE:-usual}\"":                  "usual",
		"UNUSED=$NONE\nSERVER_JVMFLAGS=" + key + "s\nJVMFLAGS=" + key + "$ZOOCFGDIR": "from",
	} {
		got := (sources{"from/java.env": script + "\nCLIENT_JVMFLAGS=-Dzookeeper.ssl.keyStore.location=k", "$HOME": "/home"}).mustLoad(t)
		assert.Equal(t, want, got.TLS.Key.Password, "password from the script %q", script)
	}
}

func TestDigestAndKerberosLoginsAreReadFromJAASFiles(t *testing.T) {
	ann := javaconf.Login{User: "ann", Password: "pw"}
	for _, c := range []struct {
		w    sources
		want javaconf.Login
	}{
		{sources{"from": clientSection(digest + `username="ann" password="pw"`)}, ann},
		{sources{"from": "/* a */ KafkaClient { a.B optional x=\"};\"; };\r// b\rClient{" + plain + "username=ann// c\n password='pw' user_ann=pw;};"}, ann},
		{sources{"$KAFKA_OPTS": jaasFlag + "=file:///j -Dwho=an", "/j": clientSection(digest + `username="${who}n" password="\160w"`)}, ann},
		{sources{"$JVMFLAGS": jaasFlag + "j -Dzookeeper.sasl.clientconfig=Zk", "j": "Zk {" + digest + "username=ann password=pw;};" + clientSection(kerberos)}, ann},
		{sources{"$JVMFLAGS": jaasFlag + "none", "from": clientSection(digest + "username=ann password=pw")}, ann},
		{sources{"from": clientSection(digest + `username=ann password=";\t\"${"`)}, javaconf.Login{User: "ann", Password: ";\t\"${"}},
		{sources{"from": clientSection(digest + `username=ann password=""`)}, javaconf.Login{User: "ann"}},
		{sources{"$JVMFLAGS": jaasFlag + "none -Dzookeeper.sasl.client=false"}, javaconf.Login{}},
		{sources{"from": clientSection(kerberos + `useTicketCache=true renewTGT=true`)}, javaconf.Login{UseCache: true}},
		{
			sources{
				"from1": clientSection(kerberos + `useKeyTab=TRUE storeKey=true keyTab="FILE:/k" principal="a@R" useTicketCache="true" ticketCache="/c"`),
				"from2": zookeeperProperties("sasl.client.username=zk", "server.realm=S") + "\njava.security.krb5.conf=/krb5.conf",
			},
			javaconf.Login{UseCache: true, Cache: "/c", Keytab: "/k", Principal: "a@R", Service: "zk", ServerRealm: "S", Krb5Conf: "/krb5.conf"},
		},
		{sources{"from": zookeeperProperties("server.principal=zk/lb@S", "sasl.client.username=zk")}, javaconf.Login{Service: "zk/lb@S"}},
	} {
		got := c.w.mustLoad(t)
		assert.Equal(t, c.want, got.Login, "load %q: Login", c.w)
		assert.Nil(t, got.Warnings, "load %q: Warnings", c.w)
	}

	got := (sources{"from": zookeeperProperties("sasl.client.canonicalize.hostname=false")}).mustLoad(t).Login.Canonicalize
	require.NotNil(t, got, "Canonicalize with canonicalize.hostname=false")
	assert.False(t, *got, "Canonicalize with canonicalize.hostname=false")
}

func TestIgnoredJavaClientSettingsProduceWarnings(t *testing.T) {
	for want, w := range map[string]sources{
		"j: the JAAS file has no section Client, so":   {"$KAFKA_OPTS": jaasFlag + "j", "j": "KafkaClient { a.B required; };"},
		"from:1: zookeeper.request.timeout: no effect": {"from": zookeeperProperties("request.timeout=1")},
		"JVMFLAGS: javax.net.ssl.keyStore: no effect":  {"$JVMFLAGS": "-Djavax.net.ssl.keyStore=k -Dzookeeper.snapCount=1"},
		"from:2: keyTab: no effect without useKeyTab":  {"from": clientSection(kerberos + "useTicketCache=true keyTab=k")},
	} {
		got := w.mustLoad(t).Warnings
		require.Len(t, got, 1, "warnings for %q", w)
		assert.True(t, strings.HasPrefix(got[0], want), "warnings for %q: got %q, want the prefix %q", w, got[0], want)
	}
}

// TestUnsupportedJavaClientSettingsAreRejected checks that each unsupported Java setting produces an error that names
// its source and does not reveal the password "hush".
func TestUnsupportedJavaClientSettingsAreRejected(t *testing.T) {
	login := clientSection(digest + "username=ann password=hush")
	for want, w := range map[string]sources{
		"from:1: zookeeper.client.secure: must be exactly true or false":    {"from": zookeeperProperties("client.secure=true # on")},
		"from:1: zookeeper.client.secured: not a known setting":             {"from": zookeeperProperties("client.secured=true")},
		"from:1: client.secure: the file does not enable TLS":               {"from": "client.secure=true\n" + zookeeperProperties("connect=a")},
		"from:2: \"zookeeper.client.secure\": the file does not enable TLS": {"from": zookeeperProperties("connect=a") + "\n\"zookeeper.client.secure\"=true"},
		"from:1: zookeeper.ssl.keystore.password: not a known":              {"from": zookeeperProperties("ssl.keystore.passwordhush")},
		"from:1: zookeeper.ssl.crl.enable: checking for revoked":            {"from": zookeeperProperties("ssl.crl.enable=true")},
		"from:1: zookeeper.ssl.ocsp: checking for revoked":                  {"from": zookeeperProperties("ssl.ocsp=true")},
		"from:1: zookeeper.ssl.context.supplier.class: Java classes":        {"from": zookeeperProperties("ssl.context.supplier.class=a.B")},
		"from:1: zookeeper.ssl.protocol: \"TLSv1\" is not supported":        {"from": zookeeperProperties("ssl.protocol=TLSv1")},
		"from:1: zookeeper.ssl.cipher.suites: \"X\" has no supported":       {"from": zookeeperProperties("ssl.cipher.suites=X")},
		"from:1: zookeeper.ssl.endpoint.identification.algorithm: expected": {"from": zookeeperProperties("ssl.endpoint.identification.algorithm=none")},
		"from:2: zookeeper.ssl.keyStore.type: \"BCFKS\" is not":             {"from": zookeeperProperties("ssl.keyStore.location=k", "ssl.keyStore.type=BCFKS")},
		"from:1: zookeeper.sasl.clientconfig: no JAAS file":                 {"from": zookeeperProperties("sasl.clientconfig=Zk")},
		"from:1: jute.maxbuffer: expected a number":                         {"from": "jute.maxbuffer=4m"},
		"from: the file contains no ZooKeeper client settings":              {"from": "security.protocol=SSL"},
		"from: the file configures a server":                                {"from": "dataDir=/d\nssl.keyStore.location=k"},
		"from: not a text file":                                             {"from": "z\x00k\x00"},
		"from: the JAAS file has no section Client":                         {"from": "Server {" + digest + "user_a=hush;};"},
		"from:3: there is a second section Client":                          {"from": login + login},
		"from:1: the section has 2 login modules":                           {"from": clientSection(digest + ";" + kerberos)},
		"from:2: a.B is not supported":                                      {"from": clientSection("a.B required")},
		"from:2: the module needs the options":                              {"from": clientSection(digest + "password=hush")},
		"from:2: an option appears outside a login module":                  {"from": clientSection(digest + "username=ann; password=hush")},
		"from:2: typographic quotes":                                        {"from": clientSection(digest + "username=ann password=“hush”")},
		"from:2: password: ${…} has no value":                               {"from": clientSection(digest + `username=ann password="${hush}"`)},
		"from:2: username: a user name that contains a colon":               {"from": clientSection(digest + `username="a:b" password=hush`)},
		"from:2: useKeytab: not a known option":                             {"from": clientSection(kerberos + "useKeytab=true")},
		"from:2: useKeyTab: the option keyTab is missing":                   {"from": clientSection(kerberos + "useKeyTab=true")},
		"from:2: an interactive password login ":                            {"from": clientSection(kerberos + "principal=a")},
		"from:1: shell commands are not supported":                          {"from": "JVMFLAGS=\"-Dzookeeper.ssl.keyStore.password=$(cat hush)\""},
		"from:1: not a variable assignment":                                 {"from": "if true; then\nJVMFLAGS=-Da=hush\nfi"},
		"from:1: $DIR is not set":                                           {"from": "JVMFLAGS=" + jaasFlag + "$DIR/j"},
		"from:1: $… is not set":                                             {"from": "JVMFLAGS=-Dpassword=a$hush"},
		"JVMFLAGS: zookeeper.fips-mode: this setting disables DIGEST-MD5":   {"from": login, "$JVMFLAGS": "-Dzookeeper.fips-mode=true"},
		"JVMFLAGS: java.security.krb5.kdc: not supported":                   {"from": clientSection(kerberos + "useTicketCache=true"), "$JVMFLAGS": "-Djava.security.krb5.kdc=k"},
		"JVMFLAGS: java.security.auth.login.config: j: file does not":       {"$JVMFLAGS": jaasFlag + "j"},
		"JVMFLAGS: java.security.auth.login.config: only a file":            {"$JVMFLAGS": jaasFlag + "https://example.com/j"},
		"JVMFLAGS: zookeeper.client.secure: a property flag must begin":     {"$JVMFLAGS": `"-Dzookeeper.client.secure=true"`},
		"_JAVA_OPTIONS: unterminated quoted string":                         {"$_JAVA_OPTIONS": `-Da="hush`},
		"f:1: a JVM argument file cannot include another":                   {"$JVMFLAGS": "@f", "f": "@f"},
		"s:2: jdk.tls.disabledAlgorithms: Java's security properties":       {"$JVMFLAGS": "-Djava.security.properties=s", "s": "networkaddress.cache.ttl=5\njdk.tls.disabledAlgorithms=x"},
	} {
		_, err := w.load()
		require.Error(t, err, "load %q", w)
		assert.True(t, strings.HasPrefix(err.Error(), want), "load %q: got %q, want the prefix %q", w, err.Error(), want)
		assert.NotContains(t, err.Error(), "hush", "load %q", w)
	}
}

// The test covers variables that expand to huge values, and a very long list of JVM flags.
func TestLoaderRejectsOversizedJavaSettings(t *testing.T) {
	for _, w := range []sources{
		{"from": "A=12345678\n" + strings.Repeat("A=$A$A\n", 100) + "JVMFLAGS=$A"},
		{"from": "JVMFLAGS=-Da" + strings.Repeat(" -Da", 200_000)},
		{"from": clientSection(digest + `username="` + strings.Repeat("${a}", 100_000) + `"`), "$JVMFLAGS": "-Da=" + strings.Repeat("a", 100_000)},
	} {
		_, err := w.load()
		require.Error(t, err, "load %.40q", w["from"])
		assert.Regexp(t, "too large|more than", err.Error(), "load %.40q", w["from"])
	}
}

// FuzzFiles checks that loading any file or variable either succeeds or returns an error that names the source.
func FuzzFiles(f *testing.F) {
	f.Add(zookeeperProperties("client.secure=true", `ssl.keyStore.location=\u0041\`), "@f")
	f.Add(clientSection(digest+`username="${a}\101" password='\`), "-Da=b")
	f.Add(clientSection(kerberos+"useKeyTab=true keyTab=k"), `-Djava.security.properties=f "`)
	f.Add("export A=${B:-c} JVMFLAGS+=\"$A \\\n${\"'", jaasFlag+"f")
	f.Add("-Dzookeeper.connect=\"a\\n\" # b", "-XX:VMOptionsFile=f")

	f.Fuzz(func(t *testing.T, text, flags string) {
		for _, w := range []sources{{"from": text, "$JVMFLAGS": flags}, {"f": text, "$_JAVA_OPTIONS": flags}} {
			_, err := w.load()
			bad, ok := errors.AsType[*javaconf.Error](err)
			if err != nil {
				require.True(t, ok, "load %q: got %v, want a *javaconf.Error", w, err)
				assert.NotEmpty(t, bad.File, "load %q: File", w)
				assert.NotEmpty(t, bad.Reason, "load %q: Reason", w)
			}
		}
	})
}

// FuzzPasswords writes a quoted password into a JAAS file. The parsers for client logins and for server user lists must
// both return the original password.
func FuzzPasswords(f *testing.F) {
	for _, password := range []string{"", ";", "}", `a"b\`, "// x", "/*", "ä\n\r1", "“x”"} {
		f.Add(password)
	}
	f.Fuzz(func(t *testing.T, password string) {
		if strings.Contains(password, "${") || strings.Contains(password, "\x00") {
			return
		}
		quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\015`).Replace(password)
		text := clientSection(fmt.Sprintf(`%s username=a password="%s" user_a="%[2]s"`, digest, quoted))
		users, err := javaconf.Users(text, "Client", nil)
		require.NoError(t, err, "password read from %q", text)
		assert.Equal(t, password, (sources{"from": text}).mustLoad(t).Login.Password, "password read from %q", text)
		assert.Equal(t, password, users["a"], "password read from %q", text)
	})
}
