package soak

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/recipes/queue"
)

const (
	// strandedAfter is how long it may take to finish a few items before they count as stranded.
	strandedAfter = 90 * time.Second
	// maxOvertakers is how many later items may be processed before a waiting item counts as stranded.
	maxOvertakers = 200
)

// startWorkers starts two workers for the queue or pool /KIND. Their jobs append the item's number to the files
// KIND.started and KIND.finished. Their health checks fail twice in every five or seven runs, so sometimes one worker
// is paused and sometimes both are.
func startWorkers(h *host, kind, subcommand string) (workers []*service) {
	// Queue workers draw tickets only if their jobs take more than a second.
	job := fmt.Sprintf(`read -r n padding; echo $n >>%[1]s.started; sleep 1.2 && echo $n >>%[1]s.finished`, kind)

	for i, period := range []int{5, 7} {
		name := fmt.Sprintf("%s-worker-%d", kind, i+1)
		check := fmt.Sprintf(`read -r n <%[1]s.checks; echo $((n + 1)) >%[1]s.checks; test $((n %% %[2]d)) -lt $((%[2]d - 2))`, name, period)
		workers = append(workers, h.start(name, nil, kind, subcommand, "/"+kind, "-j", "3", "--health", check, "--every", "1s", "--", "sh", "-c", job))
	}
	return workers
}

// countItems returns how many lines of text begin with each number.
func countItems(text string) map[int]int {
	counts := make(map[int]int)
	for line := range strings.Lines(text) {
		var n int
		fmt.Sscan(line, &n) // a damaged item counts as item 0, which does not exist
		counts[n]++
	}
	return counts
}

// checkItems checks that each of the items 1 to total was either popped or processed by one uninterrupted job.
// Delivery is at-least-once, but no session expires in this test, so nothing justifies a second delivery.
func checkItems(h *host, kind string, total int, popped map[int]int) {
	started := countItems(h.read(kind + ".started"))
	finished := countItems(h.read(kind + ".finished"))

	var lost, repeated, stopped []int
	for n := 1; n <= total; n++ {
		switch {
		case started[n] != finished[n]:
			stopped = append(stopped, n)
		case finished[n]+popped[n] == 0:
			lost = append(lost, n)
		case finished[n]+popped[n] > 1:
			repeated = append(repeated, n)
		}
	}

	h.t.Logf("%s: %d items, %d processed by workers, %d popped at the end, %d lost, %d repeated, %d stopped",
		kind, total, len(finished), len(popped), len(lost), len(repeated), len(stopped))
	assert.NotEmpty(h.t, finished, "%s items that workers processed", kind)
	assert.Empty(h.t, lost, "%s items that were lost", kind)
	assert.Empty(h.t, repeated, "%s items that were delivered twice", kind)
	assert.Empty(h.t, stopped, "%s items whose job was stopped", kind)
}

// queueLoad is a queue that a streaming producer keeps full.
type queueLoad struct {
	*host
	workers  []*service
	producer *service
	input    *os.File // the producer's stdin
	written  int
}

func startQueue(h *host) *queueLoad {
	r, w, err := os.Pipe()
	require.NoError(h.t, err)
	defer r.Close()

	return &queueLoad{
		host:     h,
		workers:  startWorkers(h, "queue", "work"),
		producer: h.start("producer", r, "queue", "push", "/queue", "--lines", "-w", "10m"),
		input:    w,
	}
}

// feed writes items to the producer as fast as it accepts them, until ctx is done.
func (q *queueLoad) feed(ctx context.Context) {
	context.AfterFunc(ctx, func() { q.input.SetWriteDeadline(time.Now()) })

	// The padding limits how many items fit into the pipe. A line is shorter than PIPE_BUF, so its write is atomic.
	padding := strings.Repeat("x", 200)
	for {
		if _, err := fmt.Fprintln(q.input, q.written+1, padding); err != nil {
			assert.ErrorIs(q.t, err, os.ErrDeadlineExceeded, "write to the producer")
			return
		}
		q.written++
	}
}

func (q *queueLoad) length() int {
	out, err := q.run("", "queue", "len", "/queue")
	require.NoError(q.t, err)

	n, err := strconv.Atoi(strings.TrimSpace(out))
	require.NoError(q.t, err, "parse the length of the queue")
	return n
}

// check empties the queue and accounts for every item. It pops the backlog, because running that many jobs would take
// long. The workers keep running meanwhile, because closing their sessions would release any stranded claims.
func (q *queueLoad) check() {
	finished := countItems(q.read("queue.finished"))
	length := q.length()
	q.t.Logf("queue: %d items at the end", length)
	assert.InDelta(q.t, queue.MaxEntries, length, queue.MaxEntries/10, "length of the queue, which should be full")
	require.NoError(q.t, q.input.Close())

	var popped strings.Builder
	for lastProgress := time.Now(); !q.producer.hasExited() || q.length() > 0; {
		out, err := q.run("", "queue", "pop", "/queue", "-n", "1000", "-w", "1s")
		popped.WriteString(out)
		if out != "" {
			lastProgress = time.Now()
		}

		if time.Since(lastProgress) > strandedAfter {
			items, _ := q.run("", "queue", "ls", "/queue")
			q.t.Fatalf("items are stranded, want an empty queue: %v\n%.2000s", err, items)
		}
	}
	assert.Zero(q.t, q.producer.cmd.ProcessState.ExitCode(), "exit code of the producer")

	for _, worker := range q.workers {
		q.stopWorker(worker)
	}

	backlog := countItems(popped.String())
	checkItems(q.host, "queue", q.written, backlog)
	q.checkOrder(finished, backlog)
}

// checkOrder checks that the workers have not kept passing over an item, which popping the backlog would hide.
func (q *queueLoad) checkOrder(finished, backlog map[int]int) {
	require.NotEmpty(q.t, backlog, "popped items")
	oldest := slices.Min(slices.Collect(maps.Keys(backlog)))

	overtakers := 0
	for n := range finished {
		if n > oldest {
			overtakers++
		}
	}

	q.t.Logf("queue: %d items overtook the oldest waiting item", overtakers)
	assert.LessOrEqual(q.t, overtakers, maxOvertakers, "items that were processed while item %d waited", oldest)
}

// poolLoad is a pool that receives one small batch of tasks after another.
type poolLoad struct {
	*host
	workers   []*service
	submitted int
}

func startPool(h *host) *poolLoad {
	return &poolLoad{host: h, workers: startWorkers(h, "pool", "worker")}
}

// runBatch submits tasks and waits for them. It removes their results, so that the pool does not grow.
func (p *poolLoad) runBatch() {
	var tasks strings.Builder
	for range 10 {
		p.submitted++
		fmt.Fprintln(&tasks, p.submitted)
	}

	_, err := p.run(tasks.String(), "pool", "submit", "/pool", "--lines")
	assert.NoError(p.t, err, "submit tasks")

	_, err = p.run("", "pool", "wait", "/pool", "--forget", "-w", strandedAfter.String())
	assert.NoError(p.t, err, "wait for the tasks up to %d, of which none should fail or be stranded", p.submitted)
}

func (p *poolLoad) check() {
	for _, worker := range p.workers {
		p.stopWorker(worker)
	}
	checkItems(p.host, "pool", p.submitted, nil)
}

// election has a leader and a standby, whose health checks always pass.
type election struct {
	*host
	leader *service
}

func startElection(h *host) *election {
	campaign := func(name string) *service {
		job := fmt.Sprintf("echo %s >>terms; exec sleep 9999999", name)
		return h.start(name, nil, "elect", "run", "/election", "--health", "echo >>"+name+".checks", "--every", "1s", "--", "sh", "-c", job)
	}

	leader := campaign("leader")
	testwait.Until(h.t, "the leader's job starts", func() bool { return h.read("terms") != "" })
	campaign("standby")

	return &election{host: h, leader: leader}
}

// check verifies that the leader's job has run without interruption, and that the standby can still take over.
func (e *election) check() {
	checks := len(e.read("leader.checks"))
	e.t.Logf("election: jobs started by %v, %d checks passed", strings.Fields(e.read("terms")), checks)
	assert.Equal(e.t, "leader\n", e.read("terms"), "candidates that have started their job")
	assert.Positive(e.t, checks, "health checks of the leader")

	e.stop(e.leader)
	testwait.Until(e.t, "the standby takes over", func() bool { return strings.Contains(e.read("terms"), "standby") })
}
