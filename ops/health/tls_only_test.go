package health

import (
	"fmt"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
)

// Servers 1 and 2 serve in plaintext. Discovery has to guess the port of server 3.
func TestDiscoveryDoesNotCallATLSOnlyMemberDown(t *testing.T) {
	const tlsOnly = ";;c:2281"
	synced := func(followers float64) Metrics { return Metrics{SyncedFollowers: followers} }

	for name, test := range map[string]struct {
		ports   string  // the client ports in the line of server 3
		err     error   // the result at the guessed port
		metrics Metrics // the leader's metrics
		level   Level
		says    string
	}{
		"in sync":                {tlsOnly, syscall.ECONNREFUSED, synced(2), Healthy, "only a TLS port"},
		"no metrics":             {tlsOnly, syscall.ECONNREFUSED, nil, Unknown, "only a TLS port"},
		"stopped":                {tlsOnly, syscall.ECONNREFUSED, synced(1), Degraded, "2 of 3 voting"},
		"serves at clientPort":   {tlsOnly, nil, nil, Healthy, "[]; []"},
		"replies without quorum": {tlsOnly, ops.ErrNoQuorum, nil, Degraded, "2 of 3 voting"},
		"line without any port":  {"", syscall.ECONNREFUSED, nil, Degraded, "2 of 3 voting"},
	} {
		members := ParseMembers("server.1=a:1:2;a:2181;a:2281\nserver.2=b:1:2;b:2181;b:2281\nserver.3=c:1:2" + test.ports)
		s := &Sample{discovered: true, Servers: []Server{
			{Address: "a:2181", ID: 1, Role: Leader, Members: members, Metrics: test.metrics},
			{Address: "b:2181", ID: 2, Role: Follower, Members: members},
		}}

		m := NewMonitor(Config{Discover: true})
		found := m.discover(s)
		m.Close()
		require.Len(t, found, 3, "discovered addresses, %s", name)
		require.Equal(t, "c:2181", found[2].address, "guessed address, %s", name)

		third := Server{Address: "c:2181", Err: test.err, origin: found[2].origin}
		if test.err == nil {
			third.ID = 3
			third.Role = Follower
			third.Members = members
		}
		s.Servers = append(s.Servers, third)

		v := Judge(s, nil)
		assert.Equal(t, test.level, v.Level, "Judge, %s: Level", name)
		assert.Contains(t, fmt.Sprintf("%v; %v", v.Troubles, s.Picture().Gaps()), test.says, "Judge, %s: reported problems", name)
	}
}
