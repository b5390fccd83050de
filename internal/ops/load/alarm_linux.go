package load

import (
	"context"
	"os"
	"time"

	"golang.org/x/sys/unix"

	"github.com/zooctl/zooctl/internal/await"
)

// alarm wakes a worker at a request's scheduled time, using a timerfd. Go's timers can be a millisecond late
// while the program waits on sockets. Evenly spaced requests would then be sent in bursts and queue at the
// servers.
type alarm struct {
	timer *os.File // nil if timerfd is unavailable
	fd    int      // kept separately, because File.Fd would switch the file to blocking mode
	stop  func() bool
}

// newAlarm returns an alarm whose waits are interrupted when ctx is done.
func newAlarm(ctx context.Context) *alarm {
	fd, err := unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK|unix.TFD_CLOEXEC)
	if err != nil {
		return &alarm{}
	}
	clock := os.NewFile(uintptr(fd), "timer")
	return &alarm{clock, fd, context.AfterFunc(ctx, func() { _ = clock.SetReadDeadline(time.Now()) })}
}

// wait sleeps for d. It returns false if ctx is done first.
func (a *alarm) wait(ctx context.Context, d time.Duration) bool {
	if a.timer == nil || unix.TimerfdSettime(a.fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(d))}, nil) != nil {
		return await.Sleep(ctx, d)
	}
	_, err := a.timer.Read(make([]byte, 8))
	return err == nil
}

func (a *alarm) close() {
	if a.timer != nil {
		a.stop()
		_ = a.timer.Close() // a timer has no data to lose
	}
}
