package simtest

import (
	"context"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"os"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// The number of random seeds that each scenario runs with, normally and under -short. The environment
// variable SIM_SEEDS overrides both.
const (
	defaultSeeds = 40
	shortSeeds   = 4
)

// maxFailures is the number of failed seeds after which a scenario stops.
const maxFailures = 3

// realTimeLimit aborts a run that is stuck in a loop that neither sleeps nor sends a request. Simulated time
// does not advance in such a loop.
const realTimeLimit = 5 * time.Minute

// installSimulation makes the client use the simulated network and clock.
var installSimulation = sync.OnceFunc(func() {
	epoch := time.Date(1999, time.December, 31, 0, 0, 0, 0, time.UTC) // a day before simulated time starts
	session.SimulatedDial = dial
	session.SimulatedNow = func() time.Duration { return time.Since(epoch) }
})

// Scenario starts the processes of a run and checks the recipe's guarantees. The run ends when the function
// has returned and all clients have finished.
type Scenario func(ctx context.Context, w *World)

// Run runs a scenario once per random seed. The environment variable SIM_SEED sets the first seed, and
// SIM_SEEDS sets the number of seeds. If only SIM_SEED is set, Run uses just that seed and logs all requests
// on failure.
//
// The seed also chooses the kind of server, among those that have the features that the scenario needs.
func Run(t *testing.T, scenario Scenario, needs ...Feature) {
	t.Helper()
	runSeeds(t, true, scenario, needs)
}

// RunWithOwnFaults is like [Run], but leaves all faults to the scenario. Use it for a guarantee that holds only
// under some faults.
func RunWithOwnFaults(t *testing.T, scenario Scenario, needs ...Feature) {
	t.Helper()
	runSeeds(t, false, scenario, needs)
}

func runSeeds(t *testing.T, faults bool, scenario Scenario, needs []Feature) {
	t.Helper()
	testkind.Embedded(t, "the simulator has a server of its own")
	kinds := serverKinds(t, needs)
	t.Parallel()
	installSimulation()

	count := uint64(defaultSeeds)
	switch {
	case os.Getenv("SIM_SEED") != "":
		count = 1
	case testing.Short():
		count = shortSeeds
	}
	first, count := numberFromEnv(t, "SIM_SEED", 1), numberFromEnv(t, "SIM_SEEDS", count)

	began := time.Now()
	failures := 0
	seed := first
	for ; seed < first+count && failures < maxFailures; seed++ {
		kind := kindForSeed(kinds, seed)
		if report := runSeed(t, seed, kind, count == 1, faults, scenario); report != "" {
			failures++
			t.Errorf("seed %d: %s\nrepeat it: SIM_SEED=%d SIM_SERVER=%s go test -count=20 -failfast -run '^%s$' ./recipes/internal/simtest",
				seed, report, seed, kind.name, t.Name())
		}
	}
	t.Logf("%d seeds from %d, %.0f a second", seed-first, first, float64(seed-first)/time.Since(began).Seconds())
}

// RunWithoutFaults runs a scenario once and injects no random faults, so that the scenario can count requests.
// It uses the first kind of server that has the features, and in the nightly run all of them.
func RunWithoutFaults(t *testing.T, scenario Scenario, needs ...Feature) {
	t.Helper()
	testkind.Embedded(t, "the simulator has a server of its own")
	kinds := serverKinds(t, needs)
	if !testkind.Nightly() || testing.Short() {
		kinds = kinds[:1]
	}
	t.Parallel()
	installSimulation()

	for _, kind := range kinds {
		if report := runSeed(t, 1, kind, false, false, scenario); report != "" {
			t.Errorf("with SIM_SERVER=%s: %s", kind.name, report)
		}
	}
}

func numberFromEnv(t *testing.T, name string, otherwise uint64) uint64 {
	t.Helper()
	text := os.Getenv(name)
	if text == "" {
		return otherwise
	}
	n, err := strconv.ParseUint(text, 10, 63)
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// runSeed runs the scenario with one seed. It returns the failure message and the event log, or "" if the run
// passed.
func runSeed(t *testing.T, seed uint64, kind *serverKind, verbose, faults bool, scenario Scenario) (report string) {
	t.Helper()
	dir, err := os.MkdirTemp("", "zooctl-sim") // t.TempDir would keep every seed's directory until the test ends
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()

	stuck := time.AfterFunc(realTimeLimit, func() { panic(fmt.Sprintf("%s, seed %d: simulated time stands still", t.Name(), seed)) })
	defer stuck.Stop()
	defer func() {
		if p := recover(); p != nil { // add the seed to panics such as synctest's report of blocked goroutines
			panic(fmt.Sprintf("%s, seed %d: %v", t.Name(), seed, p))
		}
	}()

	stream := fnv.New64()
	_, _ = stream.Write([]byte(t.Name())) // writing to a hash cannot fail

	synctest.Test(t, func(t *testing.T) {
		w := &World{Dice: Dice{rand.New(rand.NewPCG(seed, stream.Sum64()))}, serverKind: kind, verbose: verbose}
		w.ctx, w.stop = context.WithCancel(t.Context())
		w.faultChance = []float64{0, 0.05, 0.15, 0.3}[w.Rand.IntN(4)]
		if err := w.start(dir); err != nil {
			t.Fatal(err)
		}

		if faults {
			w.scheduleFaults()
		} else {
			w.faultChance = 0
		}

		scenario(w.ctx, w)
		w.Wait()
		if err := w.shutdown(); err != nil {
			t.Error(err)
		}
		if w.failure != "" {
			report = w.report()
		}
	})
	return report
}
