package historytest

import (
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// fixedSeeds is the number of seeds that each change runs with each watch mechanism.
const fixedSeeds = 250

func TestMain(m *testing.M) {
	epoch := time.Date(1999, time.December, 31, 0, 0, 0, 0, time.UTC) // a day before simulated time starts
	session.SimulatedDial = dialSimulated
	session.SimulatedNow = func() time.Duration { return time.Since(epoch) }

	// Each session briefly allocates 1.5 MB, so collections would otherwise take a third of the CPU time.
	debug.SetGCPercent(600)

	os.Exit(m.Run())
}

// TestFollowersPassKnownHistories runs shrunken histories that have revealed a fault.
func TestFollowersPassKnownHistories(t *testing.T) {
	testkind.Embedded(t, "'make watch-histories' starts the other servers")
	testkind.Unix(t, "a mirror's file names may contain *")

	text := string(must.Get(os.ReadFile("testdata/histories.txt"))(t))
	onEach(t, embeddedBenches, func(t *testing.T, b *bench) {
		for line := range strings.Lines(text) {
			line = strings.TrimSpace(line)
			if line == "" || strings.HasPrefix(line, "#") {
				continue
			}

			h := must.Get(parseHistory(line))(t)
			if f := b.execute(t, h, false); f != nil {
				t.Error(b.describe(h, f))
			}
		}
	})
}

func TestFollowersPassRandomHistories(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	testkind.Embedded(t, "'make watch-histories' starts the other servers")
	testkind.Unix(t, "a mirror's file names may contain *")

	onEach(t, embeddedBenches, search)
}

func TestFollowersPassRandomHistoriesOnThirdPartyServers(t *testing.T) {
	testkind.Target(t, "watch-histories")

	onEach(t, thirdPartyBenches, search)
}

func TestPrintedHistoryCanBeParsed(t *testing.T) {
	for seed := range 100 {
		h := generate(seed)
		parsed, err := parseHistory(h.String())
		require.NoError(t, err, "parsing %q", h)
		assert.Equal(t, h, parsed, "history of seed %d", seed)
	}
}

func onEach(t *testing.T, specs []benchSpec, test func(*testing.T, *bench)) {
	for _, spec := range specs {
		t.Run(spec.name, func(t *testing.T) { test(t, newBench(t, spec)) })
	}
}

// search runs the histories of WATCH_HISTORIES seeds, beginning with WATCH_SEED. It shrinks those that fail, and gives
// up after WATCH_FAILURES of them. WATCH_FOLLOWER selects the followers whose names begin with it. If WATCH_HISTORY is
// set, search runs and traces only that history.
func search(t *testing.T, b *bench) {
	if text := os.Getenv("WATCH_HISTORY"); text != "" {
		h := must.Get(parseHistory(text))(t)
		if f := b.execute(t, h, true); f != nil {
			t.Error(b.describe(h, f))
		}
		return
	}

	first := testzk.EnvInt(t, "WATCH_SEED", 1)
	end := first + testzk.EnvInt(t, "WATCH_HISTORIES", fixedSeeds)
	failuresLeft := testzk.EnvInt(t, "WATCH_FAILURES", 1)

	ran := 0
	for seed := first; seed < end && failuresLeft > 0; seed++ {
		h := generate(seed)
		if !strings.HasPrefix(h.follower, os.Getenv("WATCH_FOLLOWER")) {
			continue
		}

		ran++
		f := b.execute(t, h, false)
		if f == nil {
			continue
		}

		h = shrink(h, func(simpler history) bool {
			again := b.execute(t, simpler, false)
			if again == nil || again.rule != f.rule {
				return false
			}
			f = again
			return true
		})
		t.Errorf("seed %d: %s", seed, b.describe(h, f))
		failuresLeft--
	}
	t.Logf("ran %d histories, beginning with seed %d", ran, first)
}

// describe explains a failure, and gives the command that repeats it.
func (b *bench) describe(h history, f *failure) string {
	command := "make watch-histories run='^" + b.name + "$'"
	if b.isEmbedded() {
		command = "make test pkg=./ops/watch/internal/historytest run='TestFollowersPassRandomHistories$/" + b.name + "'"
	}
	return fmt.Sprintf("broken rule: %s: %s\nrepeat it: WATCH_HISTORY='%v' %s", f.rule, f.details, h, command)
}
