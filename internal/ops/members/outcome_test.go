package members

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops/health"
)

// A reconfig counts as applied only if the ensemble's configuration has the requested client addresses.
func TestReconfigVerificationDetectsWrongClientAddress(t *testing.T) {
	for _, c := range []struct {
		asked, stored string
		want          bool
	}{
		{"2181", "0.0.0.0:2181", true},
		{"[::1]:2181", "[0:0:0:0:0:0:0:1]:2181", true},
		{"a:2181", "a:2181", true},
		{"2182", "0.0.0.0:2181", false},
		{"a:2181", "0.0.0.0:2181", false},
		{"2181;2281", "0.0.0.0:2181", false},
	} {
		var change Change
		require.NoError(t, change.Add("server.1=a:1:2;"+c.asked))
		assert.Equal(t, c.want, change.isApplied(health.ParseMembers("server.1=a:1:2:participant;"+c.stored)), "isApplied, asked for %s, found %s", c.asked, c.stored)
	}
}

// A reconfig counts as applied only if the ensemble's configuration has the requested quorum groups and weights.
func TestReconfigVerificationDetectsWrongGroupsOrWeights(t *testing.T) {
	const servers = "server.1=a:1:2;3\nserver.2=b:1:2;3\n"
	var change Change
	require.NoError(t, change.Replace(strings.Fields(servers+"group.1=2:1 weight.1=3")))
	for stored, want := range map[string]bool{
		"group.1=1:2\nweight.1=3\nweight.2=1": true,
		"group.1=1:2\nweight.1=1\nweight.2=1": false,
		"group.1=1\ngroup.2=2\nweight.1=3":    false,
		"":                                    false,
	} {
		assert.Equal(t, want, change.isApplied(health.ParseMembers(servers+stored)), "isApplied, found %q", stored)
	}
}
