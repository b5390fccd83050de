package differ

import (
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestDifferencesAreFoundAndCutDown compares an ensemble that skips ACL checks with a normal one. The
// difference is found and minimized, and equal ensembles show none.
func TestDifferencesAreFoundAndCutDown(t *testing.T) {
	testkind.Slow(t)
	strict := embedded(t, "strict", func(*server.Config) {})
	lax := embedded(t, "lax", func(cfg *server.Config) { cfg.SkipACL = true })
	like := embedded(t, "like", func(*server.Config) {})
	var found string
	var s sequence
	for number := uint64(0); found == ""; number++ {
		if number == 100 {
			t.Fatal("no difference in 100 sequences")
		}
		s = newSequence(1, number, false)
		if text, err := (ensemblePair{strict, like}).reproducibleDifference(s); text != "" || err != nil {
			t.Errorf("sequence %d, on two of a kind: %s, %v", number, text, err)
		}
		var err error
		if found, err = (ensemblePair{strict, lax}).reproducibleDifference(s); err != nil {
			t.Fatal(err)
		}
	}
	short, found := ensemblePair{strict, lax}.minimize(s)
	if found == "" || len(short.steps) > 5 {
		t.Errorf("of %d steps %d are left: %s", len(s.steps), len(short.steps), report(short, found))
	}
	for i := range short.steps {
		less := short
		less.steps = slices.Delete(slices.Clone(short.steps), i, i+1)
		if text, err := (ensemblePair{strict, lax}).reproducibleDifference(less); text != "" || err != nil {
			t.Errorf("step %d can be left out: %s, %v", i, text, err)
		}
	}
	t.Logf("%s", report(short, found))
}

// TestZxidsAreToldByTheirOrder replaces zxids by their order, and the znode by its name in every run.
func TestZxidsAreToldByTheirOrder(t *testing.T) {
	text := func(name string, zxids ...int64) string {
		tp := newOutcomeLog(name, false)
		for _, z := range zxids {
			tp.beginStep()
			tp.recordReply(wire.OpCreate, reply{ReplyHeader: wire.ReplyHeader{Xid: 1, Zxid: z}, Body: wire.AppendString(nil, name+"/a")}, true, 0)
		}
		return strings.Join(tp.normalizedLines(), "\n")
	}
	one := text("/d-00000001", 5, 9, 5)
	if one != text("/d-000000ab", 1<<33, 2<<33, 1<<33) || one == text("/d-00000001", 5, 9, 9) {
		t.Errorf("told as %s", one)
	}
}
