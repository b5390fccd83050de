package load

import (
	"context"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/await"
)

// alarm wakes a worker at the planned time of a request. Go's own timers are up to a millisecond late in a
// program that waits for sockets: requests that are planned one after the other would go out together, and wait
// for each other at the servers.
type alarm struct {
	clock *os.File // nil without one
	fd    int      // the clock's: asking the file for it would make reads block
	stop  func() bool
}

// newAlarm returns an alarm that ends with ctx.
func newAlarm(ctx context.Context) *alarm {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return &alarm{}
	}
	clock := os.NewFile(uintptr(fd), "timer")
	return &alarm{clock, fd, context.AfterFunc(ctx, func() { _ = clock.SetReadDeadline(time.Now()) })}
}

// wait returns false if the context has ended.
func (a *alarm) wait(ctx context.Context, d time.Duration) bool {
	if a.clock == nil || unix.TimerfdSettime(a.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil) != nil {
		return await.Pause(ctx, d)
	}
	_, err := a.clock.Read(make([]byte, 8))
	return err == nil
}

func (a *alarm) close() {
	if a.clock != nil {
		a.stop()
		_ = a.clock.Close() // nothing is lost
	}
}
