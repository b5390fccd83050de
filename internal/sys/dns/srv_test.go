package dns

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/dnstest"
)

const srvName = "_zk._tcp.example.test"

func records(servers ...string) dnstest.Zone {
	return dnstest.Zone{SRV: map[string][]string{srvName: servers}}
}

// lookUpSRVAgain marks the cached answer as stale and waits for a new lookup.
func lookUpSRVAgain(address string) {
	mu.Lock()
	e := entries[address]
	e.answeredAt = time.Time{}
	entries[address] = e
	mu.Unlock()

	<-refresh(address).pending
}

func TestServersFollowSRVRecordsAndSurviveDNSFailures(t *testing.T) {
	const address = SRVPrefix + srvName
	names := dnstest.Install(t, dnstest.Zone{})
	mu.Lock()
	delete(entries, address)
	mu.Unlock()

	for _, step := range []struct {
		name    string
		zone    dnstest.Zone
		want    []string
		wantErr string
	}{
		{name: "no name yet", wantErr: "DNS lookup " + srvName + ": no SRV records found"},
		{name: "no usable record", zone: records(".:2181", "a.test:0"), wantErr: "no SRV record has a host and a port"},
		{name: "first answer", zone: records("B.test:2", "a.test:1", "b.test:2", "1.2.3.4:5"), want: []string{"a.test:1", "b.test:2"}},
		{name: "failing name server", zone: dnstest.Zone{Fail: true}, want: []string{"a.test:1", "b.test:2"}},
		{name: "removed name", want: []string{"a.test:1", "b.test:2"}},
		{name: "changed records", zone: records("c.test:3"), want: []string{"c.test:3"}},
	} {
		names.Set(step.zone)
		lookUpSRVAgain(address)

		got, err := awaitServers(t.Context(), address, current(address))
		if step.wantErr != "" {
			require.ErrorContains(t, err, step.wantErr, step.name)
			assert.True(t, IsNotFound(err), "%s: IsNotFound(%v)", step.name, err)
			continue
		}
		require.NoError(t, err, step.name)
		assert.Equal(t, step.want, got, step.name)
	}
}
