package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
)

const (
	lockClients     = 8           // clients that contend for a lock
	lockCommandRuns = 3           // kept low, because etcdctl's lock stays held for 10 s after each kill
	settleTime      = time.Second // time allowed for a command to start waiting for the lock, or to exit
)

// lockColumns lists the lock metrics. The last applies only to commands, because libraries are not killed.
var lockColumns = []struct {
	title string
	unit  unit
}{
	{"a free lock", seconds},
	{"handed over to one who waits", seconds},
	{fmt.Sprintf("handed over among %d clients", lockClients), perSecond},
	{"holder killed (SIGKILL) → next holder's command runs", seconds},
}

// lockImpl is a lock implementation. Its baseline is the title of the implementation that it is compared
// with.
type lockImpl struct {
	title, baseline string
	measure         func(s *benchEnv, ctx context.Context) ([]float64, error) // in the order of lockColumns
}

const (
	titleZooctlLibrary = "zooctl's Go library"
	titleZooctlCommand = "`zooctl lock run`"
)

func lockImpls() []lockImpl {
	return []lockImpl{
		{titleZooctlLibrary, "", (*benchEnv).measureZooctlLibraryLock},
		{"kazoo's Lock", titleZooctlLibrary, func(s *benchEnv, ctx context.Context) ([]float64, error) {
			return s.measureExternalLock(ctx, ".cache/venv/bin/python", "scripts/bench/locks/locks.py")
		}},
		{"Curator's InterProcessMutex", titleZooctlLibrary, func(s *benchEnv, ctx context.Context) ([]float64, error) {
			return s.measureExternalLock(ctx, "java", "Locks", "-XX:TieredStopAtLevel=1", "-cp", s.classpath)
		}},
		{titleZooctlCommand, "", (*benchEnv).measureZooctlLockRun},
		{"`etcdctl lock`, of a single server", titleZooctlCommand, (*benchEnv).measureEtcdLock},
	}
}

// measureLocks measures every installed lock implementation twice.
func measureLocks(ctx context.Context, o *options, e *ensemble, f *sampleSet) error {
	return withJavaClient(ctx, o, e, "scripts/bench/locks/Locks.java", func(on benchEnv) error {
		order := lockImpls()
		for _, r := range slices.Backward(lockImpls()) { // repeat in reverse to cancel out ordering bias
			order = append(order, r)
		}

		for i, r := range order {
			s := &on
			s.path, s.consumers = fmt.Sprintf("/lock-%d", i), lockClients
			values, err := r.measure(s, ctx)
			if err != nil && !errors.Is(err, exec.ErrNotFound) {
				return fmt.Errorf("%s: %w", r.title, err)
			}

			for i, v := range values {
				f.add(r.title+lockColumns[i].title, lockColumns[i].unit, v)
			}
		}
		return nil
	})
}

func (e *benchEnv) measureExternalLock(ctx context.Context, program, script string, flags ...string) ([]float64, error) {
	v := make([]float64, 3)
	return v, e.runAndScanNumbers(ctx, []any{&v[0], &v[1], &v[2]}, program, script, "", flags...)
}

// measureZooctlLibraryLock measures [recipes.Acquire] in the same scenarios as locks.py and Locks.java: one
// client without contention, a handover between two clients, and contention among all clients.
func (e *benchEnv) measureZooctlLibraryLock(ctx context.Context) ([]float64, error) {
	var waits []float64
	for _, clients := range []int{1, 2, e.consumers} {
		var times []float64    // time to acquire once the lock is both free and requested; appended by the lock holder
		var freed atomic.Int64 // time of the last release since start; also synchronizes access to times
		start := time.Now()
		e.consumers = clients

		n, took, err := e.runConsumers(ctx, func(c *ops.Conn) (func(context.Context) error, error) {
			return func(ctx context.Context) error {
				began := time.Since(start)
				h, err := recipes.Acquire(ctx, c, e.path, recipes.LockOptions{})
				if err != nil {
					return err
				}
				took := time.Since(start) - max(began, time.Duration(freed.Load()))
				times = append(times, took.Seconds())

				if clients == 2 {
					time.Sleep(50 * time.Millisecond)
				}
				freed.Store(int64(time.Since(start)))
				return h.Release(ctx)
			}, nil
		})
		if err != nil {
			return nil, err
		}

		if clients > 2 {
			return append(waits, float64(n)/took.Seconds()), nil
		}
		waits = append(waits, median(times))
	}
	return waits, nil
}

func (e *benchEnv) measureZooctlLockRun(ctx context.Context) ([]float64, error) {
	zooctl, err := e.options.installZooctl(ctx, e.dir)
	if err != nil {
		return nil, err
	}
	return e.measureLockCommand(ctx, zooctl, "-z", strings.Join(e.Servers, ","), "lock", "run", e.path, "--")
}

func (e *benchEnv) measureEtcdLock(ctx context.Context) ([]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	url, err := startEtcd(ctx, e.dir)
	if err != nil {
		return nil, err
	}
	return e.measureLockCommand(ctx, etcdctl(url, "lock", e.path, "--")...)
}

// measureLockCommand measures a program that runs a command under a lock. The command is appended to argv.
func (e *benchEnv) measureLockCommand(ctx context.Context, argv ...string) ([]float64, error) {
	argv = argv[:len(argv):len(argv)]
	short := command{argv: append(argv, "true"), exact: true}

	n, took, err := e.runConsumers(ctx, func(*ops.Conn) (func(context.Context) error, error) { // each process opens its own session
		return func(ctx context.Context) error {
			_, err := short.run(ctx, "", nil)
			return err
		}, nil
	})
	if err != nil {
		return nil, err
	}

	times := make([][]float64, 3) // time to acquire a free lock, a released lock, and the lock of a killed holder
	for range lockCommandRuns {
		// The first holder's command ends, the second holder is killed, and the third acquires the lock.
		var all []*lockHolder
		var began time.Time
		for i := range 3 {
			began = time.Now()
			h, err := startLockHolder(ctx, argv)
			if err != nil {
				return nil, err
			}
			defer h.stop()
			if all = append(all, h); i == 0 {
				err = h.waitForChild()
				times[0] = append(times[0], time.Since(began).Seconds())
			}
			if err := errors.Join(err, pause(ctx, settleTime)); err != nil {
				return nil, err
			}
		}

		for i, pid := range []*int{&all[0].childPID, &all[1].pid} {
			began = time.Now()
			if err := errors.Join(kill(*pid), all[i+1].waitForChild()); err != nil {
				return nil, err
			}
			times[i+1] = append(times[i+1], time.Since(began).Seconds())
		}

		_ = kill(all[1].childPID) // etcdctl leaves its command running
		if err := errors.Join(kill(all[2].childPID), pause(ctx, settleTime)); err != nil {
			return nil, err
		}
	}

	return []float64{median(times[0]), median(times[1]), float64(n) / took.Seconds(), median(times[2])}, nil
}

// lockHolder is a process that holds or waits for a lock, and the child that it runs under the lock.
type lockHolder struct {
	pid, childPID int
	out           *bufio.Reader
	stop          context.CancelFunc
}

// startLockHolder runs the locking command argv with a child that prints its PID and sleeps. The child exits
// after a minute, so an orphan does not linger.
func startLockHolder(ctx context.Context, argv []string) (*lockHolder, error) {
	ctx, stop := context.WithTimeout(ctx, ensembleTimeout) // a holder that fails prints nothing, so reads need a timeout
	out, err := startWithAutoKill(ctx, append(append([]string{"sh", "-c", `echo $$; exec "$@"`, "sh"}, argv...), "sh", "-c", "echo $$; exec sleep 60")...)
	h := &lockHolder{out: bufio.NewReader(out), stop: stop}
	if err == nil {
		_, err = fmt.Fscanln(h.out, &h.pid)
	}
	if err != nil {
		stop()
	}
	return h, err
}

// waitForChild blocks until the holder has started its child, and records the child's PID.
func (h *lockHolder) waitForChild() error {
	_, err := fmt.Fscanln(h.out, &h.childPID)
	return err
}

func kill(pid int) error {
	p, err := os.FindProcess(pid)
	if err != nil {
		return err
	}
	return p.Kill()
}

// lockTable renders the lock results, with one row per implementation.
func (r *results) lockTable(engines []string) string {
	if len(r.rows) == 0 {
		return ""
	}

	var b strings.Builder
	b.WriteString("\nLocks, and what each figure is to that of zooctl's library or command. Commands are measured from their start until the command that they are given runs;\namong many clients each is started anew.\n")
	for _, e := range engines {
		fmt.Fprintf(&b, "\n| %s |", r.titles[e])
		for _, c := range lockColumns {
			fmt.Fprintf(&b, " %s |", c.title)
		}
		b.WriteString("\n|" + strings.Repeat("---|", 1+len(lockColumns)) + "\n")

		for _, impl := range lockImpls() {
			if len(r.values[e][impl.title+lockColumns[0].title]) == 0 {
				impl.title += ": not installed"
			}
			fmt.Fprintf(&b, "| %s |", impl.title)
			for _, c := range lockColumns {
				got, ours := r.values[e][impl.title+c.title], r.values[e][impl.baseline+c.title]
				b.WriteString(" " + formatCell(got))
				if len(got) > 0 && len(ours) > 0 {
					b.WriteString(", × " + formatMedianRatio(valuesOf(got), valuesOf(ours)))
				}
				b.WriteString(" |")
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}
