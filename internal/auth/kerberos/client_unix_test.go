//go:build unix

package kerberos

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
)

var local = Server{"localhost", "127.0.0.1"}

func write(t *testing.T, file, text string) string {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	return file
}

func read(t *testing.T, file string) string {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// outcome returns "CLIENT for SERVICE", or the error.
func outcome(t *testing.T, c *Client, server Server) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	login, err := c.Prepare(ctx, server)
	if err == nil {
		return fmt.Sprint(login.Client, " for ", login.Service)
	}
	if _, ok := errors.AsType[*Error](err); !ok || strings.Contains(err.Error(), "\n") {
		t.Errorf("%#v is no Error of one line", err)
	}
	return err.Error()
}

func expect(t *testing.T, name string, s Settings, want string) {
	t.Helper()
	if got := outcome(t, New(s), local); !strings.Contains(got, want) {
		t.Errorf("%s: %s; want %s", name, got, want)
	}
}

const aliceIsIn = "alice@ZOO.TEST for zookeeper/localhost@ZOO.TEST"

func startRealm(t *testing.T) (*kdctest.Realm, Settings) {
	t.Helper()
	t.Parallel()
	r := kdctest.Start(t)
	r.Keytab("zookeeper/localhost")
	return r, Settings{Config: r.Config, Keytab: r.Keytab("alice")}
}

func TestConfigurationsThatKinitAcceptsWork(t *testing.T) {
	r, s := startRealm(t)
	dir := t.TempDir()
	const defaults = "[libdefaults]\ndns_lookup_kdc = false\n"
	realm := func(lines string) string { return "[realms]\nZOO.TEST = {\n" + lines + "\nkdc = " + r.Addr + "\n}\n" }
	included := write(t, dir+"/conf.d/zoo.conf", realm(""))
	write(t, dir+"/conf.d/zoo.conf.rpmsave", "[broken")
	for name, text := range map[string]string{
		"includedir at the top":     "includedir " + dir + "/conf.d/\n" + defaults,
		"includedir in libdefaults": defaults + "includedir " + dir + "/conf.d\ndefault_realm = ZOO.TEST\n",
		"include":                   "include " + included + "\n" + defaults,
		"fallback":                  defaults + "dns_canonicalize_hostname = fallback\n" + realm(""),
		"DEFAULT":                   defaults + "permitted_enctypes = DEFAULT -rc4 +camellia\n" + realm(""),
		"commas":                    defaults + "default_tkt_enctypes = aes128-cts,aes256-cts\ndefault_tgs_enctypes = des3-cbc-sha1, aes256-cts-hmac-sha1-96\n" + realm(""),
		"block in a realm":          defaults + realm("auth_to_local_names = {\nkdc = guest\n}\nauth_to_local = RULE:[1:$1@$0](.*@ZOO)s/@.*//"),
		"v4_realm":                  defaults + realm("v4_realm = ZOO\nv4_instance_convert = {\na = b\n}"),
		"brace on the next line":    defaults + "[realms]\nZOO.TEST =\n{\nkdc = \"" + r.Addr + "\"\n}*\n",
		"comments, BOM and CRLF":    "\ufeff" + strings.ReplaceAll(defaults+"; a\n # b\n[realms]\nZOO.TEST = {\nkdc = "+r.Addr+" # first\n}", "\n", "\r\n"),
		"UDP":                       defaults + "[realms]\nZOO.TEST = {\nkdc = udp/" + r.Addr + "\n}\n",
		"first KDC is no KDC":       defaults + realm("kdc = tcp/"+fakeKDC(t, nil)),
	} {
		s.Config = write(t, dir+"/krb5.conf", text)
		expect(t, name, s, aliceIsIn)
	}
	s.Config = dir + "/none:" + write(t, dir+"/krb5.conf", defaults) + ":" + included
	expect(t, "list", s, aliceIsIn)

	for want, text := range map[string]string{
		"has no settings":                      "",
		"ends inside a block":                  defaults + "[realms]\nZOO.TEST = {\nkdc = 127.0",
		"line 3: ] is missing":                 defaults + "[real",
		"line 3: expected NAME = VALUE":        defaults + "default_re",
		"possibly because of an include cycle": "include " + dir + "/krb5.conf",
		"no KDC of the realm ZOO.TE":           defaults,
		"only KDC proxies":                     defaults + "[realms]\nZOO.TEST = {\nkdc = https://127.0.0.1/\n}\n",
		"RC4 and DES are not":                  defaults + "default_tgs_enctypes = rc4-hmac\n" + realm(""),
	} {
		s.Config = write(t, dir+"/krb5.conf", text)
		expect(t, text, s, want)
	}
}

func TestKeytabs(t *testing.T) {
	r, s := startRealm(t)
	with := func(keytab, principal string) Settings {
		return Settings{Config: r.Config, Keytab: keytab, Principal: principal}
	}
	for _, enctype := range []string{"aes128-sha1", "aes128-sha2", "aes256-sha2"} {
		expect(t, enctype, with(r.Keytab(enctype, "-e", enctype+":normal"), ""), enctype+"@ZOO.TEST for")
	}
	r.Admin("modprinc", "-requires_preauth", "zookeeper/localhost")
	expect(t, "no preauthentication", with(r.Keytab("plain", "-requires_preauth"), ""), "plain@ZOO.TEST for")

	stale := write(t, t.TempDir()+"/stale", read(t, s.Keytab))
	r.Admin("ktadd", "-k", s.Keytab, "alice") // adds a newer key
	expect(t, "old and new key", s, aliceIsIn)
	expect(t, "old key", with(stale, ""), "the keytab is out of date")

	r.Keytab("app/host")
	r.Admin("ktadd", "-k", s.Keytab, "app/host")
	expect(t, "second principal", with(s.Keytab, "app/host"), "app/host@ZOO.TEST for")
	expect(t, "other principal", with(s.Keytab, "bob@ZOO.TEST"), "has no key for bob@ZOO.TEST, only for alice@ZOO.TEST")
	r.Admin("delprinc", "app/host")
	expect(t, "deleted principal", with(write(t, t.TempDir()+"/copy", read(t, s.Keytab)), "app/host"), "does not know app/host@ZOO.TEST")

	whole := read(t, stale)
	for n := range len(whole) {
		expect(t, fmt.Sprint(n, " bytes"), with(write(t, stale, whole[:n]), ""), "is empty, truncated or not a keytab")
	}
}

func TestCaches(t *testing.T) {
	r, _ := startRealm(t)
	dir := t.TempDir()
	with := func(cache string) Settings { return Settings{Config: r.Config, Cache: cache} }
	file := r.Cache("alice")
	whole := read(t, file)
	write(t, dir+"/all/tktA", whole)
	write(t, dir+"/all/tktB", read(t, r.Cache("bob")))
	write(t, dir+"/all/primary", "tktA\n")
	for _, name := range []string{file, "FILE:" + file, "DIR:" + dir + "/all", "DIR::" + dir + "/all/tktA"} {
		expect(t, name, with(name), aliceIsIn)
	}
	expect(t, "collection", Settings{Config: r.Config, Cache: "DIR:" + dir + "/all", Principal: "bob"}, "bob@ZOO.TEST for")
	expect(t, "other owner", Settings{Config: r.Config, Cache: file, Principal: "bob"}, "belongs to alice@ZOO.TEST; run "+kinitCommand(runtime.GOOS, file)+" bob")
	expect(t, "API", with("API:"), "type API are not supported here; export KRB5CCNAME=FILE:")
	expect(t, "missing", with(dir+"/none"), "there is no ticket cache")
	for n := range len(whole) {
		if got := outcome(t, New(with(write(t, dir+"/cut", whole[:n]))), local); !strings.HasSuffix(got, "run "+kinitCommand(runtime.GOOS, dir+"/cut")) && got != aliceIsIn {
			t.Errorf("%d bytes: %s", n, got)
		}
	}

	write(t, fmt.Sprint(dir, "/cc_", os.Getuid()), whole)
	byDefault := New(Settings{Config: write(t, dir+"/krb5.conf", read(t, r.Config)+"[libdefaults]\ndefault_ccache_name = FILE:"+dir+"/cc_%{uid}\n")})
	byDefault.settings.Cache = "" // the developer may have KRB5CCNAME
	if got := outcome(t, byDefault, local); got != aliceIsIn {
		t.Error("default_ccache_name:", got)
	}
}

// TestExpiredCacheIsNamedAndReadAgain also shows that a later kinit cannot change the identity.
func TestExpiredCacheIsNamedAndReadAgain(t *testing.T) {
	r, _ := startRealm(t)
	file := r.Cache("alice")
	found, err := readCache(file)
	if err != nil {
		t.Fatal(err)
	}
	tgt, _ := found.tgt()
	stamp := func(at time.Time) string { return string(binary.BigEndian.AppendUint32(nil, uint32(at.Unix()))) }
	write(t, file, strings.ReplaceAll(read(t, file), stamp(tgt.End), stamp(time.Now().Add(-time.Hour))))
	c := New(Settings{Config: r.Config, Cache: file})
	if got := outcome(t, c, local); !strings.Contains(got, "expired at") || !strings.HasSuffix(got, "run "+kinitCommand(runtime.GOOS, file)) {
		t.Error(got)
	}
	r.Cache("alice")
	if got := outcome(t, c, local); got != aliceIsIn {
		t.Error(got)
	}
	write(t, file, read(t, r.Cache("bob")))
	if got := outcome(t, c, Server{"second", "127.0.0.1"}); !strings.Contains(got, "belongs to bob@ZOO.TEST") {
		t.Error(got)
	}
}

func TestServicePrincipals(t *testing.T) {
	r, s := startRealm(t)
	r.Keytab("zk/localhost")
	other := kdctest.StartNamed(t, "OTHER.TEST")
	other.Keytab("zookeeper/localhost")
	for _, realm := range []*kdctest.Realm{r, other} {
		realm.Admin("addprinc", "-pw", "trust-test", "krbtgt/OTHER.TEST@ZOO.TEST")
	}
	both := r.Config + ":" + other.Config
	mapped := both + ":" + write(t, t.TempDir()+"/krb5.conf", "[domain_realm]\nlocalhost = OTHER.TEST\n")
	address := Server{"127.0.0.1", "127.0.0.1"}
	for name, k := range map[string]struct {
		Settings
		server Server
		want   string
	}{
		"name":          {Settings{Service: "zk"}, local, " for zk/localhost@ZOO.TEST"},
		"whole":         {Settings{Service: "zk/localhost@ZOO.TEST"}, address, " for zk/localhost@ZOO.TEST"},
		"_HOST":         {Settings{Service: "zk/_HOST"}, Server{"LocalHost.", "127.0.0.1"}, " for zk/localhost@ZOO.TEST"},
		"address":       {Settings{}, address, "does not know the service zookeeper/127.0.0.1@ZOO.TEST; specify"},
		"realm":         {Settings{Config: both, ServerRealm: "OTHER.TEST"}, local, " for zookeeper/localhost@OTHER.TEST"},
		"domain_realm":  {Settings{Config: mapped}, local, " for zookeeper/localhost@OTHER.TEST"},
		"without trust": {Settings{ServerRealm: "NONE.TEST"}, local, "the realms share no trust"},
	} {
		if k.Keytab = s.Keytab; k.Config == "" {
			k.Config = s.Config
		}
		if got := outcome(t, New(k.Settings), k.server); !strings.Contains(got, k.want) {
			t.Errorf("%s: %s; want %s", name, got, k.want)
		}
	}
	names, _ := net.LookupAddr("127.0.0.1") // from /etc/hosts
	if len(names) > 0 {
		canonical := "zookeeper/" + normalizeHost(names[0])
		r.Keytab(canonical)
		s.Canonicalize = new(true)
		if got := outcome(t, New(s), address); !strings.Contains(got, " for "+canonical+"@") {
			t.Error("canonical:", got)
		}
	}
}

// TestTicketsOfAllServersOutlastTheKDC: a session, or its guard, can move to a server that it has never used.
func TestTicketsOfAllServersOutlastTheKDC(t *testing.T) {
	r, s := startRealm(t)
	r.Keytab("zookeeper/127.0.0.2")
	second := Server{"127.0.0.2", "127.0.0.2"}
	c := New(s)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var wg sync.WaitGroup
	wg.Go(func() { c.Renew(ctx, []string{local.Host, second.Host}, func(err error) { t.Error(err) }) })
	for _, found := c.heldTicket(second); !found && ctx.Err() == nil; _, found = c.heldTicket(second) {
		time.Sleep(5 * time.Millisecond)
	}
	cancel()
	wg.Wait()
	r.Pause()
	guard := Restore(c.Save())
	if got := outcome(t, guard, second); got != "alice@ZOO.TEST for zookeeper/127.0.0.2@ZOO.TEST" {
		t.Error(got)
	}
	saved, _ := c.heldTicket(second)
	if restored, _ := guard.heldTicket(second); !reflect.DeepEqual(restored.Key, saved.Key) {
		t.Error("the session key is lost")
	}

	c.withTicket(local, func(t *ticket) { t.End = time.Now() })
	login, err := c.Prepare(t.Context(), local)
	if err != nil {
		t.Fatal("the expired ticket is not tried:", err)
	}
	err = login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused })
	if failed, ok := errors.AsType[*Error](err); !ok || !failed.NoKDC || !strings.Contains(err.Error(), "timed out") {
		t.Error(err)
	}
}

func TestServerMustProveItself(t *testing.T) {
	_, s := startRealm(t)
	for reply, want := range map[string]string{
		"":                       "the server refused the ticket", // allowSaslFailedClients
		`realm="zk",nonce="abc"`: "has not proved that it is zookeeper/localhost@ZOO.TEST",
	} {
		login, err := New(s).Prepare(t.Context(), local)
		if err != nil {
			t.Fatal(err)
		}
		if err := login.Run(func([]byte) ([]byte, error) { return []byte(reply), nil }); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", reply, err)
		}
	}
}

func TestClockSkewIsNamed(t *testing.T) {
	_, s := startRealm(t)
	skew, err := kindKRBError.encode(krbError{
		Version: protocolVersion, Kind: int(kindKRBError), Code: errorcode.KRB_AP_ERR_SKEW,
		Time: time.Now().UTC().Add(150 * time.Minute), Realm: "ZOO.TEST", Service: tgsPrincipal("ZOO.TEST", "").wireName(),
	})
	if err != nil {
		t.Fatal(err)
	}
	s.Config = write(t, t.TempDir()+"/krb5.conf", "[realms]\nZOO.TEST = {\nkdc = tcp/"+fakeKDC(t, skew)+"\n}\n")
	expect(t, "amount", s, "clock skew: this machine is 2h")
	expect(t, "remedy", s, "behind the KDC; synchronize the clocks")
}

// fakeKDC answers every request with a message, or for nil as a web server does.
func fakeKDC(t *testing.T, message []byte) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	reply := append(binary.BigEndian.AppendUint32(nil, uint32(len(message))), message...)
	if message == nil {
		reply = []byte("HTTP/1.1 400 Bad Request\r\n\r\n")
	}
	var wg sync.WaitGroup
	t.Cleanup(func() {
		l.Close()
		wg.Wait()
	})
	wg.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			conn.Write(reply)
			io.Copy(io.Discard, conn)
			conn.Close()
		}
	})
	return l.Addr().String()
}
