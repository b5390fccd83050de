package datadir

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
)

// Summarize keeps counters for a limited number of sessions. The test exceeds that limit.
func TestTransactionLogSummaryFindsSessionWithMostWrites(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const brief, busy = maxSessionsCounted + 1000, 7
	s, err := Summarize(func(yield func(*Change, error) bool) {
		for i := range int64(brief) {
			if i%1000 == 0 {
				yield(&Change{Session: busy, Op: wire.OpSetData, Path: []byte("/state"), Data: []byte("up")}, nil)
			}
			yield(&Change{Session: 100 + i, Op: wire.OpCreate, Path: fmt.Appendf(nil, "/tables/t%d/log/log-%010d", i%9, i)}, nil)
		}
	}, "/")
	require.NoError(t, err)

	sets := Writes{Total: brief / 1000, Sets: brief / 1000, Bytes: 2 * brief / 1000}
	want := []PatternWrites{{"/tables/*/log/*", Writes{Total: brief, Creates: brief}}, {"/state", sets}}
	assert.Equal(t, want, s.Patterns, "Summarize /: Patterns")
	require.Len(t, s.Sessions, MaxSummarySessions, "Summarize /: Sessions")
	assert.Equal(t, SessionWrites{busy, sets}, s.Sessions[0], "Summarize /: busiest session")
}
