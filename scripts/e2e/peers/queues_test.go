package peers_test

import (
	"bufio"
	"fmt"
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// queueClient is a Java or Python process that executes one queue operation per input line.
type queueClient struct {
	t   *testing.T
	in  io.Writer
	out *bufio.Scanner
}

func startQueueClient(t *testing.T, cmd *exec.Cmd) *queueClient {
	t.Helper()
	in, err := cmd.StdinPipe()
	require.NoError(t, err)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	cmd.Stderr = io.Discard // discard the libraries' logs
	require.NoError(t, cmd.Start())

	late := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	t.Cleanup(func() {
		late.Stop()
		_ = in.Close() // makes the program exit
		assert.NoError(t, cmd.Wait())
	})
	return &queueClient{t, in, bufio.NewScanner(out)}
}

// expectReply sends a request to the Java or Python client and checks that the reply equals the "want" argument.
func (c *queueClient) expectReply(want, request string, args ...any) {
	c.t.Helper()
	request = fmt.Sprintf(request, args...)
	must.Get(io.WriteString(c.in, request+"\n"))(c.t)
	if !c.out.Scan() {
		c.t.Fatalf("%s: no answer: %v", request, c.out.Err())
	}
	if got := c.out.Text(); got != want {
		c.t.Fatalf("%s: %q, want %q", request, got, want) // a later step could wait forever for this item
	}
}

// sharedQueue uses zooctl's queue package to access a queue that a Curator or kazoo client uses too.
type sharedQueue struct {
	t *testing.T
	*queue.Queue
	c *ops.Conn
	k *queue.Consumer
}

func openSharedQueue(t *testing.T, servers string, at queue.Place) *sharedQueue {
	t.Helper()
	c := testzk.Dial(t, servers)
	q, err := queue.Open(c, at)
	require.NoError(t, err)
	return &sharedQueue{t, q, c, q.NewConsumer()}
}

func (s *sharedQueue) push(item string, o queue.PushOptions) {
	s.t.Helper()
	require.Equal(s.t, 1, must.Get(s.Push(s.t.Context(), [][]byte{[]byte(item)}, o))(s.t), "number of items pushed")
}

func (s *sharedQueue) take(want string) *queue.Item {
	s.t.Helper()
	require.NoError(s.t, s.c.Sync(s.t.Context(), "/")) // this server may lag behind the other client's server
	i, err := s.k.Next(s.t.Context(), false)
	require.NoError(s.t, err)
	if string(i.Data) != want {
		s.t.Errorf("%s: took %q, want %q", i.Path(), i.Data, want)
	}
	return i
}

func (s *sharedQueue) done(want string) {
	s.t.Helper()
	assert.NoError(s.t, s.take(want).Done(s.t.Context()))
}

func TestQueueItemsCanBeExchangedWithCuratorAndKazoo(t *testing.T) {
	testkind.Tools(t)
	testkind.Repeated(t)
	e := start(t, localcluster.Spec{Size: 3})
	t.Run("kazoo", func(t *testing.T) { checkKazooQueues(t, e.servers) })
	t.Run("curator", func(t *testing.T) { checkCuratorQueues(t, e.servers) })
}

func checkKazooQueues(t *testing.T, servers string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	require.NoError(t, err)
	kazoo := startQueueClient(t, exec.Command(python, "-B", "queues/queues.py", servers))
	ours := openSharedQueue(t, servers, queue.Place{Path: "/kazoo"})

	kazoo.expectReply("put", "locking put /kazoo b")
	kazoo.expectReply("put", "locking put /kazoo a 7")
	a := ours.take("a")
	kazoo.expectReply("b", "locking take /kazoo") // zooctl has claimed "a"

	ours.push("late", queue.PushOptions{Delay: time.Hour})
	ours.push("c", queue.PushOptions{})
	kazoo.expectReply("c", "locking take /kazoo")
	kazoo.expectReply("nothing", "locking take /kazoo") // "a" is claimed and "late" is delayed

	require.NoError(t, a.Release(t.Context()))
	kazoo.expectReply("a", "locking take /kazoo")

	ours = openSharedQueue(t, servers, queue.Place{Path: "/simple", Layout: queue.KazooQueue})
	kazoo.expectReply("put", "simple put /simple a")
	ours.push("b", queue.PushOptions{Prioritized: true, Priority: 3})
	ours.push("c", queue.PushOptions{})
	kazoo.expectReply("b", "simple take /simple")

	ours = openSharedQueue(t, servers, queue.Place{Path: "/simple", Layout: queue.KazooQueue}) // reopen the queue, because a consumer that lost an item to another client may take items out of order
	ours.done("a")
	ours.done("c")
	kazoo.expectReply("nothing", "simple take /simple")
}

func checkCuratorQueues(t *testing.T, servers string) {
	jars, err := filepath.Abs("../../../.cache/curator")
	require.NoError(t, err)
	classes := t.TempDir()
	path := strings.Join([]string{classes, filepath.Join(jars, "*")}, string(filepath.ListSeparator))
	if out, err := exec.Command("javac", "-nowarn", "-d", classes, "-cp", path, "queues/Queues.java").CombinedOutput(); err != nil {
		t.Fatalf("the client program failed: %v: %s", err, out)
	}

	curator := startQueueClient(t, exec.Command("java", "-XX:TieredStopAtLevel=1", "-cp", path, "Queues", servers))
	for _, q := range []struct {
		kind   string
		layout queue.Layout
		put    string // extra arguments for Curator's put request
		opts   queue.PushOptions
	}{
		{"simple", queue.Plain, "", queue.PushOptions{}},
		{"queue", queue.Curator, "", queue.PushOptions{}},
		{"priority", queue.Curator, " 100", queue.PushOptions{Prioritized: true, Priority: 100}},
		{"delay", queue.CuratorDelay, " 1", queue.PushOptions{Delay: time.Millisecond}},
		{"id", queue.Curator, " id-1", queue.PushOptions{ID: "id-2"}},
	} {
		at := queue.Place{Path: "/" + q.kind, Layout: q.layout, Locks: "/" + q.kind + "-locks"}
		ours := openSharedQueue(t, servers, at)
		curator.expectReply("put", "%s put %s a%s", q.kind, at.Path, q.put)
		ours.done("a")
		ours.push("b", q.opts)
		curator.expectReply("b", "%s take %s", q.kind, at.Path)
		_, err := ours.k.TryNext(t.Context())
		assert.Error(t, err, "TryNext on the drained %s queue", q.kind)
	}

	ours := openSharedQueue(t, servers, queue.Place{Path: "/priority", Layout: queue.Curator})
	ours.push("second", queue.PushOptions{Prioritized: true, Priority: -1})
	ours.push("third", queue.PushOptions{Prioritized: true, Priority: 1})
	curator.expectReply("put", "priority put /priority first -2")
	ours.done("first")
	curator.expectReply("second", "priority take /priority")

	ours = openSharedQueue(t, servers, queue.Place{Path: "/id", Layout: queue.Curator})
	ours.push("x", queue.PushOptions{ID: "to/remove"})
	curator.expectReply("1", "id remove /id to_remove")
}
