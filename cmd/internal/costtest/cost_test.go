//go:build linux || darwin

package costtest

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/zk/session"
)

func TestMain(m *testing.M) {
	// Several commands set this limit. Setting it first makes a row run the same way alone and after other rows.
	runtime.GOMAXPROCS(1)

	// Each session allocates megabytes of buffers, and frequent collections would double the CPU time.
	debug.SetGCPercent(-1)
	debug.SetMemoryLimit(700 << 20)

	session.SimulatedJob = runSimulatedJob
	os.Setenv("TERM", "xterm") // a dumb terminal has no status lines
	os.Exit(m.Run())
}

// row is a client in a scenario, and what fleets of such clients may cost.
type row struct {
	name     string
	client   client
	scenario scenario
	budgets  []budget
}

// budget applies to each of its modes.
type budget struct {
	modes  []mode
	fleets []cost // in ascending order of clients
	grows  string // why a larger fleet is slower, or costs more for each client or operation
}

// cost is the load that a whole fleet puts on the server, and its reaction time.
type cost struct {
	clients    int
	idle       int // requests in an idle minute
	requests   int // requests that follow the event, without heartbeats
	roundTrips int // sequential round trips from the event to the last reaction
}

// assumedFeatures are the features that the budgets assume. Their substitutes take more requests.
var assumedFeatures = []sim.Feature{sim.Containers, sim.MultiRead, sim.PersistentWatches}

func TestCost(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	tty := openTerminal(t)

	for _, r := range table {
		for _, b := range r.budgets {
			for _, m := range b.modes {
				t.Run(r.name+"/"+string(m), func(t *testing.T) { runFleets(t, r, b, m, tty) })
			}
		}
	}
}

// runFleets measures each fleet of a budget in its own simulation.
func runFleets(t *testing.T, r row, b budget, m mode, tty *os.File) {
	operations := make([]int, len(b.fleets))
	t.Cleanup(func() { checkGrowth(t, b, operations) })

	for i, limit := range b.fleets {
		t.Run(fmt.Sprint(limit.clients), func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				f := newFleet(ctx, w, r.client, m, limit.clients, tty)
				r.scenario(f)
				if ctx.Err() != nil {
					return // the simulator reports the failure
				}

				operations[i] = f.operations
				checkCost(t, f.cost, limit)
			}, assumedFeatures...)
		})
	}
}

// openTerminal returns a terminal on which every write fails at once. A writable terminal would fill up whenever its
// reader is late. Status lines wait for a full terminal in simulated time, which would shift the polls and the counts.
func openTerminal(t *testing.T) *os.File {
	master, tty, err := ptyproc.Open()
	require.NoError(t, err, "opening a terminal")
	defer tty.Close()
	t.Cleanup(func() { master.Close() })

	readOnly, err := os.OpenFile(tty.Name(), os.O_RDONLY|syscall.O_NOCTTY, 0)
	require.NoError(t, err, "opening the terminal for reading")
	t.Cleanup(func() { readOnly.Close() })
	return readOnly
}

func checkCost(t *testing.T, got, limit cost) {
	t.Helper()
	t.Logf("idle %d of %d, requests %d of %d, round trips %d of %d",
		got.idle, limit.idle, got.requests, limit.requests, got.roundTrips, limit.roundTrips)

	if got.idle > limit.idle {
		t.Errorf("requests in an idle minute: got %d, want at most %d", got.idle, limit.idle)
	}
	if got.requests > limit.requests {
		t.Errorf("requests after the event: got %d, want at most %d", got.requests, limit.requests)
	}
	if got.roundTrips > limit.roundTrips {
		t.Errorf("round trips until the last reaction: got %d, want at most %d", got.roundTrips, limit.roundTrips)
	}
}

// maxGrowth is the factor by which a budget may differ between fleets without a reason.
const maxGrowth = 2

// checkGrowth checks that a budget has a reason if, and only if, it grows with the fleet. operations holds
// the number of operations that each fleet has performed.
func checkGrowth(t *testing.T, b budget, operations []int) {
	if slices.Contains(operations, 0) {
		return // a fleet has failed or was not selected
	}

	last := len(b.fleets) - 1
	small, large := b.fleets[0], b.fleets[last]

	var growing []string
	if large.idle*small.clients > maxGrowth*small.idle*large.clients {
		growing = append(growing, "idle requests per client")
	}
	if large.requests*operations[0] > maxGrowth*small.requests*operations[last] {
		growing = append(growing, "requests per operation")
	}
	if large.roundTrips > maxGrowth*small.roundTrips {
		growing = append(growing, "round trips")
	}

	switch {
	case len(growing) > 0 && b.grows == "":
		t.Errorf("the budgets for %s grow with the fleet, but the row gives no reason", strings.Join(growing, " and "))
	case len(growing) == 0 && b.grows != "":
		t.Errorf("no budget grows with the fleet, but the row gives the reason %q", b.grows)
	}
}

// uncountedCommands lists the commands with --wait that cannot have a row, and why.
var uncountedCommands = map[string]string{
	"health":    "it polls the servers' status, and has no fleet",
	"lock hold": "it waits in a background process, with the code of 'lock run'",
}

func TestEveryCommandIsListedInCostTable(t *testing.T) {
	t.Parallel()

	for all := slices.Clone(cmd.Tree().Commands()); len(all) > 0; all = append(all[1:], all[0].Commands()...) {
		name := cli.CommandName(all[0])
		if all[0].Flags().Lookup("wait") == nil || uncountedCommands[name] != "" {
			continue
		}

		var modes []mode
		for _, r := range table {
			if r.name == name || strings.HasPrefix(r.name, name+",") {
				for _, b := range r.budgets {
					modes = append(modes, b.modes...)
				}
			}
		}
		assert.Subset(t, modes, anyStreams, "%s has -w: it needs a row for each mode in cmd/internal/costtest/table_test.go", name)
	}
}
