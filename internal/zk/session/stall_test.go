package session_test

import (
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
