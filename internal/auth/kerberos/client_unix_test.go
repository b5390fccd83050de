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
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/iana/errorcode"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

var localServer = Server{"localhost", "127.0.0.1"}

func write(t *testing.T, file, text string) string {
	t.Helper()
	require.NoError(t, errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)))
	return file
}

func read(t *testing.T, file string) string {
	t.Helper()
	data := must.Get(os.ReadFile(file))(t)
	return string(data)
}

// prepareLogin calls Prepare and returns "CLIENT for SERVICE" on success, or else the error message.
func prepareLogin(t *testing.T, c *Client, server Server) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	login, err := c.Prepare(ctx, server)
	if err == nil {
		return fmt.Sprint(login.Client, " for ", login.Service)
	}

	assert.ErrorAs(t, err, new(*Error), "Prepare error")
	assert.NotContains(t, err.Error(), "\n", "Prepare error")
	return err.Error()
}

func assertLogin(t *testing.T, name string, s Settings, want string) {
	t.Helper()
	assert.Contains(t, prepareLogin(t, New(s), localServer), want, "login result (%s)", name)
}

const aliceLogin = "alice@ZOO.TEST for zookeeper/localhost@ZOO.TEST"

func startRealm(t *testing.T) (*kdctest.Realm, Settings) {
	t.Helper()
	t.Parallel()
	r := kdctest.Start(t)
	r.Keytab("zookeeper/localhost")
	return r, Settings{Config: r.Config, Keytab: r.Keytab("alice")}
}

func TestLoginSucceedsOnlyWithValidKrb5Conf(t *testing.T) {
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
		"first KDC speaks HTTP":     defaults + realm("kdc = tcp/"+fakeKDC(t, nil)),
	} {
		s.Config = write(t, dir+"/krb5.conf", text)
		assertLogin(t, name, s, aliceLogin)
	}

	s.Config = dir + "/none:" + write(t, dir+"/krb5.conf", defaults) + ":" + included
	assertLogin(t, "list", s, aliceLogin)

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
		assertLogin(t, text, s, want)
	}
}

func TestLoginSucceedsOnlyIfKeytabHasCurrentKeyOfPrincipal(t *testing.T) {
	r, s := startRealm(t)
	with := func(keytab, principal string) Settings {
		return Settings{Config: r.Config, Keytab: keytab, Principal: principal}
	}
	for _, enctype := range []string{"aes128-sha1", "aes128-sha2", "aes256-sha2"} {
		assertLogin(t, enctype, with(r.Keytab(enctype, "-e", enctype+":normal"), ""), enctype+"@ZOO.TEST for")
	}
	r.Admin("modprinc", "-requires_preauth", "zookeeper/localhost")
	assertLogin(t, "no preauthentication", with(r.Keytab("plain", "-requires_preauth"), ""), "plain@ZOO.TEST for")

	stale := write(t, t.TempDir()+"/stale", read(t, s.Keytab))
	r.Admin("ktadd", "-k", s.Keytab, "alice") // ktadd generates a new key and appends it to the keytab
	assertLogin(t, "old and new key", s, aliceLogin)
	assertLogin(t, "old key", with(stale, ""), "the keytab is out of date")

	r.Keytab("app/host")
	r.Admin("ktadd", "-k", s.Keytab, "app/host")
	assertLogin(t, "second principal", with(s.Keytab, "app/host"), "app/host@ZOO.TEST for")
	assertLogin(t, "other principal", with(s.Keytab, "bob@ZOO.TEST"), "has no key for bob@ZOO.TEST, only for alice@ZOO.TEST")
	r.Admin("delprinc", "app/host")
	assertLogin(t, "deleted principal", with(write(t, t.TempDir()+"/copy", read(t, s.Keytab)), "app/host"), "does not know app/host@ZOO.TEST")

	whole := read(t, stale)
	for n := range len(whole) {
		assertLogin(t, fmt.Sprint(n, " bytes"), with(write(t, stale, whole[:n]), ""), "is empty, truncated or not a keytab")
	}
}

func TestLoginReadsTicketsFromFileAndDirectoryCaches(t *testing.T) {
	r, _ := startRealm(t)
	dir := t.TempDir()
	with := func(cache string) Settings { return Settings{Config: r.Config, Cache: cache} }
	file := r.Cache("alice")
	whole := read(t, file)
	write(t, dir+"/all/tktA", whole)
	write(t, dir+"/all/tktB", read(t, r.Cache("bob")))
	write(t, dir+"/all/primary", "tktA\n")

	for _, name := range []string{file, "FILE:" + file, "DIR:" + dir + "/all", "DIR::" + dir + "/all/tktA"} {
		assertLogin(t, name, with(name), aliceLogin)
	}

	assertLogin(t, "collection", Settings{Config: r.Config, Cache: "DIR:" + dir + "/all", Principal: "bob"}, "bob@ZOO.TEST for")
	assertLogin(t, "other owner", Settings{Config: r.Config, Cache: file, Principal: "bob"}, "belongs to alice@ZOO.TEST; run "+kinitCommand(runtime.GOOS, file)+" bob")
	assertLogin(t, "API", with("API:"), "type API are not supported here; export KRB5CCNAME=FILE:")
	assertLogin(t, "missing", with(dir+"/none"), "there is no ticket cache")

	for n := range len(whole) {
		if got := prepareLogin(t, New(with(write(t, dir+"/cut", whole[:n]))), localServer); !strings.HasSuffix(got, "run "+kinitCommand(runtime.GOOS, dir+"/cut")) && got != aliceLogin {
			t.Errorf("login with a cache truncated to %d bytes: got %q, want success or a hint to run kinit", n, got)
		}
	}

	write(t, fmt.Sprint(dir, "/cc_", os.Getuid()), whole)
	byDefault := New(Settings{Config: write(t, dir+"/krb5.conf", read(t, r.Config)+"[libdefaults]\ndefault_ccache_name = FILE:"+dir+"/cc_%{uid}\n")})
	byDefault.settings.Cache = "" // ignore the developer's KRB5CCNAME
	assert.Equal(t, aliceLogin, prepareLogin(t, byDefault, localServer), "login with default_ccache_name")
}

// The client must reread the ticket cache file after its ticket expires. If the file is later replaced with another
// user's tickets, the login must fail.
func TestLoginFailsWithExpiredTicketCacheAndSucceedsAfterRenewal(t *testing.T) {
	r, _ := startRealm(t)
	file := r.Cache("alice")
	found := must.Get(readCache(file))(t)
	tgt, _ := found.tgt()
	stamp := func(at time.Time) string { return string(binary.BigEndian.AppendUint32(nil, uint32(at.Unix()))) }
	write(t, file, strings.ReplaceAll(read(t, file), stamp(tgt.End), stamp(time.Now().Add(-time.Hour))))

	c := New(Settings{Config: r.Config, Cache: file})
	got := prepareLogin(t, c, localServer)
	assert.Contains(t, got, "expired at", "login with an expired cache")
	assert.True(t, strings.HasSuffix(got, "run "+kinitCommand(runtime.GOOS, file)),
		"login with an expired cache: got %q, want the suffix %q", got, "run "+kinitCommand(runtime.GOOS, file))

	r.Cache("alice")
	assert.Equal(t, aliceLogin, prepareLogin(t, c, localServer), "login after renewing the cache")

	write(t, file, read(t, r.Cache("bob")))
	assert.Contains(t, prepareLogin(t, c, Server{"second", "127.0.0.1"}), "belongs to bob@ZOO.TEST",
		"login after another user replaced the cache")
}

func TestServicePrincipalIsDerivedFromSettingsAndServerHost(t *testing.T) {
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
		"name":           {Settings{Service: "zk"}, localServer, " for zk/localhost@ZOO.TEST"},
		"full principal": {Settings{Service: "zk/localhost@ZOO.TEST"}, address, " for zk/localhost@ZOO.TEST"},
		"_HOST":          {Settings{Service: "zk/_HOST"}, Server{"LocalHost.", "127.0.0.1"}, " for zk/localhost@ZOO.TEST"},
		"address":        {Settings{}, address, "does not know the service zookeeper/127.0.0.1@ZOO.TEST; specify"},
		"realm":          {Settings{Config: both, ServerRealm: "OTHER.TEST"}, localServer, " for zookeeper/localhost@OTHER.TEST"},
		"domain_realm":   {Settings{Config: mapped}, localServer, " for zookeeper/localhost@OTHER.TEST"},
		"without trust":  {Settings{ServerRealm: "NONE.TEST"}, localServer, "the realms share no trust"},
	} {
		if k.Keytab = s.Keytab; k.Config == "" {
			k.Config = s.Config
		}
		assert.Contains(t, prepareLogin(t, New(k.Settings), k.server), k.want, "login result (%s)", name)
	}

	names, _ := net.LookupAddr("127.0.0.1") // /etc/hosts answers this reverse lookup
	if len(names) > 0 {
		canonical := "zookeeper/" + normalizeHost(names[0])
		r.Keytab(canonical)
		s.Canonicalize = new(true)
		assert.Contains(t, prepareLogin(t, New(s), address), " for "+canonical+"@", "login with a canonicalized host name")
	}
}

// TestPrefetchedServiceTicketsAllowLoginWhileKDCIsDown checks that Renew fetches a ticket for every server, so that a
// client can fail over to an unused server while the KDC is down.
func TestPrefetchedServiceTicketsAllowLoginWhileKDCIsDown(t *testing.T) {
	r, s := startRealm(t)
	r.Keytab("zookeeper/127.0.0.2")
	second := Server{"127.0.0.2", "127.0.0.2"}
	c := New(s)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	var wg sync.WaitGroup
	hosts := func() []string { return []string{localServer.Host, second.Host} }
	wg.Go(func() { c.Renew(ctx, hosts, func(err error) { t.Error(err) }) })
	defer cancel()
	testwait.Until(t, "the client has a ticket for the second server", func() bool {
		_, found := c.heldTicket(second)
		return found
	})
	cancel()
	wg.Wait()

	r.Pause()
	restoredClient := Restore(c.Save())
	assert.Equal(t, "alice@ZOO.TEST for zookeeper/127.0.0.2@ZOO.TEST", prepareLogin(t, restoredClient, second),
		"login while the KDC is paused")

	saved, _ := c.heldTicket(second)
	restored, _ := restoredClient.heldTicket(second)
	assert.Equal(t, saved.Key, restored.Key, "session key after Save and Restore")

	c.withTicket(localServer, func(t *ticket) { t.End = time.Now() })
	login, err := c.Prepare(t.Context(), localServer)
	require.NoError(t, err, "Prepare must fall back to the expired ticket")

	err = login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused })
	failed, ok := errors.AsType[*Error](err)
	require.True(t, ok, "login with a rejected ticket while the KDC is paused: got %v, want a *Error", err)
	assert.True(t, failed.NoKDC, "login with a rejected ticket while the KDC is paused: NoKDC")
	assert.ErrorContains(t, err, "timed out", "login with a rejected ticket while the KDC is paused")
}

func TestLoginRequiresMutualAuthentication(t *testing.T) {
	_, s := startRealm(t)
	for reply, want := range map[string]string{
		"":                       "the server refused the ticket", // a server with allowSaslFailedClients sends an empty reply
		`realm="zk",nonce="abc"`: "has not proved that it is zookeeper/localhost@ZOO.TEST",
	} {
		login := must.Get(New(s).Prepare(t.Context(), localServer))(t)
		err := login.Run(func([]byte) ([]byte, error) { return []byte(reply), nil })
		assert.ErrorContains(t, err, want, "login with the server reply %q", reply)
	}
}

func TestClockSkewIsReported(t *testing.T) {
	_, s := startRealm(t)
	skew := must.Get(kindKRBError.encode(krbError{
		Version: protocolVersion, Kind: int(kindKRBError), Code: errorcode.KRB_AP_ERR_SKEW,
		Time: time.Now().UTC().Add(150 * time.Minute), Realm: "ZOO.TEST", Service: tgsPrincipal("ZOO.TEST", "").wireName(),
	}))(t)
	s.Config = write(t, t.TempDir()+"/krb5.conf", "[realms]\nZOO.TEST = {\nkdc = tcp/"+fakeKDC(t, skew)+"\n}\n")
	assertLogin(t, "amount", s, "clock skew: this machine is 2h")
	assertLogin(t, "remedy", s, "behind the KDC; synchronize the clocks")
}

// fakeKDC starts a server that replies to every request with message, or with an HTTP error if message is nil.
func fakeKDC(t *testing.T, message []byte) string {
	t.Helper()
	l := testport.Listen(t)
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
