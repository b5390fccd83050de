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
	"time"

	"github.com/zooctl/zooctl/internal/testutil/kdctest"
)

// atOnce logs in with several new clients, as a command does that opens a session at each server.
func atOnce(t *testing.T, s Settings, want string) {
	t.Helper()
	var wg sync.WaitGroup
	for range 5 {
		wg.Go(func() { expect(t, "login", s, want) })
	}
	wg.Wait()
}

func TestOldKeytabFailsAsOftenAsWithKinit(t *testing.T) {
	r, s := startRealm(t)
	r.Admin("cpw", "-randkey", "alice")
	failed := func() int { return strings.Count(r.Log(), "PREAUTH_FAILED") }
	if r.RunClient(t.TempDir()+"/cache", "kinit", "-k", "-t", s.Keytab, "alice") || failed() != 1 {
		t.Fatalf("kinit has %d failed logins", failed())
	}
	atOnce(t, s, "the keytab is out of date")
	if failed() != 2 {
		t.Errorf("%d failed logins; kinit has 1", failed()-1)
	}
	r.Admin("ktadd", "-norandkey", "-k", s.Keytab, "alice")
	atOnce(t, s, aliceIsIn)
	if logins := strings.Count(r.Log(), "NEEDED_PREAUTH"); logins != 3 {
		t.Errorf("%d logins with the new keytab; want 1", logins-2)
	}
}

func TestLoginIsRepeatedIfTheKDCRefusesItsTicket(t *testing.T) {
	r, s := startRealm(t)
	expect(t, "first", s, aliceIsIn)
	r.Admin("cpw", "-randkey", "krbtgt/ZOO.TEST")
	expect(t, "after the realm's key has changed", s, aliceIsIn)
}

func TestCachedTicketGoesFirstUntilTheServerRefusesIt(t *testing.T) {
	r, _ := startRealm(t)
	file := r.Cache("alice")
	if !r.RunClient(file, "kvno", "zookeeper/localhost") {
		t.Fatal("kvno fails")
	}
	requests := func() int { return strings.Count(r.Log(), "TGS_REQ") }
	c := New(Settings{Config: r.Config, Cache: file})
	for i, wantRetry := range []bool{true, false} {
		login, err := c.Prepare(t.Context(), local)
		if err != nil || requests() != 1+i {
			t.Fatalf("login %d: %v, after %d requests beside that of kvno", i, err, requests()-1)
		}
		err = login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused })
		if failed, ok := errors.AsType[*Error](err); !ok || failed.Retry != wantRetry {
			t.Fatalf("login %d: %#v", i, err)
		}
	}
}

func TestPrimaryKDCIsAskedAfterAReplica(t *testing.T) {
	r, s := startRealm(t)
	replica := kdctest.Start(t)
	replica.Keytab("alice") // another key
	for setting, want := range map[string]string{"primary_kdc": "alice@ZOO.TEST", "master_kdc": "alice@ZOO.TEST", "admin_server": "out of date"} {
		p := profile{"realms\nZOO.TEST\nkdc": {"tcp/" + replica.Addr}, "realms\nZOO.TEST\n" + setting: {r.Addr}}
		if got := loginOutcome(t, newKDCClient(p), s.Keytab); !strings.Contains(got, want) {
			t.Errorf("%s: %s", setting, got)
		}
	}
	before := strings.Count(replica.Log(), "PREAUTH_FAILED")
	loginOutcome(t, newKDCClient(profile{"realms\nZOO.TEST\nkdc": {replica.Addr}, "realms\nZOO.TEST\nprimary_kdc": {replica.Addr}}), s.Keytab)
	if failed := strings.Count(replica.Log(), "PREAUTH_FAILED") - before; failed != 1 {
		t.Errorf("%d failed logins at the primary KDC", failed)
	}
}

// loginOutcome returns the client, or the error.
func loginOutcome(t *testing.T, k kdcClient, keytab string) string {
	t.Helper()
	keys, err := loadKeys(keytab, principal{}, "")
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	tgt, err := k.login(ctx, keys)
	if err != nil {
		return err.Error()
	}
	return tgt.Client.String()
}

func TestKDCIsFoundByEitherSRVRecord(t *testing.T) {
	r, s := startRealm(t)
	addr := netip.MustParseAddrPort(r.Addr)
	for _, published := range []string{"tcp", "udp"} {
		k := kdcClient{profile{}, func(_ context.Context, service, network, name string) (string, []*net.SRV, error) {
			if service != "kerberos" || network != published || name != "ZOO.TEST." {
				return "", nil, &net.DNSError{IsNotFound: true}
			}
			return "", []*net.SRV{{Target: addr.Addr().String(), Port: addr.Port()}}, nil
		}}
		if got := loginOutcome(t, k, s.Keytab); got != "alice@ZOO.TEST" {
			t.Errorf("%s: %s", published, got)
		}
	}
}

func TestLostDatagramIsSentAgain(t *testing.T) {
	t.Parallel()
	kdc, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var wg sync.WaitGroup
	defer wg.Wait()
	defer kdc.Close()
	wg.Go(func() {
		kdc.ReadFrom(make([]byte, 10))
		if _, from, err := kdc.ReadFrom(make([]byte, 10)); err == nil {
			kdc.WriteTo([]byte("reply"), from)
		}
	})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if got, err := (route{"udp", kdc.LocalAddr().String()}).roundTrip(ctx, []byte("request")); string(got) != "reply" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestReferralsLeadThroughSeveralRealms(t *testing.T) {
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
		if got := outcome(t, New(s), Server{host, "127.0.0.1"}); !strings.Contains(got, want) {
			t.Errorf("%s: %s", host, got)
		}
	}
}

func TestShortNameIsTriedInItsDomain(t *testing.T) {
	r, s := startRealm(t)
	r.Keytab("zookeeper/zk1.zoo.test")
	s.Config = write(t, t.TempDir()+"/krb5.conf", "[libdefaults]\nqualify_shortname = zoo.test\n") + ":" + r.Config
	if got := outcome(t, New(s), Server{"zk1", "127.0.0.1"}); !strings.Contains(got, "for zookeeper/zk1.zoo.test@") {
		t.Error(got)
	}
	if got := searchDomain("domain old.test\n# search no.test\nsearch a.test b.test\nnameserver ::1\n"); got != "a.test" {
		t.Error(got)
	}
}

func TestHostInTheClientsPrincipalIsThisMachine(t *testing.T) {
	r, s := startRealm(t)
	host, _ := os.Hostname()
	own := "app/" + normalizeHost(host) + ".zoo.test"
	for _, name := range []string{"app/" + normalizeHost(host) + "x.zoo.test", own} {
		r.Keytab(name)
		r.Admin("ktadd", "-norandkey", "-k", s.Keytab, name)
	}
	s.Principal = "app/_HOST@ZOO.TEST"
	expect(t, "_HOST", s, own+"@ZOO.TEST for")
}

func TestClientKeytabServesWithoutACache(t *testing.T) {
	r := kdctest.Start(t)
	r.Keytab("zookeeper/localhost")
	none := t.TempDir() + "/none"
	t.Setenv("KRB5_CLIENT_KTNAME", "FILE:"+r.Keytab("alice"))
	expect(t, "variable", Settings{Config: r.Config, Cache: none}, aliceIsIn)
	expect(t, "cache", Settings{Config: r.Config, Cache: r.Cache("bob")}, "bob@ZOO.TEST for")
	if got := outcome(t, Restore(New(Settings{Config: r.Config, Cache: none}).Save()), local); got != aliceIsIn {
		t.Error("guard:", got)
	}
	t.Setenv("KRB5_CLIENT_KTNAME", "")
	config := write(t, t.TempDir()+"/krb5.conf", fmt.Sprintf("[libdefaults]\ndefault_client_keytab_name = %s\n", r.Keytab("bob")))
	expect(t, "setting", Settings{Config: config + ":" + r.Config, Cache: none}, "bob@ZOO.TEST for")
}

func TestAdviceOnMacOSFillsTheCacheThatIsRead(t *testing.T) {
	r, s := startRealm(t)
	file := t.TempDir() + "/cache"
	advice := strings.Fields(kinitCommand("darwin", file))
	if !r.RunClient("MEMORY:", advice[0], append(advice[1:], "-k", "-t", s.Keytab, "alice")...) {
		t.Fatal(advice, "fails")
	}
	expect(t, "after the advice", Settings{Config: r.Config, Cache: file}, aliceIsIn)
}

func TestBadKeytabFallsBackToTheLastGoodOne(t *testing.T) {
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
			if got := outcome(t, c, local); got != aliceIsIn {
				t.Error(got)
			}
		}
		if len(warnings) != min(len(step.warning), 1) || !strings.Contains(strings.Join(warnings, ""), step.warning) {
			t.Errorf("%q, want %q", warnings, step.warning)
		}
	}
	if failed := strings.Count(r.Log(), "PREAUTH_FAILED"); failed != 1 {
		t.Errorf("%d failed logins", failed)
	}
}

func TestRefusedCachedTicketIsFinalWithoutAKDC(t *testing.T) {
	r, _ := startRealm(t)
	file := r.Cache("alice")
	r.RunClient(file, "kvno", "zookeeper/localhost")
	r.Stop()
	c := New(Settings{Config: r.Config, Cache: file})
	for _, wantRetry := range []bool{true, false} {
		login, err := c.Prepare(t.Context(), local)
		if err != nil {
			t.Fatal(err)
		}
		err = login.Run(func([]byte) ([]byte, error) { return nil, ErrRefused })
		if failed, ok := errors.AsType[*Error](err); !ok || failed.NoKDC || failed.Retry != wantRetry {
			t.Errorf("%#v", err)
		}
	}
}
