package queue_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// sessionTimeout is longer than a test waits: only the guard of a killed consumer can free its items.
const sessionTimeout = 40 * time.Second

// consume is the main function of a consumer process. It takes items until it is killed. It writes
// a line to a log when it starts an item, and when it learns that the item is done or that the
// outcome is unknown.
func consume(servers, log string) {
	out, err := os.OpenFile(log, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		panic(err)
	}
	say := func(what string, i *queue.Item) { fmt.Fprintf(out, "%s %s %d\n", what, i.Data, os.Getpid()) }
	for {
		c, err := ops.Dial(context.Background(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: sessionTimeout})
		if err != nil {
			continue
		}
		q, err := queue.Open(c, queue.Place{Path: "/q"})
		if err = errors.Join(err, runner.Guard(c)); err != nil {
			panic(err)
		}
		k := q.NewConsumer()
		for err == nil {
			var i *queue.Item
			if i, err = k.Next(context.Background(), false); err != nil {
				break
			}
			say("begun", i)
			if string(i.Data) == "deadly" {
				select {} // until the test kills this process
			}
			time.Sleep(time.Millisecond)
			switch err = i.Done(context.Background()); {
			case err == nil:
				say("done", i)
			case errors.Is(err, queue.ErrNotClaimed), errors.Is(err, ops.ErrSessionExpired):
				say("refused", i)
			default:
				say("unsure", i)
			}
		}
		_ = c.Close()
	}
}

// consumer is a process that runs consume.
type consumer struct {
	*exec.Cmd
	gone bool
}

func startConsumer(t *testing.T, servers, log string) *consumer {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "QUEUE_CONSUMER="+servers, "QUEUE_LOG="+log)
	cmd.Stderr = os.Stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p := &consumer{Cmd: cmd}
	t.Cleanup(p.kill)
	return p
}

// kill sends SIGKILL.
func (p *consumer) kill() {
	if !p.gone {
		p.gone = true
		_ = p.Process.Kill()
		_ = p.Wait() // it was killed
	}
}

// record is the content of the consumers' log.
type record map[string]map[string]int // by item and event, the number of lines

func newLog(t *testing.T) string {
	t.Helper()
	name := t.TempDir() + "/log"
	if err := os.WriteFile(name, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

func readLog(t *testing.T, name string) record {
	t.Helper()
	b, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	r := make(record)
	for line := range strings.Lines(string(b)) {
		var what, item string
		if _, err := fmt.Sscan(line, &what, &item); err != nil {
			t.Fatalf("%q: %v", line, err)
		}
		if r[item] == nil {
			r[item] = make(map[string]int)
		}
		r[item][what]++
	}
	return r
}

func TestItemOfAKilledConsumerIsTriedAgain(t *testing.T) {
	testkind.Unix(t, "the watchdog")
	t.Parallel()
	s := servers(t)
	q := open(t, dial(t, s), queue.Kazoo)
	log := newLog(t)
	push(t, q, queue.PushOptions{}, "deadly")
	p := startConsumer(t, s, log)
	until(t, "it is taken", func() bool { return readLog(t, log)["deadly"]["begun"] == 1 })
	p.kill()
	if i := next(t, q.NewConsumer()); string(i.Data) != "deadly" || i.Try != 2 {
		t.Errorf("%q, try %d", i.Data, i.Try)
	}
}
