package simtest

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/ops"
)

// SessionTimeout is the session timeout of every simulated process.
const SessionTimeout = 10 * time.Second

// Dice makes seeded random choices. It is not safe for concurrent use.
type Dice struct{ Rand *rand.Rand }

// Chance returns true with the probability p.
func (d Dice) Chance(p float64) bool { return d.Rand.Float64() < p }

// Duration returns a random duration in [0, limit).
func (d Dice) Duration(limit time.Duration) time.Duration {
	return time.Duration(d.Rand.Int64N(int64(limit)))
}

// Between returns a random number in [least, most].
func (d Dice) Between(least, most int) int { return least + d.Rand.IntN(most-least+1) }

// Process is a simulated client program with its own network link to the server.
type Process struct {
	Dice
	Name string

	world *World
	link  *link
	addr  string
	conn  atomic.Pointer[ops.Conn] // the latest session
	done  atomic.Bool
}

// Logf adds a line, prefixed with the process name, to the log that is printed if the run fails.
func (p *Process) Logf(format string, args ...any) {
	p.world.Logf("%s %s", p.Name, fmt.Sprintf(format, args...))
}

// Done reports whether the process has ended.
func (p *Process) Done() bool { return p.done.Load() }

// Addr returns the address at which the process reaches the server.
func (p *Process) Addr() string { return p.addr }

// Dial opens a session. Its timeout is long enough to outlast every simulated fault.
func (p *Process) Dial(ctx context.Context) (*ops.Conn, error) {
	return p.dialAs(ctx)
}

func (p *Process) dialAs(ctx context.Context, ids ...ops.Auth) (*ops.Conn, error) {
	c, err := ops.Dial(ctx, ops.Config{Auth: ids, Servers: []string{p.addr}, SessionTimeout: SessionTimeout, StartTimeout: time.Hour})
	if err == nil {
		p.conn.Store(c)
	}
	return c, err
}

// WithSession calls f with a new session, like a one-shot zooctl command.
func (p *Process) WithSession(ctx context.Context, f func(*ops.Conn) error) error {
	c, err := p.Dial(ctx)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }() // the session ends either way
	if err = f(c); err != nil {
		p.Logf("gets the error: %v", err)
	}
	return err
}

// RetryOnExpiry calls f with a new session, and again whenever the session expires, like a long-running
// zooctl command.
func (p *Process) RetryOnExpiry(ctx context.Context, f func(*ops.Conn) error) error {
	for {
		if err := p.WithSession(ctx, f); !errors.Is(err, ops.ErrSessionExpired) || ctx.Err() != nil {
			return err
		}
	}
}

// RunCommand runs f in the session loop of a zooctl command, so f may step aside. The sessions log in with the
// name of the process; see [World.AllowOnly].
func (p *Process) RunCommand(ctx context.Context, f func(context.Context, *ops.Conn) error) error {
	sessions := session.Loop[*ops.Conn]{
		Dial: func(ctx context.Context, _ func(error)) (*ops.Conn, error) {
			return p.dialAs(ctx, ops.Auth{Scheme: "digest", Data: []byte(p.Name + ":" + p.Name)})
		},
		OnChange: func(c session.Change) { p.Logf("says: %v", c) },
	}
	defer sessions.Close()
	return sessions.Run(ctx, func(c *ops.Conn) error { return f(session.OwnedByProgram(ctx), c) })
}

// RestartOnFailure calls f, each time with a new session, until f succeeds or ctx is done. It imitates a
// service manager.
func (p *Process) RestartOnFailure(ctx context.Context, f func(*ops.Conn) error) {
	for p.WithSession(ctx, f) != nil && await.Sleep(ctx, time.Second) {
	}
}

// IsIdle reports whether the process is connected, has received all replies, and has sent no request for a
// while.
func (p *Process) IsIdle() bool {
	c := p.conn.Load()
	if c == nil || !c.Connected() || time.Since(p.link.stallEnd()) < time.Second {
		return false
	}
	p.link.mu.Lock()
	defer p.link.mu.Unlock()
	times := p.link.requestTimes
	return len(times) > 0 && time.Since(times[len(times)-1]) > 50*maxLatency && time.Since(p.link.lastDialAt) > 50*maxLatency
}
