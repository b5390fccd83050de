package session_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/zk/session"
)

type fakeLink struct {
	isDown  bool
	changed chan struct{}
}

func (*fakeLink) SessionTimeout() time.Duration { return 4 * time.Second }
func (l *fakeLink) Connected() bool             { return !l.isDown }
func (l *fakeLink) Changed() <-chan struct{}    { return l.changed }

func TestStallCountsOnlyConsecutiveFailuresWhileConnected(t *testing.T) {
	// Each character takes a second: x is a failure, + a success, | starts or ends an outage, and . is idle.
	for events, want := range map[string]bool{
		"xxxx": false, "xxxxx": true, "xxxx+xxxx": false, "xx|xxxxxx|xx": false, "xxx|x|xxx": true, "x.........x": false,
	} {
		synctest.Test(t, func(t *testing.T) {
			var stall session.Stall
			link, got := &fakeLink{}, false
			for _, event := range events {
				switch time.Sleep(time.Second); event {
				case 'x':
					got = stall.Fail(link)
				case '+':
					stall.Reset()
				case '|':
					link.isDown, link.changed = !link.isDown, make(chan struct{})
				}
			}

			assert.Equal(t, want, got, "Fail() after %s", events)
		})
	}
}

func TestTimeLimitReportsTheFaultOfAProcessThatStandsAside(t *testing.T) {
	errDenied, errTimeout := errors.New("denied"), errors.New("timeout")
	for name, c := range map[string]struct {
		repaired, interrupted bool
		want                  error
	}{
		"still denied": {want: errDenied},
		"repaired":     {repaired: true, want: errTimeout},
		"interrupted":  {interrupted: true, want: context.Canceled},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, errTimeout)
			defer cancel()
			if c.interrupted {
				time.AfterFunc(time.Second, cancel)
			}

			err := newScriptedLoop(nil).Run(ctx, func(conn *fakeConn) error {
				if conn.id == 1 {
					return &session.StalledError[*fakeConn]{Err: errDenied, MayRejoin: func(context.Context, *fakeConn) bool { return c.repaired }}
				}
				<-ctx.Done()
				return context.Cause(ctx)
			})

			assert.Equal(t, c.want, err, "%s: result of Run", name)
		})
	}
}
