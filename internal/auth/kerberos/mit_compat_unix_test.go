//go:build unix

package kerberos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// assertConcurrentLogins logs in with several new clients at once, like a command that opens a session on every server.
func assertConcurrentLogins(t *testing.T, s Settings, want string) {
	t.Helper()
	var wg sync.WaitGroup
	for range 5 {
		wg.Go(func() { assertLogin(t, "login", s, want) })
	}
	wg.Wait()
}

func TestOutdatedKeytabCausesOnlyOneFailedLogin(t *testing.T) {
	r, s := startRealm(t)
	r.Admin("cpw", "-randkey", "alice")
	failed := func() int { return strings.Count(r.Log(), "PREAUTH_FAILED") }

	require.False(t, r.RunClient(t.TempDir()+"/cache", "kinit", "-k", "-t", s.Keytab, "alice"), "kinit must fail with an outdated keytab")
	require.Equal(t, 1, failed(), "failed logins caused by kinit")

	assertConcurrentLogins(t, s, "the keytab is out of date")
	assert.Equal(t, 2, failed(), "failed logins, including the one by kinit")

	r.Admin("ktadd", "-norandkey", "-k", s.Keytab, "alice")
	assertConcurrentLogins(t, s, aliceLogin)
	if logins := strings.Count(r.Log(), "NEEDED_PREAUTH"); logins != 3 {
		t.Errorf("%d logins with the new keytab; want 1", logins-2)
	}
}

func TestClientLogsInAgainIfKDCRejectsTicketGrantingTicket(t *testing.T) {
	r, s := startRealm(t)
	assertLogin(t, "first", s, aliceLogin)
	r.Admin("cpw", "-randkey", "krbtgt/ZOO.TEST")
	assertLogin(t, "after the realm's key has changed", s, aliceLogin)
}

func TestCachedTicketIsUsedUntilServerRejectsIt(t *testing.T) {
	testkind.Timed(t) // the KDC must reply within renewTimeout
	r, _ := startRealm(t)
	file := r.Cache("alice")
	require.True(t, r.RunClient(file, "kvno", "zookeeper/localhost"), "kvno must fetch a service ticket")
	requests := func() int { return strings.Count(r.Log(), "TGS_REQ") }

	c := New(Settings{Config: r.Config, Cache: file})
	for i, wantRetry := range []bool{true, false} {
		login, err := c.Prepare(t.Context(), localServer)
		require.NoError(t, err, "ticket requests after login %d, including the one by kvno", i)
		require.Equal(t, 1+i, requests(), "ticket requests after login %d, including the one by kvno", i)

		err = login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused })
		failed, ok := errors.AsType[*Error](err)
		require.True(t, ok, "login %d with a rejected ticket: got %v, want a *Error", i, err)
		require.Equal(t, wantRetry, failed.Retry, "login %d with a rejected ticket: Retry", i)
	}
}

func TestLoginRetriesOnPrimaryKDCIfReplicaRejectsKey(t *testing.T) {
	r, s := startRealm(t)
	replica := kdctest.Start(t)
	replica.Keytab("alice") // the replica has a different key for alice

	for setting, want := range map[string]string{"primary_kdc": "alice@ZOO.TEST", "master_kdc": "alice@ZOO.TEST", "admin_server": "out of date"} {
		p := profile{"realms\nZOO.TEST\nkdc": {"tcp/" + replica.Addr}, "realms\nZOO.TEST\n" + setting: {r.Addr}}
		assert.Contains(t, loginOutcome(t, newKDCClient(p), s.Keytab), want, "login with the setting %s", setting)
	}

	before := strings.Count(replica.Log(), "PREAUTH_FAILED")
	loginOutcome(t, newKDCClient(profile{"realms\nZOO.TEST\nkdc": {replica.Addr}, "realms\nZOO.TEST\nprimary_kdc": {replica.Addr}}), s.Keytab)
	failed := strings.Count(replica.Log(), "PREAUTH_FAILED") - before
	assert.Equal(t, 1, failed, "failed logins when the only KDC is also the primary")
}

// loginOutcome logs in with keytab and returns the client principal or the error message.
func loginOutcome(t *testing.T, k kdcClient, keytab string) string {
	t.Helper()
	keys := must.Get(loadKeys(keytab, principal{}, ""))(t)
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	tgt, err := k.login(ctx, keys)
	if err != nil {
		return err.Error()
	}
	return tgt.Client.String()
}

func TestKDCIsDiscoveredThroughTCPOrUDPRecordInDNS(t *testing.T) {
	r, s := startRealm(t)
	addr := netip.MustParseAddrPort(r.Addr)
	for _, published := range []string{"tcp", "udp"} {
		k := kdcClient{profile: profile{}, lookupSRV: func(_ context.Context, service, network, name string) (string, []*net.SRV, error) {
			if service != "kerberos" || network != published || name != "ZOO.TEST." {
				return "", nil, &net.DNSError{IsNotFound: true}
			}
			return "", []*net.SRV{{Target: addr.Addr().String(), Port: addr.Port()}}, nil
		}}
		assert.Equal(t, "alice@ZOO.TEST", loginOutcome(t, k, s.Keytab), "login with only a %s SRV record", published)
	}
}

func TestRequestToKDCIsResentIfUDPDatagramIsLost(t *testing.T) {
	t.Parallel()
	kdc := must.Get(net.ListenPacket("udp", "127.0.0.1:0"))(t)
	var wg sync.WaitGroup
	defer wg.Wait()
	defer kdc.Close()
	wg.Go(func() {
		kdc.ReadFrom(make([]byte, 10))
		if _, from, err := kdc.ReadFrom(make([]byte, 10)); err == nil {
			kdc.WriteTo([]byte("reply"), from)
		}
	})

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()
	got, err := (route{"udp", kdc.LocalAddr().String()}).roundTrip(ctx, []byte("request"))
	assert.Equal(t, "reply", string(got), "reply after a lost datagram (error: %v)", err)
}

func TestClientObtainsServiceTicketThroughCrossRealmReferrals(t *testing.T) {
	r, s := startRealm(t)
	middle, far := kdctest.StartNamed(t, "MIDDLE.TEST"), kdctest.StartNamed(t, "FAR.TEST")
	for trust, realms := range map[string][]*kdctest.Realm{"krbtgt/MIDDLE.TEST@ZOO.TEST": {r, middle}, "krbtgt/FAR.TEST@MIDDLE.TEST": {middle, far}} {
		for _, realm := range realms {
			realm.Admin("addprinc", "-pw", "trust-test", trust)
		}
	}

	middle.Keytab("zookeeper/zk.middle.test")
	far.Keytab("zookeeper/zk.far.test")
	r.Configure("[domain_realm]\n.test = MIDDLE.TEST")
	middle.Configure("[domain_realm]\n.far.test = FAR.TEST")
	far.Configure("[capaths]\nZOO.TEST = {\nFAR.TEST = MIDDLE.TEST\n}")
	s.Config = strings.Join([]string{r.Config, middle.Config, far.Config}, ":")

	for host, want := range map[string]string{"zk.middle.test": "alice@ZOO.TEST for zookeeper/zk.middle.test@MIDDLE.TEST", "zk.far.test": "alice@ZOO.TEST for zookeeper/zk.far.test@FAR.TEST"} {
		assert.Contains(t, prepareLogin(t, New(s), Server{host, "127.0.0.1"}), want, "login to %s", host)
	}
}

func TestShortHostNameIsQualifiedWithDomain(t *testing.T) {
	r, s := startRealm(t)
	r.Keytab("zookeeper/zk1.zoo.test")
	s.Config = write(t, t.TempDir()+"/krb5.conf", "[libdefaults]\nqualify_shortname = zoo.test\n") + ":" + r.Config
	assert.Contains(t, prepareLogin(t, New(s), Server{"zk1", "127.0.0.1"}), "for zookeeper/zk1.zoo.test@",
		"login with a short host name")
	got := searchDomain("domain old.test\n# search no.test\nsearch a.test b.test\nnameserver ::1\n")
	assert.Equal(t, "a.test", got, "searchDomain")
}

func TestHostPlaceholderInPrincipalExpandsToLocalHostName(t *testing.T) {
	r, s := startRealm(t)
	host, _ := os.Hostname()
	own := "app/" + normalizeHost(host) + ".zoo.test"
	for _, name := range []string{"app/" + normalizeHost(host) + "x.zoo.test", own} {
		r.Keytab(name)
		r.Admin("ktadd", "-norandkey", "-k", s.Keytab, name)
	}
	s.Principal = "app/_HOST@ZOO.TEST"
	assertLogin(t, "_HOST", s, own+"@ZOO.TEST for")
}

func TestLoginUsesDefaultClientKeytabIfTicketCacheIsMissing(t *testing.T) {
	r := kdctest.Start(t)
	r.Keytab("zookeeper/localhost")
	none := t.TempDir() + "/none"

	t.Setenv("KRB5_CLIENT_KTNAME", "FILE:"+r.Keytab("alice"))
	assertLogin(t, "variable", Settings{Config: r.Config, Cache: none}, aliceLogin)
	assertLogin(t, "cache", Settings{Config: r.Config, Cache: r.Cache("bob")}, "bob@ZOO.TEST for")

	got := prepareLogin(t, Restore(New(Settings{Config: r.Config, Cache: none}).Save()), localServer)
	assert.Equal(t, aliceLogin, got, "login after Save and Restore")

	t.Setenv("KRB5_CLIENT_KTNAME", "")
	config := write(t, t.TempDir()+"/krb5.conf", fmt.Sprintf("[libdefaults]\ndefault_client_keytab_name = %s\n", r.Keytab("bob")))
	assertLogin(t, "setting", Settings{Config: config + ":" + r.Config, Cache: none}, "bob@ZOO.TEST for")
}

func TestSuggestedMacOSKinitCommandCreatesUsableTicket(t *testing.T) {
	r, s := startRealm(t)
	file := t.TempDir() + "/cache"
	hint := strings.Fields(kinitCommand("darwin", file))
	require.True(t, r.RunClient("MEMORY:", hint[0], append(hint[1:], "-k", "-t", s.Keytab, "alice")...),
		"the suggested command %q must succeed", hint)
	assertLogin(t, "after following the hint", Settings{Config: r.Config, Cache: file}, aliceLogin)
}

func TestLoginUsesLastValidKeytabIfKeytabFileBecomesInvalid(t *testing.T) {
	r, s := startRealm(t)
	stale := read(t, s.Keytab)
	r.Admin("ktadd", "-k", s.Keytab+".new", "alice")
	good := read(t, s.Keytab+".new")

	var last LastKeytab
	for _, step := range []struct{ text, warning string }{
		{good, ""},
		{"\x05\x02\x00", s.Keytab + " is empty, truncated or not a keytab"},
		{read(t, r.Keytab("bob")), "has no key for alice@ZOO.TEST, only for bob@ZOO.TEST"},
		{stale, "the keytab is out of date"},
	} {
		write(t, s.Keytab, step.text)
		var warnings []string
		for range 2 {
			c := New(s)
			c.LastKeytab, c.Warn = &last, func(line string) { warnings = append(warnings, line) }
			assert.Equal(t, aliceLogin, prepareLogin(t, c, localServer), "login after replacing the keytab")
		}

		require.Len(t, warnings, min(len(step.warning), 1), "warnings after replacing the keytab")
		assert.Contains(t, strings.Join(warnings, ""), step.warning, "warnings after replacing the keytab")
	}

	assert.Equal(t, 1, strings.Count(r.Log(), "PREAUTH_FAILED"), "number of failed logins")
}

// The ZooKeeper server rejects the cached ticket, and the client cannot get a new ticket because the KDC is down.
func TestLoginWithRejectedTicketIsRetriedOnlyOnce(t *testing.T) {
	r, _ := startRealm(t)
	file := r.Cache("alice")
	r.RunClient(file, "kvno", "zookeeper/localhost")
	r.Stop()

	c := New(Settings{Config: r.Config, Cache: file})
	for _, wantRetry := range []bool{true, false} {
		login := must.Get(c.Prepare(t.Context(), localServer))(t)
		err := login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused })
		failed, ok := errors.AsType[*Error](err)
		require.True(t, ok, "login with a rejected ticket: got %v, want a *Error", err)
		assert.False(t, failed.NoKDC, "login with a rejected ticket: NoKDC")
		assert.Equal(t, wantRetry, failed.Retry, "login with a rejected ticket: Retry")
	}
}
