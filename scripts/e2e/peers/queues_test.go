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

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
)

// servant is a program that obeys orders, a line each.
type servant struct {
	t   *testing.T
	in  io.Writer
	out *bufio.Scanner
}

func newServant(t *testing.T, cmd *exec.Cmd) *servant {
	t.Helper()
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = io.Discard // the libraries' logs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	late := time.AfterFunc(patience, func() { _ = cmd.Process.Kill() })
	t.Cleanup(func() {
		late.Stop()
		_ = in.Close() // it ends by that
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	return &servant{t, in, bufio.NewScanner(out)}
}

// says gives an order and holds the answer to what it must be.
func (s *servant) says(want, order string, args ...any) {
	s.t.Helper()
	order = fmt.Sprintf(order, args...)
	if _, err := io.WriteString(s.in, order+"\n"); err != nil {
		s.t.Fatal(err)
	}
	if !s.out.Scan() {
		s.t.Fatalf("%s: no answer: %v", order, s.out.Err())
	}
	if got := s.out.Text(); got != want {
		s.t.Errorf("%s: %q, want %q", order, got, want)
	}
}

// shared is a queue of ours that others use.
type shared struct {
	t *testing.T
	*queue.Queue
	c *ops.Conn
	k *queue.Consumer
}

func share(t *testing.T, servers string, at queue.Place) *shared {
	t.Helper()
	c := clustertest.Dial(t, servers)
	q, err := queue.Open(c, at)
	if err != nil {
		t.Fatal(err)
	}
	return &shared{t, q, c, q.NewConsumer()}
}

func (s *shared) push(item string, o queue.PushOptions) {
	s.t.Helper()
	if n, err := s.Push(s.t.Context(), [][]byte{[]byte(item)}, o); n != 1 || err != nil {
		s.t.Fatal(n, err)
	}
}

func (s *shared) take(want string) *queue.Item {
	s.t.Helper()
	if err := s.c.Sync(s.t.Context(), "/"); err != nil { // its server may not know yet what the others have pushed
		s.t.Fatal(err)
	}
	i, err := s.k.Next(s.t.Context(), false)
	if err != nil {
		s.t.Fatal(err)
	}
	if string(i.Data) != want {
		s.t.Errorf("%s: took %q, want %q", i.Path(), i.Data, want)
	}
	return i
}

func (s *shared) done(want string) {
	s.t.Helper()
	if err := s.take(want).Done(s.t.Context()); err != nil {
		s.t.Error(err)
	}
}

// TestQueuesAreSharedWithOtherLibraries: kazoo, Curator and zooctl push into the same queues and take from them.
func TestQueuesAreSharedWithOtherLibraries(t *testing.T) {
	testkind.Tools(t)
	testkind.Repeated(t)
	e := start(t, localcluster.Spec{Size: 3})
	t.Run("kazoo", func(t *testing.T) { withKazoo(t, e.servers) })
	t.Run("curator", func(t *testing.T) { withCurator(t, e.servers) })
}

func withKazoo(t *testing.T, servers string) {
	python, err := filepath.Abs("../../../.cache/venv/bin/python")
	if err != nil {
		t.Fatal(err)
	}
	kazoo := newServant(t, exec.Command(python, "-B", "queues/queues.py", servers))
	ours := share(t, servers, queue.Place{Path: "/kazoo"})
	kazoo.says("put", "locking put /kazoo b")
	kazoo.says("put", "locking put /kazoo a 7")
	a := ours.take("a")
	kazoo.says("b", "locking take /kazoo") // a is claimed
	ours.push("late", queue.PushOptions{Delay: time.Hour})
	ours.push("c", queue.PushOptions{})
	kazoo.says("c", "locking take /kazoo")
	kazoo.says("nothing", "locking take /kazoo") // one is claimed, one delayed
	if err := a.Release(t.Context()); err != nil {
		t.Fatal(err)
	}
	kazoo.says("a", "locking take /kazoo")

	ours = share(t, servers, queue.Place{Path: "/simple", Layout: queue.KazooQueue})
	kazoo.says("put", "simple put /simple a")
	ours.push("b", queue.PushOptions{Prioritized: true, Priority: 3})
	ours.push("c", queue.PushOptions{})
	kazoo.says("b", "simple take /simple")
	ours = share(t, servers, queue.Place{Path: "/simple", Layout: queue.KazooQueue}) // without a collision, a consumer takes items in order
	ours.done("a")
	ours.done("c")
	kazoo.says("nothing", "simple take /simple")
}

func withCurator(t *testing.T, servers string) {
	jars, err := filepath.Abs("../../../.cache/curator")
	if err != nil {
		t.Fatal(err)
	}
	classes := t.TempDir()
	path := strings.Join([]string{classes, filepath.Join(jars, "*")}, string(filepath.ListSeparator))
	if out, err := exec.Command("javac", "-nowarn", "-d", classes, "-cp", path, "queues/Queues.java").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	curator := newServant(t, exec.Command("java", "-XX:TieredStopAtLevel=1", "-cp", path, "Queues", servers))
	for _, q := range []struct {
		kind   string
		layout queue.Layout
		put    string // what Curator is told besides
		opts   queue.PushOptions
	}{
		{"simple", queue.Plain, "", queue.PushOptions{}},
		{"queue", queue.Curator, "", queue.PushOptions{}},
		{"priority", queue.Curator, " 100", queue.PushOptions{Prioritized: true, Priority: 100}},
		{"delay", queue.CuratorDelay, " 1", queue.PushOptions{Delay: time.Millisecond}},
		{"id", queue.Curator, " id-1", queue.PushOptions{ID: "id-2"}},
	} {
		at := queue.Place{Path: "/" + q.kind, Layout: q.layout, Locks: "/" + q.kind + "-locks"}
		ours := share(t, servers, at)
		curator.says("put", "%s put %s a%s", q.kind, at.Path, q.put)
		ours.done("a")
		ours.push("b", q.opts)
		curator.says("b", "%s take %s", q.kind, at.Path)
		if _, err := ours.k.TryNext(t.Context()); err == nil {
			t.Errorf("%s: an item is left", q.kind)
		}
	}
	ours := share(t, servers, queue.Place{Path: "/priority", Layout: queue.Curator})
	ours.push("second", queue.PushOptions{Prioritized: true, Priority: -1})
	ours.push("third", queue.PushOptions{Prioritized: true, Priority: 1})
	curator.says("put", "priority put /priority first -2")
	ours.done("first")
	curator.says("second", "priority take /priority")
	ours = share(t, servers, queue.Place{Path: "/id", Layout: queue.Curator})
	ours.push("x", queue.PushOptions{ID: "to/remove"})
	curator.says("1", "id remove /id to_remove")
}
