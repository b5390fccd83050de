package peers_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes"
	"github.com/zooctl/zooctl/recipes/election"
)

// permitsAndLeadershipBesideCurator shares permits and leadership with a program that uses Curator's
// InterProcessSemaphoreV2 and LeaderLatch.
func permitsAndLeadershipBesideCurator(t *testing.T, engines []ensemble, classes string) {
	for _, e := range engines {
		t.Run(e.engine, func(t *testing.T) {
			e.once(t)
			ctx, cancel := context.WithTimeout(context.Background(), 2*patience)
			t.Cleanup(cancel) // after the program has ended
			conn := clustertest.Dial(t, e.servers)
			c := join(t, exec.CommandContext(ctx, e.java[0], "-XX:TieredStopAtLevel=1", "-cp", classes, "Company", e.servers))
			c.permits(ctx, t, conn)
			c.leadership(ctx, t, conn)
		})
	}
}

// company is the program that uses Curator.
type company struct {
	in  io.Writer
	out *bufio.Reader
}

func join(t *testing.T, cmd *exec.Cmd) *company {
	t.Helper()
	cmd.Stderr = os.Stderr
	in, err1 := cmd.StdinPipe()
	out, err2 := cmd.StdoutPipe()
	if err := errors.Join(err1, err2, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = in.Close()
		if err := cmd.Wait(); err != nil && !t.Failed() {
			t.Error(err)
		}
	})
	return &company{in, bufio.NewReader(out)}
}

func (c *company) ask(t *testing.T, what string) {
	t.Helper()
	if _, err := fmt.Fprintln(c.in, what); err != nil {
		t.Fatal(err)
	}
}

func (c *company) says(t *testing.T, want string) {
	t.Helper()
	if line, err := c.out.ReadString('\n'); err != nil || line != want+"\n" {
		t.Fatalf("it says %q, %v; want %q", line, err, want)
	}
}

func (c *company) does(t *testing.T, what string) {
	t.Helper()
	c.ask(t, what)
	c.says(t, what)
}

func (c *company) permits(ctx context.Context, t *testing.T, conn *ops.Conn) {
	waiting := func() {
		t.Helper()
		for {
			_, _, waiters, err := recipes.Permits(ctx, conn, "/permits")
			if err != nil {
				t.Fatal(err)
			}
			if len(waiters) == 1 {
				return
			}
			time.Sleep(5 * time.Millisecond)
		}
	}
	acquire := func(try bool) (*recipes.Held, error) {
		return recipes.AcquirePermit(ctx, conn, "/permits", 2, recipes.LockOptions{Try: try})
	}
	release := func(h *recipes.Held) {
		t.Helper()
		if err := h.Release(ctx); err != nil {
			t.Fatal(err)
		}
	}
	c.does(t, "acquire")
	ours, err := acquire(false)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := acquire(true); !errors.Is(err, recipes.ErrBusy) {
		t.Errorf("a third one: %v", err)
	}
	c.ask(t, "try")
	c.says(t, "none")
	// It waits for ours.
	c.ask(t, "acquire")
	waiting()
	release(ours)
	c.says(t, "acquire")
	// We wait for one of its two.
	had := make(chan error, 1)
	go func() {
		var err error
		ours, err = acquire(false)
		had <- err
	}()
	waiting()
	c.does(t, "return")
	if err := <-had; err != nil {
		t.Fatal(err)
	}
	c.does(t, "return")
	release(ours)
}

func (c *company) leadership(ctx context.Context, t *testing.T, conn *ops.Conn) {
	stand := func() *recipes.Held {
		t.Helper()
		h, err := recipes.Acquire(ctx, conn, "/election", recipes.LockOptions{Kind: recipes.Latch, Data: []byte("zooctl")})
		if err != nil {
			t.Fatal(err)
		}
		return h
	}
	ours := stand()
	c.does(t, "stand")
	c.ask(t, "leader")
	c.says(t, "zooctl")
	if err := ours.Release(ctx); err != nil {
		t.Fatal(err)
	}
	c.does(t, "lead")
	if l, err := election.Current(ctx, conn, "/election"); err != nil || l == nil || l.ID != "curator" {
		t.Errorf("%+v leads, %v", l, err)
	}
	c.does(t, "leave")
	if err := stand().Release(ctx); err != nil {
		t.Fatal(err)
	}
}
