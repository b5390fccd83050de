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

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testproc"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// consumerMain is the main function of a child process that consumes queue items and logs its progress. When the child
// is killed, a helper process closes the child's session, so that tests need not wait for the session to expire.
func consumerMain(servers, log string) {
	out, err := os.OpenFile(log, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		panic(err)
	}
	logEvent := func(what string, i *queue.Item) { fmt.Fprintf(out, "%s %s %d\n", what, i.Data, os.Getpid()) }

	for {
		c, err := ops.Dial(context.Background(), ops.Config{Servers: strings.Split(servers, ","), SessionTimeout: testwait.SessionTimeout})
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

			logEvent("begun", i)
			if string(i.Data) == "deadly" {
				select {} // block until the test kills this process
			}
			time.Sleep(time.Millisecond)
			switch err = i.Done(context.Background()); {
			case err == nil:
				logEvent("done", i)
			case errors.Is(err, queue.ErrNotClaimed), errors.Is(err, ops.ErrSessionExpired):
				logEvent("refused", i)
			default:
				logEvent("unsure", i)
			}
		}

		_ = c.Close()
	}
}

// consumerProcess is a child process that runs consumerMain.
type consumerProcess struct {
	*exec.Cmd
	gone bool
}

func startConsumer(t *testing.T, servers, log string) *consumerProcess {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), "QUEUE_CONSUMER="+servers, "QUEUE_LOG="+log)
	cmd.Stderr = os.Stderr
	testproc.KillOnTestExit(cmd)

	require.NoError(t, cmd.Start())
	p := &consumerProcess{Cmd: cmd}
	t.Cleanup(p.kill)
	return p
}

// kill sends SIGKILL.
func (p *consumerProcess) kill() {
	if !p.gone {
		p.gone = true
		_ = p.Process.Kill()
		_ = p.Wait() // ignore the error, which only says that the process was killed
	}
}

// eventCounts records how many times the consumers logged each event for each queue item.
type eventCounts map[string]map[string]int

func newLog(t *testing.T) string {
	t.Helper()
	name := t.TempDir() + "/log"
	require.NoError(t, os.WriteFile(name, nil, 0o600))
	return name
}

func readLog(t *testing.T, name string) eventCounts {
	t.Helper()
	b := must.Get(os.ReadFile(name))(t)

	r := make(eventCounts)
	for line := range strings.Lines(string(b)) {
		var what, item string
		_, err := fmt.Sscan(line, &what, &item)
		require.NoError(t, err, "parsing the log line %q", line)
		if r[item] == nil {
			r[item] = make(map[string]int)
		}
		r[item][what]++
	}
	return r
}

func TestItemIsRedeliveredAfterItsConsumerIsKilled(t *testing.T) {
	testkind.Unix(t, "the watchdog")
	t.Parallel()

	s := startEnsemble(t)
	q := openQueue(t, dial(t, s), queue.Kazoo)
	log := newLog(t)
	push(t, q, queue.PushOptions{}, "deadly")

	p := startConsumer(t, s, log)
	testwait.Until(t, "the consumer has started the item", func() bool { return readLog(t, log)["deadly"]["begun"] == 1 })
	p.kill()

	i := claimNext(t, q.NewConsumer())
	assert.Equal(t, "deadly", string(i.Data), "item data")
	assert.Equal(t, 2, i.Try, "attempt number")
}
