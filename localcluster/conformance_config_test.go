package localcluster_test

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
)

// conformConfig checks that /zookeeper/config on every server lists the members and ends with "version=0".
// Reconfiguration is disabled, so even a malformed reconfig request must fail with ReconfigDisabled.
func conformConfig(t *testing.T, s *conformanceCluster) {
	member := `server\.%d=127\.0\.0\.1:\d+:\d+:participant(;127\.0\.0\.1:\d+)?\n`
	want := regexp.MustCompile("^" + fmt.Sprintf(member, 1) + fmt.Sprintf(member, 2) + fmt.Sprintf(member, 3) + "version=0$")

	for i := range s.servers {
		c := s.connect(t, i)
		data, stat := wiretest.Data(t, c.Must(wire.OpGetData, wiretest.Read("/zookeeper/config")))
		assert.Regexp(t, want, data, "/zookeeper/config on server %d", i+1)
		assert.Equal(t, int32(-1), stat.Version, "version")
		assert.Equal(t, int32(-1), stat.Aversion, "aversion")
		assert.Equal(t, int64(0), stat.Mzxid, "mzxid")
		assert.NotZero(t, stat.Mtime, "mtime of /zookeeper/config")

		for _, r := range []wire.ReconfigRequest{{Leaving: "3", Config: -1}, {Joining: "x", Config: 99}} {
			assert.Equal(t, wire.CodeReconfigDisabled, c.Call(wire.OpReconfig, &r).Err, "reconfig")
		}
		c.Must(wire.OpExists, wiretest.Read("/")) // the connection is still usable
	}
}
