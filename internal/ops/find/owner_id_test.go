package find

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/ops"
)

func TestOwnerAcceptsHexadecimalAndDecimalSessionIDs(t *testing.T) {
	const session = 0x100000000000001
	for _, text := range []string{"0x100000000000001", "100000000000001", "72057594037927937"} {
		var f Filter
		require.NoError(t, f.Owner(text), "Owner(%q)", text)
		assert.True(t, f.statConditions[0](&ops.Stat{EphemeralOwner: session}), "Owner(%q) matches its session", text)
		assert.False(t, f.statConditions[0](&ops.Stat{EphemeralOwner: session + 1}), "Owner(%q) matches another session", text)
	}
}
