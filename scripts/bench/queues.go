package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// queueItems is the number of items in the queue at the start of each measurement.
const queueItems = 4000

var consumerCounts = []int{1, 4, 16, 64}

// queueImpl is a queue consumer implementation to measure.
type queueImpl struct {
	title   string
	layout  queue.Layout
	consume func(s *benchEnv, ctx context.Context) (int, time.Duration, error)
}

// benchEnv is the environment in which one implementation is measured: an ensemble, a znode path and the load
// parameters.
type benchEnv struct {
	*ensemble
	options   *options
	path      string
	consumers int
	duration  time.Duration
	dir       string // scratch directory
	classpath string // Java classpath
}

const (
	titleZooctlQueue = "zooctl: claimed, then done"
	titleRacingQueue = "racing for the head: read, then deleted"
)

func queueImpls() []queueImpl {
	return []queueImpl{
		{titleZooctlQueue, queue.Kazoo, (*benchEnv).consumeWithZooctl},
		{titleRacingQueue, queue.Plain, (*benchEnv).consumeWithStandardRecipe},
		{"kazoo's LockingQueue: claimed, then done", queue.Kazoo, func(s *benchEnv, ctx context.Context) (int, time.Duration, error) {
			return s.runExternalConsumer(ctx, ".cache/venv/bin/python", "scripts/bench/queues/queues.py", "locking")
		}},
		{"kazoo's Queue: read, then deleted", queue.KazooQueue, func(s *benchEnv, ctx context.Context) (int, time.Duration, error) {
			return s.runExternalConsumer(ctx, ".cache/venv/bin/python", "scripts/bench/queues/queues.py", "simple")
		}},
		{"Curator's SimpleDistributedQueue: read, then deleted", queue.Plain, func(s *benchEnv, ctx context.Context) (int, time.Duration, error) {
			return s.runExternalConsumer(ctx, "java", "Queues", "", "-XX:TieredStopAtLevel=1", "-cp", s.classpath)
		}},
	}
}

// measureQueues has each implementation drain a queue, with increasing numbers of consumers.
func measureQueues(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	return withJavaClient(ctx, o, e, "scripts/bench/queues/Queues.java", func(on benchEnv) error {
		for _, n := range consumerCounts {
			for _, r := range queueImpls() {
				s := &on
				s.path, s.consumers = fmt.Sprintf("/queue-%d", len(f.samples)), n
				if err := s.fillQueue(ctx, r.layout); err != nil {
					return err
				}

				pops, took, err := r.consume(s, ctx)
				if err != nil {
					return fmt.Errorf("%s, %d consumers: %w", r.title, n, err)
				}
				f.add(rowSuffix(r.title, n), perSecond, float64(pops)/took.Seconds())

				if err := s.deleteZnodes(ctx); err != nil {
					return err
				}
			}
		}
		return nil
	})
}

// withJavaClient compiles the Java source against Curator and ZooKeeper's client, and calls measure with a
// benchEnv whose classpath contains the result.
func withJavaClient(ctx context.Context, o *options, e *ensemble, source string, measure func(benchEnv) error) (err error) {
	dir, err := os.MkdirTemp("", "zooctl-bench-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	path := strings.Join([]string{dir, filepath.Join(".cache", "curator", "*")}, string(filepath.ListSeparator))
	// The classfile warnings are about annotations in ZooKeeper's jar.
	javac := exec.CommandContext(ctx, "javac", "-Xlint:all,-classfile", "-Werror", "-d", dir, "-cp", path, source)
	if out, err := javac.CombinedOutput(); err != nil {
		return fmt.Errorf("javac: %w: %s", err, bytes.TrimSpace(out))
	}

	return measure(benchEnv{ensemble: e, options: o, duration: o.duration, dir: dir, classpath: path})
}

func (e *benchEnv) dial(ctx context.Context, i int) (*ops.Conn, error) {
	return ops.Dial(ctx, ops.Config{Servers: []string{e.Servers[i%len(e.Servers)]}, SessionTimeout: time.Minute, ConnectTimeout: ensembleTimeout})
}

func (e *benchEnv) fillQueue(ctx context.Context, l queue.Layout) error {
	c, err := e.dial(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // best effort

	q, err := queue.Open(c, queue.Place{Path: e.path, Layout: l})
	if err != nil {
		return err
	}

	batch := slices.Repeat([][]byte{bytes.Repeat([]byte("v"), valueSize)}, 1000)
	for n := 0; n < queueItems && err == nil; n += len(batch) {
		_, err = q.Push(ctx, batch, queue.PushOptions{})
	}
	return err
}

func (e *benchEnv) deleteZnodes(ctx context.Context) error {
	c, err := e.dial(ctx, 0)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // best effort
	_, err = c.Remove(ctx, e.path, ops.RemoveOptions{Recursive: true})
	return err
}

// runConsumers opens a session for each consumer and passes it to begin, which returns a function that
// performs one operation, such as consuming an item or taking a lock. Each consumer then calls its function
// in a loop, until e.duration has elapsed or the call fails. An empty queue is not reported as an error.
// runConsumers returns the number of successful calls and the time until the last of them returned.
func (e *benchEnv) runConsumers(ctx context.Context, begin func(*ops.Conn) (f func(context.Context) error, err error)) (int, time.Duration, error) {
	var takers []func(context.Context) error
	for i := range e.consumers {
		c, err := e.dial(ctx, i)
		if err != nil {
			return 0, 0, err
		}
		defer func() { _ = c.Close() }() // best effort
		f, err := begin(c)
		if err != nil {
			return 0, 0, err
		}
		takers = append(takers, f)
	}

	counts := make([]int, len(takers))
	errs := make([]error, len(takers))
	ends := make([]time.Duration, len(takers))
	var wg sync.WaitGroup
	began := time.Now()
	for i, take := range takers {
		wg.Go(func() { // exits when the time is up
			for time.Since(began) < e.duration {
				if errs[i] = take(ctx); errs[i] != nil {
					break
				}
				counts[i]++
				ends[i] = time.Since(began)
			}
			if errors.Is(errs[i], queue.ErrEmpty) {
				errs[i] = nil
			}
		})
	}
	wg.Wait()

	sum := 0
	for _, n := range counts {
		sum += n
	}
	return sum, slices.Max(ends), firstError(errs)
}

func (e *benchEnv) consumeWithZooctl(ctx context.Context) (int, time.Duration, error) {
	return e.runConsumers(ctx, func(c *ops.Conn) (func(context.Context) error, error) {
		q, err := queue.Open(c, queue.Place{Path: e.path})
		if err != nil {
			return nil, err
		}

		k := q.NewConsumer()
		return func(ctx context.Context) error {
			item, err := k.TryNext(ctx)
			if err != nil {
				return err
			}
			return item.Done(ctx)
		}, nil
	})
}

// consumeWithStandardRecipe consumes items with ZooKeeper's standard queue recipe: each consumer lists the
// queue and races the others to delete the first item.
func (e *benchEnv) consumeWithStandardRecipe(ctx context.Context) (int, time.Duration, error) {
	return e.runConsumers(ctx, func(c *ops.Conn) (func(context.Context) error, error) {
		return func(ctx context.Context) error {
			names, _, err := c.Children(ctx, e.path)
			if err != nil {
				return err
			}
			slices.Sort(names)

			for _, name := range names {
				if _, _, err = c.Get(ctx, ops.Join(e.path, name)); err == nil {
					err = c.Delete(ctx, ops.Join(e.path, name), ops.Any)
				}
				if !errors.Is(err, ops.ErrNoNode) {
					return err
				}
			}
			return queue.ErrEmpty
		}, nil
	})
}

// runExternalConsumer runs a client written in another language, which prints the number of items consumed and the elapsed
// seconds.
func (e *benchEnv) runExternalConsumer(ctx context.Context, program, script, kind string, flags ...string) (n int, took time.Duration, err error) {
	var seconds float64
	err = e.runAndScanNumbers(ctx, []any{&n, &seconds}, program, script, kind, flags...)
	return n, time.Duration(seconds * float64(time.Second)), err
}

// runAndScanNumbers runs a client in another language and reads the numbers that it prints.
func (e *benchEnv) runAndScanNumbers(ctx context.Context, numbers []any, program, script, kind string, flags ...string) error {
	args := append(flags, script, strings.Join(e.Servers, ","), e.path, fmt.Sprint(e.consumers), fmt.Sprint(e.duration.Seconds()))
	if kind != "" {
		args = append(args, kind)
	}

	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("%w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}

	if _, err := fmt.Sscan(string(out), numbers...); err != nil {
		return fmt.Errorf("%s printed %q", program, out)
	}
	return nil
}

// queueTable renders pops per second, with one row per implementation and one column per consumer count. The
// last row is the ratio of zooctl to ZooKeeper's standard recipe.
func (r *results) queueTable(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}

	var b strings.Builder
	for _, e := range engines {
		fmt.Fprintf(&b, "\n| items taken from a queue of %s in a second, %s |", formatCount(queueItems), r.titles[e])
		for _, n := range consumerCounts {
			fmt.Fprintf(&b, " %d consumers |", n)
		}
		b.WriteString("\n|" + strings.Repeat("---|", 1+len(consumerCounts)) + "\n")

		for _, impl := range queueImpls() {
			fmt.Fprintf(&b, "| %s |", impl.title)
			for _, n := range consumerCounts {
				fmt.Fprintf(&b, " %s |", formatCell(r.values[e][rowSuffix(impl.title, n)]))
			}
			b.WriteString("\n")
		}

		b.WriteString("| the first to the second |")
		for _, n := range consumerCounts {
			fmt.Fprintf(&b, " %s |", formatMedianRatio(valuesOf(r.values[e][rowSuffix(titleZooctlQueue, n)]), valuesOf(r.values[e][rowSuffix(titleRacingQueue, n)])))
		}
		b.WriteString("\n")
	}
	return b.String()
}
