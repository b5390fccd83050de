package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/ptyproc"
)

// The number of work items in each benchmark.
const (
	workItems        = 1000
	gnuParallelItems = 100 // GNU parallel is slow
	slowItems        = 100 // one-second jobs, which all run at once
	highLatencyItems = 8000
	smallBacklog     = 3000
	largeBacklog     = 100_000
)

// Titles of the baseline rows.
const (
	rowXargs    = "`xargs -P 2`"
	rowOneSlot  = "`queue work -j 1`, over 30 ms"
	rowSlowJobs = "`queue work -j 100`, jobs of 1 s"
	rowBacklog  = "`pool worker -j 2`, 3,000 waiting tasks"
)

// costRowSuffix is the suffix of the row with the CPU time per item.
const costRowSuffix = ": cost"

// workLoad is one row of the worker benchmark. Its measure function returns items per second and CPU time per
// item, and may create a queue or pool at path.
type workLoad struct {
	title   string
	measure func(ctx context.Context, path string) (rate float64, cost time.Duration, err error)
}

// measureWorkers compares queue and pool workers with xargs and GNU parallel.
func measureWorkers(ctx context.Context, o *options, stderr io.Writer, b *testbed) (string, error) {
	delayed, err := withLatency(ctx, b.servers)
	if err != nil {
		return "", err
	}
	if err := b.submitItems(ctx, largeBacklog, "pool", "submit", "/backlog"); err != nil {
		return "", err
	}

	var r results
	for round := range o.rounds {
		f := new(sampleSet)
		for i, load := range b.workLoads(delayed, o.duration) {
			rate, cost, err := load.measure(ctx, fmt.Sprintf("/work-%d-%d", round, i))
			if err != nil {
				return "", fmt.Errorf("%s: %w", load.title, err)
			}
			f.add(load.title, perSecond, rate)
			f.add(load.title+costRowSuffix, seconds, cost.Seconds())
		}
		r.add(engineEmbedded, f)
		fmt.Fprintf(stderr, "round %d of %d\n", round+1, o.rounds)
	}

	footprints, err := b.workerFootprints(ctx)
	return describeSetup(o, &r) + "\n\n" + r.workerTable() + "\n" + footprints, err
}

func (b *testbed) workLoads(delayed string, length time.Duration) []workLoad {
	local := func(items int, argv ...string) func(context.Context, string) (float64, time.Duration, error) {
		return func(ctx context.Context, _ string) (float64, time.Duration, error) {
			cmd := b.command(ctx, argv...)
			cmd.Stdin = itemLines(items)
			return timeItems(items, cmd, nil)
		}
	}
	withNetworkDelay := func(slots string) func(context.Context, string) (float64, time.Duration, error) {
		return func(ctx context.Context, _ string) (float64, time.Duration, error) {
			path := "/far-" + slots
			if err := b.topUpQueue(ctx, path); err != nil {
				return 0, 0, err
			}
			return b.timeWorker(ctx, length, b.zooctl, "-z", delayed, "queue", "work", path, "-j", slots)
		}
	}
	dispatch := func(ctx context.Context, path string) (float64, time.Duration, error) {
		return b.timeWorker(ctx, length, b.zooctlArgv("pool", "worker", path, "-j", "2")...)
	}

	return []workLoad{
		{rowXargs, local(workItems, "xargs", "-P", "2", "-n", "1", "true")},
		{"`queue work -j 2`", b.drainQueue(false, workItems, "2", "true")},
		{"`queue work -j 2`, on a terminal", b.drainQueue(true, workItems, "2", "true")},
		{"`pool worker -j 2`", func(ctx context.Context, path string) (float64, time.Duration, error) {
			if err := b.submitItems(ctx, workItems, "pool", "submit", path); err != nil {
				return 0, 0, err
			}
			worker := b.command(ctx, b.zooctlArgv("pool", "worker", path, "-j", "2", "--", "true")...)
			return timeItems(workItems, worker, b.command(ctx, b.zooctlArgv("pool", "wait", path, "-w", ensembleTimeout.String())...))
		}},
		{"GNU `parallel -j 2`", local(gnuParallelItems, "parallel", "-j", "2", "true")},
		{rowSlowJobs, b.drainQueue(false, slowItems, "100", "sleep", "1")},
		{rowSlowJobs + ", on a terminal", b.drainQueue(true, slowItems, "100", "sleep", "1")},
		{rowOneSlot, withNetworkDelay("1")},
		{"`queue work -j 32`, over 30 ms", withNetworkDelay("32")},
		{rowBacklog, func(ctx context.Context, path string) (float64, time.Duration, error) {
			if err := b.submitItems(ctx, smallBacklog, "pool", "submit", path); err != nil {
				return 0, 0, err
			}
			return dispatch(ctx, path)
		}},
		{"`pool worker -j 2`, 100,000 waiting tasks", func(ctx context.Context, _ string) (float64, time.Duration, error) {
			return dispatch(ctx, "/backlog") // each round consumes about 1% of the backlog
		}},
	}
}

// drainQueue returns a function that fills a queue and then times 'zooctl queue work' as it runs job for each
// item. slots is the number of concurrent jobs. If onTerminal is set, the worker gets a controlling terminal.
func (b *testbed) drainQueue(onTerminal bool, items int, slots string, job ...string) func(context.Context, string) (float64, time.Duration, error) {
	return func(ctx context.Context, path string) (float64, time.Duration, error) {
		if err := b.submitItems(ctx, items, "queue", "push", path); err != nil {
			return 0, 0, err
		}

		worker := b.command(ctx, append(b.zooctlArgv("queue", "work", path, "-j", slots, "--until-empty", "--"), job...)...)
		worker.SysProcAttr = newSessionProcAttr(onTerminal)
		if onTerminal {
			master, terminal, err := ptyproc.Open()
			if err != nil {
				return 0, 0, err
			}
			defer master.Close()
			defer terminal.Close()
			worker.Stdin, worker.Stdout = terminal, terminal
		}

		return timeItems(items, worker, nil)
	}
}

// zooctlArgv returns a zooctl command line for the testbed's servers.
func (b *testbed) zooctlArgv(args ...string) []string {
	return append([]string{b.zooctl, "-z", b.servers}, args...)
}

// command returns a command whose stderr is kept for [withStderr].
func (b *testbed) command(ctx context.Context, argv ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir, cmd.Env, cmd.Stderr = b.dir, b.environment(), new(bytes.Buffer)
	return cmd
}

// withStderr adds the stderr of a finished command to err.
func withStderr(cmd *exec.Cmd, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w: %s", cmd, err, strings.TrimSpace(fmt.Sprint(cmd.Stderr)))
}

// workItem is the value of every item.
const workItem = "x"

func itemLines(n int) io.Reader { return strings.NewReader(strings.Repeat(workItem+"\n", n)) }

// submitItems pipes the given number of items into 'queue push' or 'pool submit'.
func (b *testbed) submitItems(ctx context.Context, items int, args ...string) error {
	cmd := b.command(ctx, append(b.zooctlArgv(args...), "--lines")...)
	cmd.Stdin = itemLines(items)
	return withStderr(cmd, cmd.Run())
}

// topUpQueue refills a queue to highLatencyItems items.
func (b *testbed) topUpQueue(ctx context.Context, path string) error {
	exists, stat, err := b.conn.Exists(path + "/entries")
	missing := highLatencyItems
	if exists {
		missing -= int(stat.NumChildren)
	}
	if err != nil || missing == 0 {
		return err
	}
	return b.submitItems(ctx, missing, "queue", "push", path)
}

// timeItems runs worker until it exits, or until waiter exits if that is not nil. It returns items per second
// and CPU time per item, including the worker's descendants.
func timeItems(items int, worker, waiter *exec.Cmd) (rate float64, cost time.Duration, err error) {
	began := time.Now()
	if err := worker.Start(); err != nil {
		return 0, 0, err
	}

	if waiter == nil {
		err = withStderr(worker, worker.Wait())
	} else {
		err = withStderr(waiter, waiter.Run())
		stopWorker(worker)
	}

	used := worker.ProcessState.UserTime() + worker.ProcessState.SystemTime()
	return float64(items) / time.Since(began).Seconds(), used / time.Duration(items), err
}

func stopWorker(worker *exec.Cmd) {
	_ = worker.Process.Signal(syscall.SIGTERM) // it may already have exited
	_ = worker.Wait()                          // the exit status only reflects the signal
}

// timeWorker measures a worker on a backlog for the given time, excluding its startup. The CPU time covers
// only the worker's own process.
func (b *testbed) timeWorker(ctx context.Context, length time.Duration, argv ...string) (rate float64, cost time.Duration, err error) {
	done := filepath.Join(b.dir, "done")
	if err := os.WriteFile(done, nil, 0o600); err != nil {
		return 0, 0, err
	}

	worker := b.command(ctx, append(argv, "--", "tee", "-a", done)...)
	if err := worker.Start(); err != nil {
		return 0, 0, err
	}
	defer func() {
		stopWorker(worker)
		err = withStderr(worker, err)
	}()

	const startUp = 300 * time.Millisecond // time for the worker to start its helper processes
	var marks [3]progressSample
	for i, wait := range []time.Duration{0, startUp, length} {
		if err := pause(ctx, wait); err != nil {
			return 0, 0, err
		}
		if marks[i], err = sampleAtNextItem(ctx, done, worker.Process.Pid); err != nil {
			return 0, 0, err
		}
	}

	from, to := marks[1], marks[2]
	items := to.items - from.items
	return float64(items) / to.at.Sub(from.at).Seconds(), (to.cpuTime - from.cpuTime) / time.Duration(items), nil
}

// progressSample is a snapshot of a worker's progress, taken when an item completes.
type progressSample struct {
	at      time.Time
	items   int
	cpuTime time.Duration
}

// sampleAtNextItem waits until a job appends another item to the file named by done, and returns the progress
// of worker pid at that moment.
func sampleAtNextItem(ctx context.Context, done string, pid int) (progressSample, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, ensembleTimeout, errors.New("timed out waiting for the worker to complete an item"))
	defer cancel()

	for before := -1; ; {
		text, err := os.ReadFile(done)
		if err != nil {
			return progressSample{}, err
		}
		items := bytes.Count(text, []byte(workItem))
		if before >= 0 && items > before {
			used, err := preciseCPUTime(pid)
			return progressSample{time.Now(), items, used}, err
		}

		before = items
		if err := pause(ctx, 2*time.Millisecond); err != nil {
			return progressSample{}, err
		}
	}
}

// preciseCPUTime is like [processCPUTime], but is not limited to 10 ms resolution. It does not count threads that
// have exited.
func preciseCPUTime(pid int) (total time.Duration, err error) {
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	if len(files) == 0 {
		return 0, errors.Join(err, errors.New("/proc has no schedstat for the worker"))
	}

	for _, file := range files {
		var nanoseconds int64
		text, err := os.ReadFile(file)
		if err == nil {
			_, err = fmt.Sscan(string(text), &nanoseconds)
		}
		if err != nil {
			return 0, err
		}
		total += time.Duration(nanoseconds)
	}
	return total, nil
}

// workerTable renders rates and costs, and their ratios to the last baseline above them.
func (r *results) workerTable() string {
	var b strings.Builder
	b.WriteString("| worker | items | ratio | CPU time per item | ratio |\n|---|---|---|---|---|\n")

	values, baseline := r.values[engineEmbedded], ""
	for _, row := range r.rows {
		if strings.HasSuffix(row, costRowSuffix) {
			continue
		}
		if row == rowXargs || row == rowSlowJobs || row == rowOneSlot || row == rowBacklog {
			baseline = row
		}

		fmt.Fprintf(&b, "| %s |", row)
		for _, suffix := range []string{"", costRowSuffix} {
			ratio := "baseline"
			if row != baseline {
				ratio = formatMedianRatio(valuesOf(values[row+suffix]), valuesOf(values[baseline+suffix]))
			}
			fmt.Fprintf(&b, " %s | %s |", formatCell(values[row+suffix]), ratio)
		}
		b.WriteString("\n")
	}
	return b.String()
}
