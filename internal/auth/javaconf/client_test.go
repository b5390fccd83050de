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

	"github.com/zooctl/zooctl/internal/auth/javaconf"
)

// world has files, and variables under their names with a dollar sign.
type world map[string]string

// settings is all that a client learns.
type settings struct {
	javaconf.Connection
	Secure   bool
	TLS      javaconf.TLS
	Login    javaconf.Login
	Warnings []string
}

// load reads the environment, and each file with a name that begins with "from".
func (w world) load() (s settings, err error) {
	l := javaconf.Loader{
		Getenv: func(name string) string { return w["$"+name] },
		Read: func(name string) (string, error) {
			if text, found := w[name]; found {
				return text, nil
			}
			return "", fs.ErrNotExist
		},
	}
	if err := l.AddEnvironment(javaconf.ClientFlags); err != nil {
		return s, err
	}
	for _, name := range slices.Sorted(maps.Keys(w)) {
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

func (w world) must(t *testing.T) settings {
	t.Helper()
	s, err := w.load()
	if err != nil {
		t.Errorf("%q: %v", w, err)
	}
	return s
}

const (
	digest   = "org.apache.zookeeper.server.auth.DigestLoginModule required "
	plain    = "org.apache.kafka.common.security.plain.PlainLoginModule required "
	kerberos = "com.sun.security.auth.module.Krb5LoginModule required "
	jaasFlag = "-Djava.security.auth.login.config="
)

func client(module string) string { return "Client {\n" + module + ";\n};" }

func zookeeper(lines ...string) string { return "zookeeper." + strings.Join(lines, "\nzookeeper.") }

func TestBothSpellingsGiveTheSameTLS(t *testing.T) {
	want := javaconf.TLS{
		Key: javaconf.Store{File: "k", Type: "JKS", Password: "a"}, Trust: javaconf.Store{File: "t", Password: "b"},
		AnyName: true, Versions: "TLSv1.3", Ciphers: "TLS_AES_128_GCM_SHA256",
	}
	for _, text := range []string{
		zookeeper("client.secure=True", "ssl.keyStore.location=k", "ssl.keyStore.type=JKS", "ssl.keyStore.password=a", "ssl.trustStore.location=t",
			"ssl.trustStore.password=b", "ssl.hostnameVerification=false", "ssl.protocol=TLSv1.2", "ssl.enabledProtocols=TLSv1.3",
			"ssl.ciphersuites=TLS_AES_128_GCM_SHA256", "ssl.crl=false", "clientCnxnSocket=x", "ssl.quorum.keyStore.location=q"),
		zookeeper("ssl.client.enable=true", "ssl.keystore.location=k", "ssl.keystore.type=JKS", "ssl.keystore.password=a", "ssl.truststore.location=t",
			"ssl.truststore.password=b", "ssl.endpoint.identification.algorithm=", "ssl.enabled.protocols=TLSv1.3",
			"ssl.cipher.suites=TLS_AES_128_GCM_SHA256", "ssl.ocsp.enable=false"),
	} {
		flags := "-D" + strings.ReplaceAll(text, "\n", " -D")
		for _, w := range []world{
			{"from": "# or set KAFKA_OPTS=…\n" + text}, {"from": "-Xmx1g # old Macs\r" + flags}, {"from": "# flags\n-Xmx1g\n" + flags}, {"from": "export CLIENT_JVMFLAGS=\"\n" + flags + "\""}, {"from": "KAFKA_OPTS=" + flags},
			{"$CLIENT_JVMFLAGS": flags}, {"$KAFKA_OPTS": flags}, {"$JAVA_TOOL_OPTIONS": flags}, {"$JVMFLAGS": "@f", "f": flags},
		} {
			if got := w.must(t); !got.Secure || got.TLS != want || got.Warnings != nil {
				t.Errorf("%q: %+v", w, got)
			}
		}
	}
}

func TestLaterSourcesOverruleEarlierOnes(t *testing.T) {
	w := world{}
	for _, name := range []string{"$JAVA_TOOL_OPTIONS", "$KAFKA_OPTS", "$CLIENT_JVMFLAGS", "$JVMFLAGS", "$_JAVA_OPTIONS", "from1", "from2"} {
		w[name] = "-Dzookeeper.ssl.trustStore.location=" + name
		if got := w.must(t).TLS.Trust.File; got != name {
			t.Errorf("%s loses to %s", name, got)
		}
	}
}

func TestJavasOwnPropertiesAreTheFallback(t *testing.T) {
	got := world{"$JDK_JAVA_OPTIONS": `-Djavax.net.ssl.trustStore="my store" -Djavax.net.ssl.trustStorePassword=b -Djdk.tls.client.protocols=TLSv1.2`}.must(t)
	if want := (javaconf.TLS{Trust: javaconf.Store{File: "my store", Password: "b"}, Versions: "TLSv1.2"}); got.TLS != want {
		t.Errorf("%+v", got.TLS)
	}
}

func TestKafkasFileNamesTheEnsemble(t *testing.T) {
	got := world{"from": zookeeper("connect=a:1, b:2/kafka", "session.timeout.ms=18000", "connection.timeout.ms=500", "set.acl=true") +
		"\njute.maxbuffer=0x400000\nbroker.id=1\nssl.keystore.location=k\nssl.keystore.password=hush"}.must(t)
	want := javaconf.Connection{Servers: "a:1,b:2/kafka", SessionTimeout: 18 * time.Second, ConnectTimeout: time.Second / 2, MaxBuffer: 4 << 20, SetACL: true}
	if got.Connection != want || got.TLS.Key.File != "" || len(got.Warnings) != 1 {
		t.Errorf("%+v", got)
	}
}

func TestScriptsAreReadWithoutAShell(t *testing.T) {
	const key = "-Dzookeeper.ssl.keyStore.password="
	for script, want := range map[string]string{
		"#!/bin/sh\nA=x # note\nJVMFLAGS=\"$JVMFLAGS " + key + "${A}y$A\"; export JVMFLAGS": "xyx",
		"JVMFLAGS='" + key + "$A\\b'":                                                `$A\b`,
		"JVMFLAGS=\"-Xmx1g \\\n " + key + "\\$\\\"$HOME\"":                           `$"/home`,
		"JVMFLAGS=-Xmx1g\nJVMFLAGS+=\" " + key + "${NONE:-usual}\"":                  "usual",
		"UNUSED=$NONE\nSERVER_JVMFLAGS=" + key + "s\nJVMFLAGS=" + key + "$ZOOCFGDIR": "from",
	} {
		if got := (world{"from/java.env": script + "\nCLIENT_JVMFLAGS=-Dzookeeper.ssl.keyStore.location=k", "$HOME": "/home"}).must(t); got.TLS.Key.Password != want {
			t.Errorf("%q: %q, want %q", script, got.TLS.Key.Password, want)
		}
	}
}

func TestLogins(t *testing.T) {
	ann := javaconf.Login{User: "ann", Password: "pw"}
	for _, c := range []struct {
		w    world
		want javaconf.Login
	}{
		{world{"from": client(digest + `username="ann" password="pw"`)}, ann},
		{world{"from": "/* a */ KafkaClient { a.B optional x=\"};\"; };\r// b\rClient{" + plain + "username=ann// c\n password='pw' user_ann=pw;};"}, ann},
		{world{"$KAFKA_OPTS": jaasFlag + "=file:///j -Dwho=an", "/j": client(digest + `username="${who}n" password="\160w"`)}, ann},
		{world{"$JVMFLAGS": jaasFlag + "j -Dzookeeper.sasl.clientconfig=Zk", "j": "Zk {" + digest + "username=ann password=pw;};" + client(kerberos)}, ann},
		{world{"$JVMFLAGS": jaasFlag + "none", "from": client(digest + "username=ann password=pw")}, ann},
		{world{"from": client(digest + `username=ann password=";\t\"${"`)}, javaconf.Login{User: "ann", Password: ";\t\"${"}},
		{world{"from": client(digest + `username=ann password=""`)}, javaconf.Login{User: "ann"}},
		{world{"$JVMFLAGS": jaasFlag + "none -Dzookeeper.sasl.client=false"}, javaconf.Login{}},
		{world{"from": client(kerberos + `useTicketCache=true renewTGT=true`)}, javaconf.Login{UseCache: true}},
		{
			world{
				"from1": client(kerberos + `useKeyTab=TRUE storeKey=true keyTab="FILE:/k" principal="a@R" useTicketCache="true" ticketCache="/c"`),
				"from2": zookeeper("sasl.client.username=zk", "server.realm=S") + "\njava.security.krb5.conf=/krb5.conf",
			},
			javaconf.Login{UseCache: true, Cache: "/c", Keytab: "/k", Principal: "a@R", Service: "zk", ServerRealm: "S", Krb5Conf: "/krb5.conf"},
		},
		{world{"from": zookeeper("server.principal=zk/lb@S", "sasl.client.username=zk")}, javaconf.Login{Service: "zk/lb@S"}},
	} {
		if got := c.w.must(t); got.Login != c.want || got.Warnings != nil {
			t.Errorf("%q: %+v, want %+v", c.w, got, c.want)
		}
	}
	if got := (world{"from": zookeeper("sasl.client.canonicalize.hostname=false")}).must(t).Login.Canonicalize; got == nil || *got {
		t.Errorf("canonicalize.hostname=false: %v", got)
	}
}

func TestSettingsWithoutEffectAreNamed(t *testing.T) {
	for want, w := range map[string]world{
		"j: the JAAS file has no section Client, so":   {"$KAFKA_OPTS": jaasFlag + "j", "j": "KafkaClient { a.B required; };"},
		"from:1: zookeeper.request.timeout: no effect": {"from": zookeeper("request.timeout=1")},
		"JVMFLAGS: javax.net.ssl.keyStore: no effect":  {"$JVMFLAGS": "-Djavax.net.ssl.keyStore=k -Dzookeeper.snapCount=1"},
		"from:2: keyTab: no effect without useKeyTab":  {"from": client(kerberos + "useTicketCache=true keyTab=k")},
	} {
		if got := w.must(t).Warnings; len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("%q: %q, want %q", w, got, want)
		}
	}
}

// TestWhatCannotBeHonouredIsRefused also checks that no message has a password.
func TestWhatCannotBeHonouredIsRefused(t *testing.T) {
	login := client(digest + "username=ann password=hush")
	for want, w := range map[string]world{
		"from:1: zookeeper.client.secure: must be exactly true or false":    {"from": zookeeper("client.secure=true # on")},
		"from:1: zookeeper.client.secured: not a known setting":             {"from": zookeeper("client.secured=true")},
		"from:1: client.secure: the file does not enable TLS":               {"from": "client.secure=true\n" + zookeeper("connect=a")},
		"from:2: \"zookeeper.client.secure\": the file does not enable TLS": {"from": zookeeper("connect=a") + "\n\"zookeeper.client.secure\"=true"},
		"from:1: zookeeper.ssl.keystore.password: not a known":              {"from": zookeeper("ssl.keystore.passwordhush")},
		"from:1: zookeeper.ssl.crl.enable: checking for revoked":            {"from": zookeeper("ssl.crl.enable=true")},
		"from:1: zookeeper.ssl.ocsp: checking for revoked":                  {"from": zookeeper("ssl.ocsp=true")},
		"from:1: zookeeper.ssl.context.supplier.class: Java classes":        {"from": zookeeper("ssl.context.supplier.class=a.B")},
		"from:1: zookeeper.ssl.protocol: \"TLSv1\" is not supported":        {"from": zookeeper("ssl.protocol=TLSv1")},
		"from:1: zookeeper.ssl.cipher.suites: \"X\" has no supported":       {"from": zookeeper("ssl.cipher.suites=X")},
		"from:1: zookeeper.ssl.endpoint.identification.algorithm: expected": {"from": zookeeper("ssl.endpoint.identification.algorithm=none")},
		"from:2: zookeeper.ssl.keyStore.type: \"BCFKS\" is not":             {"from": zookeeper("ssl.keyStore.location=k", "ssl.keyStore.type=BCFKS")},
		"from:1: zookeeper.sasl.clientconfig: no JAAS file":                 {"from": zookeeper("sasl.clientconfig=Zk")},
		"from:1: jute.maxbuffer: expected a number":                         {"from": "jute.maxbuffer=4m"},
		"from: the file contains no ZooKeeper client settings":              {"from": "security.protocol=SSL"},
		"from: the file configures a server":                                {"from": "dataDir=/d\nssl.keyStore.location=k"},
		"from: not a text file":                                             {"from": "z\x00k\x00"},
		"from: the JAAS file has no section Client":                         {"from": "Server {" + digest + "user_a=hush;};"},
		"from:3: there is a second section Client":                          {"from": login + login},
		"from:1: the section has 2 login modules":                           {"from": client(digest + ";" + kerberos)},
		"from:2: a.B is not supported":                                      {"from": client("a.B required")},
		"from:2: the module needs the options":                              {"from": client(digest + "password=hush")},
		"from:2: an option appears outside a login module":                  {"from": client(digest + "username=ann; password=hush")},
		"from:2: typographic quotes":                                        {"from": client(digest + "username=ann password=“hush”")},
		"from:2: password: ${…} has no value":                               {"from": client(digest + `username=ann password="${hush}"`)},
		"from:2: username: a user name that contains a colon":               {"from": client(digest + `username="a:b" password=hush`)},
		"from:2: useKeytab: not a known option":                             {"from": client(kerberos + "useKeytab=true")},
		"from:2: useKeyTab: the option keyTab is missing":                   {"from": client(kerberos + "useKeyTab=true")},
		"from:2: an interactive password login ":                            {"from": client(kerberos + "principal=a")},
		"from:1: shell commands are not supported":                          {"from": "JVMFLAGS=\"-Dzookeeper.ssl.keyStore.password=$(cat hush)\""},
		"from:1: not a variable assignment":                                 {"from": "if true; then\nJVMFLAGS=-Da=hush\nfi"},
		"from:1: $DIR is not set":                                           {"from": "JVMFLAGS=" + jaasFlag + "$DIR/j"},
		"from:1: $… is not set":                                             {"from": "JVMFLAGS=-Dpassword=a$hush"},
		"JVMFLAGS: zookeeper.fips-mode: this setting disables DIGEST-MD5":   {"from": login, "$JVMFLAGS": "-Dzookeeper.fips-mode=true"},
		"JVMFLAGS: java.security.krb5.kdc: not supported":                   {"from": client(kerberos + "useTicketCache=true"), "$JVMFLAGS": "-Djava.security.krb5.kdc=k"},
		"JVMFLAGS: java.security.auth.login.config: j: file does not":       {"$JVMFLAGS": jaasFlag + "j"},
		"JVMFLAGS: java.security.auth.login.config: only a file":            {"$JVMFLAGS": jaasFlag + "https://example.com/j"},
		"JVMFLAGS: zookeeper.client.secure: a property flag must begin":     {"$JVMFLAGS": `"-Dzookeeper.client.secure=true"`},
		"_JAVA_OPTIONS: unterminated quoted string":                         {"$_JAVA_OPTIONS": `-Da="hush`},
		"f:1: a JVM argument file cannot include another":                   {"$JVMFLAGS": "@f", "f": "@f"},
		"s:2: jdk.tls.disabledAlgorithms: Java's security properties":       {"$JVMFLAGS": "-Djava.security.properties=s", "s": "networkaddress.cache.ttl=5\njdk.tls.disabledAlgorithms=x"},
	} {
		_, err := w.load()
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "hush") {
			t.Errorf("%q: %v, want %q", w, err, want)
		}
	}
}

func TestExpansionsAreBounded(t *testing.T) {
	for _, w := range []world{
		{"from": "A=12345678\n" + strings.Repeat("A=$A$A\n", 100) + "JVMFLAGS=$A"},
		{"from": "JVMFLAGS=-Da" + strings.Repeat(" -Da", 200_000)},
		{"from": client(digest + `username="` + strings.Repeat("${a}", 100_000) + `"`), "$JVMFLAGS": "-Da=" + strings.Repeat("a", 100_000)},
	} {
		if _, err := w.load(); err == nil || (!strings.Contains(err.Error(), "too large") && !strings.Contains(err.Error(), "more than")) {
			t.Errorf("%.40q: %v", w["from"], err)
		}
	}
}

// FuzzFiles: whatever a file or a variable holds, the result is settings or an error that names its source.
func FuzzFiles(f *testing.F) {
	f.Add(zookeeper("client.secure=true", `ssl.keyStore.location=\u0041\`), "@f")
	f.Add(client(digest+`username="${a}\101" password='\`), "-Da=b")
	f.Add(client(kerberos+"useKeyTab=true keyTab=k"), `-Djava.security.properties=f "`)
	f.Add("export A=${B:-c} JVMFLAGS+=\"$A \\\n${\"'", jaasFlag+"f")
	f.Add("-Dzookeeper.connect=\"a\\n\" # b", "-XX:VMOptionsFile=f")
	f.Fuzz(func(t *testing.T, text, flags string) {
		for _, w := range []world{{"from": text, "$JVMFLAGS": flags}, {"f": text, "$_JAVA_OPTIONS": flags}} {
			_, err := w.load()
			if bad, ok := errors.AsType[*javaconf.Error](err); err != nil && (!ok || bad.File == "" || bad.Reason == "") {
				t.Errorf("%q: %#v", w, err)
			}
		}
	})
}

// FuzzPasswords: a password in the quotes of JAAS arrives unchanged, in the client and in the server.
func FuzzPasswords(f *testing.F) {
	for _, password := range []string{"", ";", "}", `a"b\`, "// x", "/*", "ä\n\r1", "“x”"} {
		f.Add(password)
	}
	f.Fuzz(func(t *testing.T, password string) {
		if strings.Contains(password, "${") || strings.Contains(password, "\x00") {
			return
		}
		quoted := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\015`).Replace(password)
		text := client(fmt.Sprintf(`%s username=a password="%s" user_a="%[2]s"`, digest, quoted))
		users, err := javaconf.Users(text, "Client", nil)
		if got := (world{"from": text}).must(t).Login.Password; err != nil || got != password || users["a"] != password {
			t.Errorf("%q is %q and %q, %v", password, got, users, err)
		}
	})
}
