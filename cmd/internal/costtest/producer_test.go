//go:build linux || darwin

package costtest

import (
	"context"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/internal/await"
	sim "github.com/zooctl/zooctl/internal/testutil/simtest"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

const (
	queueEntries = root + "/entries"
	poolTasks    = root + "/tasks"

	exitUnavailable = 69
	exitTimedOut    = 75
)

// startProducer starts a process that runs a command line, and must exit with the code want.
func startProducer(t *testing.T, w *sim.World, line string, stdin io.Reader, want int) *sim.Process {
	home := t.TempDir()
	return w.StartClient("producer", 0, func(ctx context.Context, p *sim.Process) {
		env := map[string]string{"HOME": home, "ZOOCTL_SERVERS": p.Addr()}
		program := cli.New(nil, nil, nil, func(name string) string { return env[name] }, newRoot)
		app := program.Nested(cli.Streams{In: stdin, Out: io.Discard, Err: logWriter{member{Process: p}}})
		defer app.Shell.Close()

		if got := app.Run(session.OwnedByProgram(ctx), strings.Fields(line)); got != want {
			w.Failf("%q exited with code %d, want %d", line, got, want)
		}
	})
}

// wantChildren waits until the producer has exited, and checks the number of items below dir.
func wantChildren(ctx context.Context, w *sim.World, producer *sim.Process, dir string, want int) {
	for !producer.Done() {
		if !await.Sleep(ctx, time.Second) {
			return
		}
	}

	stat, err := w.Operator.Stat(ctx, dir)
	w.Must(err)
	if int(stat.NumChildren) != want {
		w.Failf("%s has %d children, want %d", dir, stat.NumChildren, want)
	}
}

// fillQueue fills the queue, and returns a function that makes room for one more item.
func fillQueue(ctx context.Context, w *sim.World) (makeRoom func()) {
	q, err := queue.Open(w.Operator, queue.Place{Path: root})
	w.Must(err)
	_, err = q.PushInBatches(ctx, make([][]byte, queue.MaxEntries), queue.PushOptions{})
	w.Must(err)

	names, _, err := w.Operator.Children(ctx, queueEntries)
	w.Must(err)
	return func() {
		w.Must(w.Operator.Delete(ctx, ops.Join(queueEntries, names[0]), ops.Any))
		names = names[1:]
	}
}

// consumersMakeRoom starts the clients at a full queue, and then makes room for an item of each.
func consumersMakeRoom(f *fleet) {
	makeRoom := fillQueue(f.ctx, f.w)
	f.start(f.size)
	f.measure(f.size, func() {
		for range f.size {
			makeRoom()
		}
	})
}

func TestStreamingProducerOutlastsAnOutageOnlyWithinItsLimit(t *testing.T) {
	for _, tc := range []struct {
		line, dir   string
		code, items int
	}{
		{"queue push /r --lines --connect-timeout 10m", queueEntries, 0, 2},
		{"queue push /r --lines -w 10m", queueEntries, 0, 2},
		{"queue push /r --lines", queueEntries, exitUnavailable, 1},
		{"pool submit /r --lines --connect-timeout 10m", poolTasks, 0, 2},
		{"pool submit /r --lines", poolTasks, exitUnavailable, 1},
	} {
		t.Run(tc.line, func(t *testing.T) {
			sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
				stdin, input := io.Pipe()
				producer := startProducer(t, w, tc.line, stdin, tc.code)
				io.WriteString(input, "first\n")
				await.Sleep(ctx, 5*time.Second)

				producer.Disconnect(2 * time.Minute)
				await.Sleep(ctx, 5*time.Second)
				io.WriteString(input, "second\n")
				input.Close()

				wantChildren(ctx, w, producer, tc.dir, tc.items)
			}, assumedFeatures...)
		})
	}
}

// The time spent waiting for slow consumers must not count against the limit for outages.
func TestWaitingProducerSurvivesSessionExpiryAfterALongBatch(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		makeRoom := fillQueue(ctx, w)
		const line = "queue push /r --lines -w 50s --session-timeout 10s"
		producer := startProducer(t, w, line, strings.NewReader("1\n2\n3\n4\n"), 0)

		for range 3 {
			await.Sleep(ctx, 20*time.Second)
			makeRoom()
		}

		await.Sleep(ctx, 5*time.Second)
		producer.Disconnect(20 * time.Second)
		await.Sleep(ctx, 30*time.Second)
		makeRoom()

		wantChildren(ctx, w, producer, queueEntries, queue.MaxEntries)
	}, assumedFeatures...)
}

func TestWaitForRoomTimesOutDuringAnOutage(t *testing.T) {
	sim.RunWithoutFaults(t, func(ctx context.Context, w *sim.World) {
		fillQueue(ctx, w)
		producer := startProducer(t, w, "queue push /r item -w 90s --connect-timeout 10m", strings.NewReader(""), exitTimedOut)

		await.Sleep(ctx, 5*time.Second)
		producer.Disconnect(4 * time.Minute)
		await.Sleep(ctx, 95*time.Second)
		if !producer.Done() {
			w.Failf("the producer still runs after %v, want it to exit after 90 s", w.Now())
		}
		wantChildren(ctx, w, producer, queueEntries, queue.MaxEntries)
	}, assumedFeatures...)
}
