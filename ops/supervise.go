package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/await"
	"github.com/zooctl/zooctl/internal/zk/session"
)

// The bounds of the interval between two starts of a task. Jitter adds up to a quarter.
const (
	minTaskInterval = 100 * time.Millisecond
	maxTaskInterval = 8 * time.Second
)

// A Task is a part of a service that uses a session until ctx is done. Other tasks share the session, so a task must
// release its locks before it returns, and must not close c.
type Task func(ctx context.Context, c *Conn) error

// Supervise keeps a session open and runs each task in its own goroutine, until ctx is done. It then waits for the
// tasks, closes the session, and returns the cause of ctx. During that shutdown, it gives the session up if no server
// has been reachable for cfg.ConnectTimeout.
//
// A task that returns, even with nil, is restarted on the same session, after a backoff of up to 10 seconds. If the
// session expires, or no server is reachable for a session timeout, Supervise cancels all tasks, waits for them, and
// restarts them on a new session. It reports restarts and outages to cfg.OnMessage, or else to the standard logger.
//
// Supervise waits for the first session as [Dial] does, or indefinitely if cfg.StartTimeout is zero. It fails at once if
// the settings are wrong, as with a rejected login. After the first session, it retries every error.
func Supervise(ctx context.Context, cfg Config, tasks ...Task) error {
	// Silent retries would hide a mistake such as a wrong ACL.
	if cfg.OnMessage == nil {
		cfg.OnMessage = func(line string) { log.Print("zookeeper: ", line) }
	}
	cfg.StartTimeout = cmp.Or(cfg.StartTimeout, math.MaxInt64)

	s := &supervisor{cfg: cfg, tasks: tasks}
	sessions := session.Loop[*Conn]{
		Dial:     s.dial,
		IsLost:   func(*Conn, error) bool { return true },
		OnChange: s.reportChange,
	}
	defer sessions.Close()

	return sessions.Run(ctx, func(c *Conn) error { return s.runTasks(ctx, c) })
}

// supervisor is one call of Supervise.
type supervisor struct {
	cfg        Config
	tasks      []Task
	hadSession bool
}

// dial opens a session for a [session.Loop].
func (s *supervisor) dial(ctx context.Context, waiting func(error)) (*Conn, error) {
	ctx, giveUp := context.WithCancelCause(ctx)
	defer giveUp(nil)

	// Dial keeps waiting for a server that is down, even if the others have rejected the settings.
	isFirst := !s.hadSession
	onOutage := func(why error) {
		if isFirst && ctx.Err() == nil && IsSettingsError(why) {
			giveUp(why)
		} else {
			waiting(why)
		}
	}

	cfg := s.cfg
	cfg.Starting = callBoth(onOutage, cfg.Starting)
	cfg.NoServer = callBoth(onOutage, cfg.NoServer)

	c, err := dialAndLogIn(ctx, cfg)
	switch {
	case err == nil:
		s.hadSession = true
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case !isFirst && !errors.Is(err, ErrNoServer):
		err = fmt.Errorf("%w: %w", ErrNoServer, err) // the loop retries only this error
	}
	return c, err
}

// callBoth returns a function that calls first, and then second unless that is nil.
func callBoth(first, second func(error)) func(error) {
	return func(err error) {
		first(err)
		if second != nil {
			second(err)
		}
	}
}

// dialAndLogIn is like Dial, but also fails if the servers reject a scheme in cfg.Auth. Dial does not wait for that
// reply.
func dialAndLogIn(ctx context.Context, cfg Config) (*Conn, error) {
	c, err := Dial(ctx, cfg)
	if err != nil || len(cfg.Auth) == 0 {
		return c, err
	}

	_ = c.Sync(ctx, "/") // the tasks deal with other errors
	if err := c.Err(); errors.Is(err, ErrNoAuth) {
		_ = c.Close() // the session has already ended
		return nil, c.connectError(err)
	}
	return c, nil
}

func (s *supervisor) reportChange(c session.Change) {
	if c.State != session.Connected || c.Outage > 0 {
		s.cfg.OnMessage(c.String())
	}
}

// runTasks keeps the tasks running until the session ends or ctx is done. It returns when all have stopped.
func (s *supervisor) runTasks(ctx context.Context, c *Conn) error {
	work, stop := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	for _, task := range s.tasks {
		running.Go(func() { s.repeat(work, c, task) })
	}

	// A recipe gives up its cleanup after a session timeout. A session survives an outage of the whole ensemble, and
	// so would the claim that its task has failed to release.
	c.abandonAfterOutage(ctx, c.SessionTimeout())
	stop(c.Err())

	// The cleanup must not delay a shutdown for that long. The goroutine exits when the session is closed.
	go c.abandonAfterOutage(c.ctx, c.cfg.ConnectTimeout)
	running.Wait()

	return cmp.Or(context.Cause(ctx), c.Err())
}

// repeat runs task again and again, until the session ends or ctx is done.
func (s *supervisor) repeat(ctx context.Context, c *Conn, task Task) {
	for interval := minTaskInterval; ; interval = min(2*interval, maxTaskInterval) {
		began := time.Now()
		err := task(ctx, c)
		if ctx.Err() != nil || c.Err() != nil {
			return
		}

		if err == nil {
			s.cfg.OnMessage("restarting a task that has returned without an error")
		} else {
			s.cfg.OnMessage("restarting a task: " + err.Error())
		}

		if time.Since(began) > maxTaskInterval {
			interval = minTaskInterval
		}
		if !await.Sleep(ctx, await.Jitter(interval)-time.Since(began)) {
			return
		}
	}
}

// abandonAfterOutage blocks until the session ends or ctx is done. It ends the session once an outage has lasted for
// limit. Unlike Close, it tells no server, so no lock is released while a task may still rely on it.
func (c *Conn) abandonAfterOutage(ctx context.Context, limit time.Duration) {
	for ctx.Err() == nil && c.Err() == nil {
		c.mu.Lock()
		changed := c.changed
		isConnected := c.liveTransport != nil
		outage := MonotonicNow() - c.outageStart
		c.mu.Unlock()

		var timeout <-chan time.Time
		if !isConnected {
			timeout = time.After(limit - outage)
		}

		select {
		case <-timeout:
			c.markEnded(ErrSessionExpired)
		case <-changed:
		case <-c.Lost():
		case <-ctx.Done():
		}
	}
}
