package differ

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
)

// TestDifferenceBetweenEnsemblesIsReducedToAMinimalRequestSequence checks that random requests reveal an ensemble
// that skips ACL checks, and that the sequence is reduced to the necessary steps. Two identical ensembles must show
// no difference.
func TestDifferenceBetweenEnsemblesIsReducedToAMinimalRequestSequence(t *testing.T) {
	testkind.Slow(t)
	strict := startEmbedded(t, "strict", func(*server.Config) {})
	lax := startEmbedded(t, "lax", func(cfg *server.Config) { cfg.SkipACL = true })
	identical := startEmbedded(t, "identical", func(*server.Config) {})

	var found string
	var s sequence
	for number := uint64(0); found == ""; number++ {
		if number == 100 {
			t.Fatal("no difference in 100 sequences")
		}
		s = newSequence(1, number, false)
		assert.Empty(t, must.Get(ensemblePair{strict, identical}.reproducibleDifference(s))(t), "difference between identical ensembles in sequence %d", number)
		found = must.Get(ensemblePair{strict, lax}.reproducibleDifference(s))(t)
	}

	short, found := ensemblePair{strict, lax}.minimize(s)
	assert.NotEmpty(t, found, "difference after minimizing")
	assert.LessOrEqual(t, len(short.steps), 5, "steps after minimizing")

	for i := range short.steps {
		less := short
		less.steps = slices.Delete(slices.Clone(short.steps), i, i+1)
		assert.Empty(t, must.Get(ensemblePair{strict, lax}.reproducibleDifference(less))(t), "difference without step %d of the minimized sequence", i)
	}

	t.Logf("%s", report(short, found))
}

// Only the relative order of zxids matters when the replies of two ensembles are compared.
func TestReplyComparisonIgnoresRootPathAndExactZxidValues(t *testing.T) {
	text := func(name string, zxids ...int64) string {
		tp := newOutcomeLog(name, false)
		for _, z := range zxids {
			tp.beginStep()
			tp.recordReply(wire.OpCreate, reply{Xid: 1, Zxid: z, Body: wire.AppendString(nil, name+"/a")}, true, 0)
		}
		return strings.Join(tp.normalizedLines(), "\n")
	}
	one := text("/d-00000001", 5, 9, 5)
	assert.Equal(t, one, text("/d-000000ab", 1<<33, 2<<33, 1<<33), "log with different zxids in the same order")
	assert.NotEqual(t, one, text("/d-00000001", 5, 9, 9), "log with zxids in a different order")
}
