package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/dnstest"
)

const host = "zk.test"

func zone(ip string) dnstest.Zone { return dnstest.Zone{Hosts: map[string][]string{host: {ip}}} }

func failing(kind uint16, z dnstest.Zone) dnstest.Zone {
	z.FailType = kind
	return z
}

// lookUpAgain marks the cached DNS answer as stale and waits for a new DNS lookup.
func lookUpAgain() Lookup {
	mu.Lock()
	e := entries[host]
	e.answeredAt = time.Time{}
	entries[host] = e
	mu.Unlock()

	l := Start(host)
	<-l.known.pending
	return l
}

func TestCachedAddressesSurviveDNSFailures(t *testing.T) {
	server := dnstest.Install(t, dnstest.Zone{})
	for _, step := range []struct {
		name              string
		zone              dnstest.Zone
		forNew, forResume string
	}{
		{"the first answer", zone("127.0.0.1"), "[127.0.0.1]", "[127.0.0.1]"},
		{"SERVFAIL", dnstest.Zone{Fail: true}, "[127.0.0.1]", "[127.0.0.1]"},
		{"NXDOMAIN", dnstest.Zone{}, "[]", "[127.0.0.1]"},
		{"SERVFAIL following NXDOMAIN", dnstest.Zone{Fail: true}, "[]", "[127.0.0.1]"},
		{"a new answer", zone("127.0.0.2"), "[127.0.0.2]", "[127.0.0.2]"},
		{"a new answer while AAAA fails", failing(dnstest.TypeAAAA, zone("127.0.0.3")), "[127.0.0.3]", "[127.0.0.3]"},
		{"SERVFAIL for A and NXDOMAIN for AAAA", failing(dnstest.TypeA, dnstest.Zone{}), "[127.0.0.3]", "[127.0.0.3]"},
		{"an IPv6 answer while A fails", failing(dnstest.TypeA, zone("::1")), "[::1 127.0.0.3]", "[::1 127.0.0.3]"},
		{"the removal of the A record", zone("::1"), "[::1]", "[::1]"},
	} {
		server.Set(step.zone)
		l := lookUpAgain()
		for allowRemoved, want := range map[bool]string{false: step.forNew, true: step.forResume} {
			if got, err := l.Poll(t.Context(), allowRemoved); fmt.Sprint(got) != want {
				t.Errorf("after %s: Poll(allowRemoved=%v) = %v, %v, want %s", step.name, allowRemoved, got, err, want)
			}
		}
	}
}

func TestDNSLookupContinuesAfterCallerIsCancelled(t *testing.T) {
	mu.Lock()
	clear(entries)
	mu.Unlock()
	dnstest.Install(t, zone("127.0.0.1"))

	// Block the DNS query until the first call to Resolve has returned.
	release, dial := make(chan struct{}), net.DefaultResolver.Dial
	net.DefaultResolver.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		<-release
		return dial(ctx, network, address)
	}

	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Resolve(cancelled, host); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Resolve before the answer: %v, want a timeout", err)
	}

	close(release)
	AwaitFirst(t.Context(), []string{host + ":2181"})
	if got, err := Resolve(cancelled, host); len(got) != 1 {
		t.Errorf("Resolve after AwaitFirst = %v, %v, want one address", got, err)
	}
}

func TestNewAddressIsUsedWhileTheOtherFamilyIsStillBeingChecked(t *testing.T) {
	mu.Lock()
	clear(entries)
	mu.Unlock()
	server := dnstest.Install(t, zone("::1"))
	lookUpAgain()

	server.Set(zone("127.0.0.2"))
	var queries atomic.Int32
	dial := net.DefaultResolver.Dial
	var got []netip.Addr
	net.DefaultResolver.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		if queries.Add(1) == 3 { // the strict lookup, which follows the queries for A and AAAA
			got, _ = Start(host).Poll(ctx, false)
		}
		return dial(ctx, network, address)
	}

	lookUpAgain()
	if want := "[127.0.0.2 ::1]"; fmt.Sprint(got) != want {
		t.Errorf("addresses during the strict lookup = %v, want %s", got, want)
	}
}
