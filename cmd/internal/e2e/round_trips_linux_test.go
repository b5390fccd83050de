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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/localcluster/server"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
	"github.com/zooctl/zooctl/ops/wire/wiretest"
)

// tripLab runs command lines through flight proxies, on one server.
type tripLab struct {
	server string
	conn   *ops.Conn
}

// startWithLongSessions lifts the limit of 40 s where it can: with that, a holder reconnects if a reply takes 5 s.
func startWithLongSessions(t *testing.T) (servers string) {
	t.Helper()
	if clustertest.Engine() != "embedded" {
		return clustertest.Start(t, 3)
	}
	return clustertest.Embedded(t, 3, func(c *server.Config) { c.MaxTimeout = 10 * time.Minute })
}

func newTripLab(t *testing.T) tripLab {
	t.Helper()
	first := clustertest.First(startWithLongSessions(t))
	lab := tripLab{first, clustertest.Dial(t, first)}
	txn := []ops.Op{ops.CreateOp("/app", []byte("value"), ops.CreateOptions{})}
	for _, path := range []string{"/app/a", "/lock", "/counter"} {
		txn = append(txn, ops.CreateOp(path, nil, ops.CreateOptions{}))
	}
	if _, err := lab.conn.Multi(t.Context(), txn); err != nil {
		t.Fatal(err)
	}
	return lab
}

// tripResult is what a command line has printed and sent.
type tripResult struct {
	status         int
	stdout, stderr string
	flights        []flight
}

// start starts a line. The first of its flights with the close of the session meets l.
func (lab tripLab) start(t *testing.T, line string, l loss) (wait func() tripResult) {
	t.Helper()
	return lab.startWith(t, line, func(r *flightProxy) { r.loss = l })
}

// runLosingDeletion runs a line whose first deletion meets l.
func (lab tripLab) runLosingDeletion(t *testing.T, line string, l loss) tripResult {
	t.Helper()
	return lab.startWith(t, line, func(r *flightProxy) { r.lossAt, r.loss = writing(wire.OpDelete), l })()
}

// startWith starts a line through a proxy that setUp has changed. Its stdin has two items.
func (lab tripLab) startWith(t *testing.T, line string, setUp func(*flightProxy)) (wait func() tripResult) {
	t.Helper()
	r := newFlightProxy(t, lab.server)
	r.lossAt = writing(wire.OpCloseSession)
	setUp(r)
	home := t.TempDir()
	items := "a\nb\n"
	if strings.HasSuffix(line, "-0") {
		items = "a\x00b\x00"
	}
	input := filepath.Join(home, "stdin") // from a pipe, the items would come in any number of batches
	if err := os.WriteFile(input, []byte(items), 0o600); err != nil {
		t.Fatal(err)
	}
	stdin, err := os.Open(input)
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	stdout, err := os.CreateTemp(home, "stdout") // 'queue pop' would poll a pipe
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), clustertest.Patience)
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, os.Args[0], strings.Fields(line)...)
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=1", "ZOOCTL_SERVERS="+r.listener.Addr().String(), "HOME="+home,
		"XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "GORACE=atexit_sleep_ms=0",
		"ZOOCTL_SESSION_TIMEOUT=10m", "ZOOCTL_CONNECT_TIMEOUT=3m") // on a busy machine, the proxy takes seconds to see that a flight is complete
	cmd.Stdin, cmd.Stdout, cmd.Stderr = stdin, stdout, &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	r.serve(cmd.Process.Pid)
	return func() tripResult {
		defer cancel()
		defer stdout.Close()
		_ = cmd.Wait() // the result has the status
		printed, err := os.ReadFile(stdout.Name())
		if err != nil {
			t.Error(err)
		}
		return tripResult{cmd.ProcessState.ExitCode(), string(printed), stderr.String(), r.stop()}
	}
}

func (lab tripLab) mustRun(t *testing.T, line string) tripResult {
	t.Helper()
	res := lab.start(t, line, noLoss)()
	if res.status != 0 {
		t.Fatalf("%s: exit status %d: %s", line, res.status, res.stderr)
	}
	return res
}

func checkRoundTrips(t *testing.T, line string, res tripResult, most int) {
	t.Helper()
	report := t.Logf
	if len(res.flights) > most || len(res.flights) < 2 {
		report = t.Errorf
	}
	report("%s: %d round trips, want at most %d: %v", line, len(res.flights), most, res.flights)
}

// The counts include the opening and the closing of the session, but not the handshake of TCP.
func TestCommandsTakeFewRoundTrips(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	for _, c := range []struct {
		line string
		most int // 0: the line only prepares the next one
	}{
		{"get /app", 2},
		{"ls /app", 2},
		{"exists /app", 2},
		{"stat /app", 2},
		{"lock run /lock -- true", 4},
		{"lock run /lock --try -- true", 5},
		{"lock run /new -- true", 5},
		{"lock run /several/new/parents -- true", 5},
		{"lock run /lock --once-per 1d -- true", 8},
		{"lock run /daily --once-per 1d -- true", 8},
		{"semaphore run /permits --permits 2 -- true", 6}, // one of them, the watch for other libraries, beside the job
		{"create -p /kept/leases", 0},                     // no container, which the servers would delete within a second
		{"semaphore run /kept --permits 2 -- true", 0},
		{"semaphore run /kept --permits 2 -- true", 6},
		{"semaphore take /permits --permits 2 --id other", 0},
		{"create /permits/locks", 0}, // as waiters leave it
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
		{"queue push /queue --lines", 5}, // the mark of the lines needs their sequence numbers
		{"queue pop /queue", 0},
		{"queue pop /queue", 5},
		{"pool init /pool", 0},
		{"pool submit /pool task", 4},
		{"barrier enter /alone -n 1", 0},
		{"barrier enter /alone -n 1", 5},
	} {
		if res := lab.mustRun(t, c.line); c.most > 0 {
			checkRoundTrips(t, c.line, res, c.most)
			if i := slices.IndexFunc(res.flights, writing(wire.OpCloseSession)); i < 0 || len(res.flights[i].writes) > 1 {
				t.Errorf("%s does not close its session after the reply to its last write: %v", c.line, res.flights)
			}
		}
	}
}

// The close may be applied without its reply, or that of the read before it. Then a new session reads again.
func TestLastReadIsRepeatedAfterALoss(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	for name, l := range map[string]loss{"requests": lostRequests, "close": lostClose, "replies": lostReplies} {
		for line, stdout := range map[string]string{"get /app": "value", "ls /app": "a\n"} {
			res := lab.start(t, line, l)()
			if res.status != 0 || res.stdout != stdout {
				t.Errorf("lost %s: %s: exit status %d, stdout %q, want %q: %s", name, line, res.status, res.stdout, stdout, res.stderr)
			}
			if !slices.ContainsFunc(res.flights[1:], func(f flight) bool { return f.connects }) {
				t.Errorf("lost %s: %s has not met the loss: %v", name, line, res.flights)
			}
		}
	}
}

func TestWriteThatNeedsNoSessionOutlastsIt(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	lab.mustRun(t, "queue push /queue first --id first")
	lab.mustRun(t, "pool init /pool")
	for line, stdout := range map[string]string{
		"counter next /counter":                  "1\n",
		"pool submit /pool task --id once":       "once\n",
		"queue push /queue plain":                "",
		"queue push /queue named --id a -o json": `{"path":"/queue","pushed":1}` + "\n",
	} {
		res := lab.startWith(t, line, func(r *flightProxy) {
			r.lossAt, r.loss = func(f flight) bool { return len(f.writes) > 0 }, endedSilently
		})()
		if res.status != 0 || res.stdout != stdout || !slices.ContainsFunc(res.flights[1:], func(f flight) bool { return f.connects }) {
			t.Errorf("%s: exit status %d, stdout %q, want %q, after %v: %s", line, res.status, res.stdout, stdout, res.flights, res.stderr)
		}
	}
	items, tasks := clustertest.Children(t, lab.conn, "/queue/entries"), clustertest.Children(t, lab.conn, "/pool/tasks")
	if len(items) != 3 || len(tasks) != 1 {
		t.Errorf("the items are %v, and the tasks %v", items, tasks)
	}
}

func TestPopFindsOutThatItHasDeletedItsItem(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	for name, l := range map[string]loss{"requests": lostRequests, "replies": lostReplies} {
		lab.mustRun(t, "queue push /"+name+" item")
		res := lab.runLosingDeletion(t, "queue pop /"+name, l)
		if left := clustertest.Children(t, lab.conn, "/"+name+"/entries"); res.status != 0 || res.stdout != "item" || res.stderr != "" || len(left) > 0 {
			t.Errorf("lost %s: exit status %d, stdout %q, stderr %q, and %v is left", name, res.status, res.stdout, res.stderr, left)
		}
	}
}

func TestOnlyOneOfTwoPopsSucceedsForAnItem(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	lab.mustRun(t, "queue push /queue item")
	var second tripResult
	first := lab.startWith(t, "queue pop /queue", func(r *flightProxy) {
		r.lossAt, r.loss = writing(wire.OpDelete), endedSilently
		r.afterLoss = func() { second = lab.start(t, "queue pop /queue", noLoss)() }
	})()
	if first.status != 74 || second.status != 0 || second.stdout != "item" {
		t.Errorf("the first pop has the exit status %d: %s; the second %d, and prints %q", first.status, first.stderr, second.status, second.stdout)
	}
}

func TestLastWriteNoticesTheEndOfItsSession(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	for name, c := range map[string]struct {
		loss loss
		pop  int
	}{
		"expired": {endedExpired, 79},
		"moved":   {endedMoved, 79},
		"silent":  {endedSilently, 74},
	} {
		for _, line := range []string{"lock run /lock -- true", "semaphore run /permits --permits 1 -- true"} {
			if res := lab.runLosingDeletion(t, line, c.loss); res.status != 79 {
				t.Errorf("%s: %s: exit status %d, want 79: %s", name, line, res.status, res.stderr)
			}
		}
		lab.mustRun(t, "queue push /"+name+" item")
		if res := lab.runLosingDeletion(t, "queue pop /"+name, c.loss); res.status != c.pop {
			t.Errorf("%s: pop: exit status %d, want %d: %s", name, res.status, c.pop, res.stderr)
		}
		want := 1
		if lab.startWith(t, "queue push /"+name+" more", func(r *flightProxy) { r.lossAt, r.loss = writing(wire.OpCreate), c.loss })().status == 0 {
			want++
		}
		if left := clustertest.Children(t, lab.conn, "/"+name+"/entries"); len(left) != want {
			t.Errorf("%s: the queue has %v, want %d items", name, left, want)
		}
	}
}

func TestLastWriteNoticesThatItsZnodeIsGone(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	lab.mustRun(t, "queue push /queue item")
	for _, c := range []struct {
		line, folder string
		status       int
	}{
		{"lock run /lock -- true", "/lock", 79},
		{"semaphore run /permits --permits 1 -- true", "/permits/leases", 79},
		{"queue pop /queue", "/queue/taken", 79},
		{"queue push /queue more", "/queue/pushing", 0},
	} {
		res := lab.startWith(t, c.line, func(r *flightProxy) {
			r.lossAt = func(f flight) bool { // a push also deletes its ticket once while it creates it
				return writing(wire.OpDelete)(f) && len(clustertest.Children(t, lab.conn, c.folder)) > 0
			}
			r.beforeLoss = func() {
				names, _, err := lab.conn.Children(t.Context(), c.folder)
				if err != nil || len(names) == 0 || lab.conn.Delete(t.Context(), ops.Join(c.folder, names[0]), ops.Any) != nil {
					t.Errorf("cannot delete the znode in %s: %v, %v", c.folder, names, err)
				}
			}
		})()
		if res.status != c.status {
			t.Errorf("%s: exit status %d, want %d: %s", c.line, res.status, c.status, res.stderr)
		}
	}
	if items := clustertest.Children(t, lab.conn, "/queue/entries"); len(items) != 2 {
		t.Errorf("the queue has %v, want two items", items)
	}
}

func TestPushLeavesNoTicketWhoseReplyWasLost(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	lab := newTripLab(t)
	lab.mustRun(t, "queue push /queue first")
	res := lab.startWith(t, "queue push /queue second", func(r *flightProxy) { r.lossAt, r.loss = writing(wire.OpCreate), lostReplies })()
	items, tickets := clustertest.Children(t, lab.conn, "/queue/entries"), clustertest.Children(t, lab.conn, "/queue/pushing")
	if res.status != 0 || len(items) != 2 || len(tickets) > 0 {
		t.Errorf("exit status %d, items %v, tickets %v: %s", res.status, items, tickets, res.stderr)
	}
}

// The search for a similar path gives up after a second. This test therefore uses a proxy that forwards requests
// immediately: on a busy machine, a flightProxy can hold them for longer than that.
func TestHintAfterTheLastRequestGetsANewSession(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	proxy := wiretest.NewProxy(t, newTripLab(t).server)
	cmd := exec.CommandContext(t.Context(), os.Args[0], "--servers", proxy.Addr, "get", "/countre")
	cmd.Env = append(os.Environ(), "ZOOCTL_TEST_MAIN=1", "HOME="+t.TempDir(), "XDG_STATE_HOME=", "XDG_CONFIG_HOME=", "GORACE=atexit_sleep_ms=0")
	if output, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 66 || !strings.Contains(string(output), "/counter") {
		t.Fatalf("%v: %s", err, output)
	}
	clustertest.Until(t, "both sessions are closed", func() bool { return proxy.Peek()[wire.OpCloseSession] == 2 })
}

// With one claim for each round trip, more slots would not make a distant worker faster.
func TestWorkerClaimsForAllFreeSlotsAtOnce(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	lab := newTripLab(t)
	const slots = 8
	lab.fillQueue(t, slots)
	res := lab.mustRun(t, fmt.Sprintf("queue work /queue --until-empty -j %d -- true", slots))
	for _, f := range res.flights {
		if claims := strings.Count(string(f.bytes), "/queue/taken/entry-"); claims > 0 {
			if claims != slots {
				t.Errorf("the first round trip with claims has %d, want %d: %v", claims, slots, res.flights)
			}
			return
		}
	}
	t.Errorf("no claims in %v", res.flights)
}

// The watch that comes with the claim says that the entry is still the same one.
func TestWorkerDoesNotReadAQuickItemAgain(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	lab := newTripLab(t)
	const items = 8
	lab.fillQueue(t, items)
	res := lab.mustRun(t, "queue work /queue --until-empty -- true")
	again := 0
	for _, f := range res.flights {
		if slices.Contains(f.requests, wire.OpExists) && strings.Contains(string(f.bytes), "/queue/entries/entry-") {
			again++
		}
	}
	if again == items { // a busy machine may keep one for longer than the watch is trusted
		t.Errorf("all %d items were read again before their deletion: %v", items, res.flights)
	}
}

// A server builds each reply in its heap, and a claim reads a value of unknown size.
func TestWorkerReadsNoMoreValuesAtOnceThanTheBudgetHolds(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	lab := newTripLab(t)
	for flags, want := range map[string]int{"": 16, "--maxbuffer 4194304": 4} {
		lab.fillQueue(t, 20)
		res := lab.mustRun(t, "queue work /queue --until-empty -j 64 "+flags+" -- true")
		most := 0
		for _, f := range res.flights {
			most = max(most, strings.Count(string(f.bytes), "/try")/2)
		}
		if most != want {
			t.Errorf("%q: %d claims in one round trip, want %d", flags, most, want)
		}
	}
}

// fillQueue adds n items to /queue, which has all its folders afterwards.
func (lab tripLab) fillQueue(t *testing.T, n int) {
	t.Helper()
	lab.mustRun(t, "queue push /queue first")
	lab.mustRun(t, "queue pop /queue")
	var items []ops.Op
	for range n {
		items = append(items, ops.CreateOp("/queue/entries/entry-100-", nil, ops.CreateOptions{Sequential: true}))
	}
	if _, err := lab.conn.Multi(t.Context(), items); err != nil {
		t.Fatal(err)
	}
}
