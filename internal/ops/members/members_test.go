package members

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/health"
)

func TestReconfigIsRejectedUnlessAMajorityOfTheNewVotersIsUp(t *testing.T) {
	now := health.ParseMembers("server.1=a:1:2;3\nserver.2=b:1:2;3\nserver.3=c:1:2;3")
	sample := health.Sample{Servers: []health.Server{
		{Address: "a:3", ID: 1, Members: now}, {Address: "alias:3", ID: 1, Members: now}, {Address: "b:3", ID: 2, Members: now},
		{Address: "c:3", Err: ops.ErrNoServer},
		{Address: "z:3", ID: 3, Members: health.ParseMembers("server.3=z:1:2;3")}, // this server belongs to another ensemble
	}}

	for name, test := range map[string]struct {
		add    []string
		remove []int64
		want   error
	}{
		"the dead server leaves":  {remove: []int64{3}},
		"a live server leaves":    {remove: []int64{2}, want: ErrNoMajority},
		"a dead observer joins":   {add: []string{"server.4=d:1:2:observer;3"}},
		"a dead voter joins":      {add: []string{"server.4=d:1:2;3"}, want: ErrNoMajority},
		"a role in capitals":      {add: []string{"server.2=b:1:2:OBSERVER;3"}, want: ErrNoMajority},
		"a server is named twice": {add: []string{"server.1=a:1:2;3", "server.1=a:1:2;3", "server.4=d:1:2;3"}, want: ErrNoMajority},
	} {
		c := Change{leaving: test.remove}
		for _, line := range test.add {
			require.NoError(t, c.Add(line))
		}
		assert.ErrorIs(t, c.checkMajority(now, sample.Picture()), test.want, "checkMajority, %s", name)
	}
}
