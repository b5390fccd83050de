package recipelayout_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/zk/recipelayout"
)

func TestLockQueueOrdersClientsAndFindsHolders(t *testing.T) {
	t.Parallel()
	expand := strings.NewReplacer("H", strings.Repeat("1", 32), "#", "000000000")

	for name, c := range map[string]struct {
		children, clients string
		holders           int
	}{
		"no lock znodes":     {"config", "", 0},
		"by sequence number": {"a-lock-#2 config b-lock-#1", "b-lock-#1 a-lock-#2", 1},
		"tie":                {"b__WRIT__#1 a__READ__#1", "a__READ__#1 b__WRIT__#1", 1},
		"several znodes":     {"H__lock__#2 _c_H-lock-#1 b-lock-#3", "_c_H-lock-#1 b-lock-#3", 1},
		"readers first":      {"a__READ__#1 b__rlock__#2 c__WRIT__#3 d__READ__#4", "a__READ__#1 b__rlock__#2 c__WRIT__#3 d__READ__#4", 2},
		"writer first":       {"a__WRIT__#1 b__READ__#2", "a__WRIT__#1 b__READ__#2", 1},
	} {
		queue, err := recipelayout.ParseLockQueue(strings.Fields(expand.Replace(c.children)))
		require.NoError(t, err, "%s: ParseLockQueue", name)

		clients := queue.Clients()
		assert.Equal(t, expand.Replace(c.clients), strings.Join(clients.Names(), " "), "%s: clients", name)
		assert.Equal(t, c.holders, clients.Holders(), "%s: holders", name)
	}
}
