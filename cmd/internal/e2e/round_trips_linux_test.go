package e2e_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/server"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/wire/wiretest"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// roundTripFixture runs zooctl commands against one server. Each command connects through its own proxy, which records
// the network round trips.
type roundTripFixture struct {
	server string
	conn   *ops.Conn

	env           []string // additional environment variables of the commands
	discardStderr bool     // the commands' stderr is the null device
}

// startWithLongSessions starts an ensemble and, if the servers run in the test process, raises the maximum session
// timeout to ten minutes. With the default of 40 s, a slow reply can make the client reconnect, which adds round trips.
func startWithLongSessions(t *testing.T) (servers string) {
	t.Helper()
	if clustertest.Engine() != "embedded" {
		return clustertest.Start(t, 3)
	}
	return testzk.Embedded(t, 3, func(c *server.Config) { c.MaxTimeout = 10 * time.Minute })
}

func newRoundTripFixture(t *testing.T) roundTripFixture {
	t.Helper()
	first := testzk.First(startWithLongSessions(t))
	fixture := roundTripFixture{server: first, conn: testzk.Dial(t, first)}
	txn := []ops.Op{ops.CreateOp("/app", []byte("value"), ops.CreateOptions{})}
	for _, path := range []string{"/app/a", "/lock", "/counter"} {
		txn = append(txn, ops.CreateOp(path, nil, ops.CreateOptions{}))
	}
	must.Get(fixture.conn.Multi(t.Context(), txn))(t)
	return fixture
}

// tripResult holds a command's exit code, output and round trips.
type tripResult struct {
	line           string
	status         int
	stdout, stderr string
	roundTrips     []roundTrip
}

func (r tripResult) checkExit(t *testing.T, want int) {
	t.Helper()
	assert.Equal(t, want, r.status, "exit code of %q after the round trips %v: %s", r.line, r.roundTrips, r.stderr)
}

func (r tripResult) checkReconnected(t *testing.T) {
	t.Helper()
	reconnected := slices.ContainsFunc(r.roundTrips[1:], func(f roundTrip) bool { return f.connects })
	assert.True(t, reconnected, "%q made the round trips %v, want a second connect among them", r.line, r.roundTrips)
}

// start runs a zooctl command line in the background, connected through a proxy. When zooctl first sends closeSession,
// the proxy simulates the connection failure l.
func (fixture roundTripFixture) start(t *testing.T, line string, l loss) (wait func() tripResult) {
	t.Helper()
	return fixture.startWith(t, line, func(r *roundTripProxy) { r.loss = l })
}

// runLosingDeletion runs a zooctl command line, connected through a proxy. When zooctl first tries to delete a znode,
// the proxy simulates the connection failure l.
func (fixture roundTripFixture) runLosingDeletion(t *testing.T, line string, l loss) tripResult {
	t.Helper()
	return fixture.startWith(t, line, func(r *roundTripProxy) { r.lossAt, r.loss = containsWrite(wire.OpDelete), l })()
}

// startWith creates a proxy, configures it with setUp, and starts a zooctl command that connects through it. The
// command's stdin contains "a" and "b", so that "queue push" has data to push.
func (fixture roundTripFixture) startWith(t *testing.T, line string, setUp func(*roundTripProxy)) (wait func() tripResult) {
	t.Helper()
	r := newRoundTripProxy(t, fixture.server)
	r.lossAt = containsWrite(wire.OpCloseSession)
	setUp(r)

	home := t.TempDir()
	items := "a\nb\n"
	if strings.HasSuffix(line, "-0") {
		items = "a\x00b\x00"
	}
	input := filepath.Join(home, "stdin") // use a file, because items from a pipe would arrive in a varying number of batches
	require.NoError(t, os.WriteFile(input, []byte(items), 0o600))
	stdin, err := os.Open(input)
	require.NoError(t, err)
	defer stdin.Close()

	stdout, err := os.CreateTemp(home, "stdout") // use a file, because 'queue pop' would wait for a pipe to be read
	require.NoError(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, os.Args[0], strings.Fields(line)...)
	// On a busy machine, the proxy can hold requests for seconds, so the session timeout must be long.
	cmd.Env = append(cmdtest.Env(home), "ZOOCTL_SERVERS="+r.listener.Addr().String(), "ZOOCTL_SESSION_TIMEOUT=10m")
	cmd.Env = append(cmd.Env, fixture.env...)
	cmd.Stdin, cmd.Stdout = stdin, stdout
	if !fixture.discardStderr {
		cmd.Stderr = &stderr
	}

	require.NoError(t, cmd.Start())
	r.serve(cmd.Process.Pid)

	return func() tripResult {
		defer cancel()
		defer stdout.Close()
		_ = cmd.Wait() // the caller checks the exit code
		printed, err := os.ReadFile(stdout.Name())
		assert.NoError(t, err)
		return tripResult{line, cmd.ProcessState.ExitCode(), string(printed), stderr.String(), r.stop()}
	}
}

func (fixture roundTripFixture) mustRun(t *testing.T, line string) tripResult {
	t.Helper()
	res := fixture.start(t, line, noLoss)()
	require.Zero(t, res.status, "exit code of %q: %s", line, res.stderr)
	return res
}

func checkRoundTrips(t *testing.T, line string, res tripResult, most int) {
	t.Helper()
	report := t.Logf
	if len(res.roundTrips) > most || len(res.roundTrips) < 2 {
		report = t.Errorf
	}
	report("%s: %d round trips, want 2 to %d: %v", line, len(res.roundTrips), most, res.roundTrips)
}

// The round trips counted for each command include opening and closing the session, but not the TCP handshake.
func TestCommandsMakeNoMoreNetworkRoundTripsThanExpected(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)

	for _, c := range []struct {
		line string
		most int // the maximum number of round trips, or 0 if the command only prepares the next case
	}{
		{"get /app", 2},
		{"ls /app", 2},
		{"exists /app", 2},
		{"stat /app", 2},
		{"get /app /app/a", 3},
		{"counter get /counter", 2},
		{"lock run /lock -- true", 4},
		{"lock run /lock --try -- true", 5},
		{"lock run /new -- true", 5},
		{"lock run /several/new/parents -- true", 6}, // one round trip reads the ACL that the persistent parents inherit
		{"elect run /lock -- true", 5},               // one round trip sets a watch while the job is already running
		{"elect run /other/new/parents -- true", 7},
		{"lock run /lock --once-per 1d -- true", 8},
		{"lock run /daily --once-per 1d -- true", 8},
		{"semaphore run /permits --permits 2 -- true", 6}, // one round trip sets a watch while the job is already running
		{"create -p /kept/leases", 0},                     // create a persistent parent, because the server would delete an empty container
		{"semaphore run /kept --permits 2 -- true", 0},
		{"semaphore run /kept --permits 2 -- true", 6},
		{"semaphore take /permits --permits 2 --id other", 0},
		{"create /permits/locks", 0}, // a semaphore has this znode once a client has had to wait for a permit
		{"semaphore run /permits --permits 2 -- sleep 0.1", 6},
		{"counter next /counter", 4},
		{"queue push /queue first", 0},
		{"queue push /queue second", 4},
		{"queue push /queue urgent --priority 1", 4},
		{"queue push /queue forced --force", 4},
		{"queue push /queue later --delay 1h", 0},
		{"queue push /queue later --delay 1h", 4},
		{"queue push /queue once --id a", 0},
		{"queue push /queue once --id b", 4},
		{"queue push /queue twice --id b", 4},
		{"queue push /queue secret --default-acl world:anyone:cdrwa", 4},
		{"queue push /queue -0", 4},
		{"queue push /queue --lines", 0},
		{"queue push /queue --lines", 5}, // --lines needs a fifth round trip for a write that uses the new items' sequence numbers
		{"queue pop /queue", 0},
		{"queue pop /queue", 5},
		{"pool init /pool", 0},
		{"pool submit /pool task", 4},
		{"barrier enter /alone -n 1", 0},
		{"barrier enter /alone -n 1", 5},
	} {
		if res := fixture.mustRun(t, c.line); c.most > 0 {
			checkRoundTrips(t, c.line, res, c.most)

			i := slices.IndexFunc(res.roundTrips, containsWrite(wire.OpCloseSession))
			if assert.NotEqual(t, -1, i, "%q should close its session: %v", c.line, res.roundTrips) {
				assert.Len(t, res.roundTrips[i].writes, 1, "%q should wait for the reply to its last write before it closes the session", c.line)
			}
		}
	}
}

// A command sends its final read and closeSession together. If the replies are lost, the session may already be
// closed, so the command must repeat the read in a new session.
func TestGetAndLsRetryTheirReadAfterConnectionLoss(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)

	for name, l := range map[string]loss{"requests": lostRequests, "close": lostClose, "replies": lostReplies} {
		for line, stdout := range map[string]string{"get /app": "value", "ls /app": "a\n", "counter get /counter": "0\n"} {
			t.Run(line+" with lost "+name, func(t *testing.T) {
				res := fixture.start(t, line, l)()
				res.checkExit(t, 0)
				assert.Equal(t, stdout, res.stdout, "output of %q", line)
				res.checkReconnected(t)
			})
		}
	}
}

// The test covers "counter next", "queue push" and "pool submit".
func TestRecipeWritesApplyExactlyOnceDespiteSessionLoss(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	fixture := newRoundTripFixture(t)
	fixture.mustRun(t, "queue push /queue first --id first")
	fixture.mustRun(t, "pool init /pool")

	for line, stdout := range map[string]string{
		"counter next /counter":                  "1\n",
		"pool submit /pool task --id once":       "once\n",
		"queue push /queue plain":                "",
		"queue push /queue named --id a -o json": `{"path":"/queue","pushed":1}` + "\n",
	} {
		res := fixture.startWith(t, line, func(r *roundTripProxy) {
			r.lossAt, r.loss = func(f roundTrip) bool { return len(f.writes) > 0 }, closedSilently
		})()

		res.checkExit(t, 0)
		assert.Equal(t, stdout, res.stdout, "output of %q", line)
		res.checkReconnected(t)
	}

	items, tasks := clustertest.Children(t, fixture.conn, "/queue/entries"), clustertest.Children(t, fixture.conn, "/pool/tasks")
	assert.Len(t, items, 3, "queue items")
	assert.Len(t, tasks, 1, "pool tasks")
}

func TestQueuePopSucceedsIfConnectionIsLostDuringDelete(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	for name, l := range map[string]loss{"requests": lostRequests, "replies": lostReplies} {
		fixture.mustRun(t, "queue push /"+name+" item")
		res := fixture.runLosingDeletion(t, "queue pop /"+name, l)
		res.checkExit(t, 0)
		assert.Equal(t, "item", res.stdout, "stdout of queue pop after lost %s", name)
		assert.Empty(t, res.stderr, "stderr of queue pop after lost %s", name)
		assert.Empty(t, clustertest.Children(t, fixture.conn, "/"+name+"/entries"), "items left after lost %s", name)
	}
}

// The first consumer loses its session after it has read the item, but before it has deleted the item.
func TestQueueItemIsRedeliveredIfConsumerLosesSession(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	fixture.mustRun(t, "queue push /queue item")

	var second tripResult
	first := fixture.startWith(t, "queue pop /queue", func(r *roundTripProxy) {
		r.lossAt, r.loss = containsWrite(wire.OpDelete), closedSilently
		r.afterLoss = func() { second = fixture.start(t, "queue pop /queue", noLoss)() }
	})()

	first.checkExit(t, 74)
	second.checkExit(t, 0)
	assert.Equal(t, "item", second.stdout, "output of the second queue pop")
}

// The session is closed just before "lock run", "semaphore run" or "queue pop" deletes its znode.
func TestLockAndQueueCommandsFailIfSessionIsClosedPrematurely(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)

	for name, c := range map[string]struct {
		loss loss
		pop  int
	}{
		"expired": {closedExpired, 79},
		"moved":   {closedMoved, 79},
		"silent":  {closedSilently, 74},
	} {
		for _, line := range []string{"lock run /lock -- true", "semaphore run /permits --permits 1 -- true"} {
			res := fixture.runLosingDeletion(t, line, c.loss)
			assert.Equal(t, 79, res.status, "exit code of %q (%s): %s", line, name, res.stderr)
		}

		fixture.mustRun(t, "queue push /"+name+" item")
		fixture.runLosingDeletion(t, "queue pop /"+name, c.loss).checkExit(t, c.pop)

		want := 1
		if fixture.startWith(t, "queue push /"+name+" more", func(r *roundTripProxy) { r.lossAt, r.loss = containsWrite(wire.OpCreate), c.loss })().status == 0 {
			want++
		}
		assert.Len(t, clustertest.Children(t, fixture.conn, "/"+name+"/entries"), want, "items in the queue /%s", name)
	}
}

// "lock run", "semaphore run" and "queue pop" must fail if their ephemeral znode is deleted. "queue push" must succeed,
// because it holds no lock.
func TestLockAndQueueCommandsFailIfTheirEphemeralZnodeIsDeleted(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	fixture.mustRun(t, "queue push /queue item")

	for _, c := range []struct {
		line, parent string
		status       int
	}{
		{"lock run /lock -- true", "/lock", 79},
		{"semaphore run /permits --permits 1 -- true", "/permits/leases", 79},
		{"queue pop /queue", "/queue/taken", 79},
		{"queue push /queue more", "/queue/pushing", 0},
	} {
		res := fixture.startWith(t, c.line, func(r *roundTripProxy) {
			r.lossAt = func(f roundTrip) bool { // match a delete request only after the command has created its znode
				return containsWrite(wire.OpDelete)(f) && len(clustertest.Children(t, fixture.conn, c.parent)) > 0
			}
			r.beforeLoss = func() {
				names, _, err := fixture.conn.Children(t.Context(), c.parent)
				if assert.NoError(t, err) && assert.NotEmpty(t, names, "children of %s", c.parent) {
					assert.NoError(t, fixture.conn.Delete(t.Context(), ops.Join(c.parent, names[0]), ops.Any))
				}
			}
		})()

		res.checkExit(t, c.status)
	}

	assert.Len(t, clustertest.Children(t, fixture.conn, "/queue/entries"), 2, "queue items")
}

// After a lost reply, "queue push" must neither duplicate the item nor leave a temporary znode behind.
func TestQueuePushAddsItemOnceDespiteLostReply(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	fixture.mustRun(t, "queue push /queue first")

	res := fixture.startWith(t, "queue push /queue second", func(r *roundTripProxy) { r.lossAt, r.loss = containsWrite(wire.OpCreate), lostReplies })()

	items, tickets := clustertest.Children(t, fixture.conn, "/queue/entries"), clustertest.Children(t, fixture.conn, "/queue/pushing")
	res.checkExit(t, 0)
	assert.Len(t, items, 2, "queue items")
	assert.Empty(t, tickets, "znodes left in /queue/pushing")
}

// "zooctl get" sends closeSession without waiting for the reply to its read, so it needs a second session to look for
// similar paths. Both sessions must be closed in the end.
func TestReadingMissingZnodeSuggestsSimilarPath(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	proxy := wiretest.NewProxy(t, newRoundTripFixture(t).server)
	assert.Contains(t, cmdtest.Run(t, 66, proxy.Addr, "get", "/countre"), "/counter", "get should suggest the similar path")
	testwait.Until(t, "both sessions are closed", func() bool { return proxy.Peek()[wire.OpCloseSession] == 2 })
}

// If a queue worker claimed only one item per round trip, more parallel jobs (-j) would not raise its throughput on a
// high-latency connection.
func TestQueueWorkerClaimsItemsForAllParallelJobsInOneRoundTrip(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	const slots = 8
	fixture.fillQueue(t, slots)

	res := fixture.mustRun(t, fmt.Sprintf("queue work /queue --until-empty -j %d -- true", slots))
	for _, f := range res.roundTrips {
		if claims := strings.Count(string(f.bytes), "/queue/taken/entry-"); claims > 0 {
			if claims != slots {
				t.Errorf("the first round trip with claims has %d, want %d: %v", claims, slots, res.roundTrips)
			}
			return
		}
	}

	t.Errorf("the worker made the round trips %v, want one that claims items", res.roundTrips)
}

// A queue worker watches the item that it is processing, so the worker can detect changes without a second read.
func TestQueueWorkerAvoidsReadingItemsTwice(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)
	const items = 8
	fixture.fillQueue(t, items)

	res := fixture.mustRun(t, "queue work /queue --until-empty -- true")

	rereads := 0
	for _, f := range res.roundTrips {
		if slices.Contains(f.requests, wire.OpExists) && strings.Contains(string(f.bytes), "/queue/entries/entry-") {
			rereads++
		}
	}
	// A worker rereads a queue item before deleting it only if processing took a long time. That can happen on a busy
	// machine, so allow some rereads.
	assert.NotEqual(t, items, rereads, "the worker should not reread every item before deleting it: %v", res.roundTrips)
}

// The value of a queue item can be as large as --maxbuffer. Reading too many values before their sizes are known could
// exhaust the server's heap.
func TestLargerMaxbufferFlagMakesQueueWorkerReadFewerValuesWithItsClaims(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	fixture := newRoundTripFixture(t)

	for flags, want := range map[string]int{"": 16, "--maxbuffer 4194304": 4} {
		fixture.fillQueue(t, 20)
		res := fixture.mustRun(t, "queue work /queue --until-empty -j 64 "+flags+" -- true")

		var most int
		var requests []wire.Op
		for _, f := range res.roundTrips {
			if claims := strings.Count(string(f.bytes), "/try") / 2; claims > most {
				most, requests = claims, f.requests
			}
		}

		reads := slices.DeleteFunc(slices.Clone(requests), func(op wire.Op) bool { return op != wire.OpGetData })
		assert.Equal(t, 16, most, "%q: claims in one round trip", flags)
		assert.Len(t, reads, want, "%q: values read in that round trip: %v", flags, res.roundTrips)
	}
}

// fillQueue adds n items to /queue. It first pushes and pops one item to create the queue's internal znodes.
func (fixture roundTripFixture) fillQueue(t *testing.T, n int) {
	t.Helper()
	fixture.mustRun(t, "queue push /queue first")
	fixture.mustRun(t, "queue pop /queue")
	var items []ops.Op
	for range n {
		items = append(items, ops.CreateOp("/queue/entries/entry-100-", nil, ops.CreateOptions{Sequential: true}))
	}
	must.Get(fixture.conn.Multi(t.Context(), items))(t)
}
