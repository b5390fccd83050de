package holding

import (
	"fmt"
	"math/bits"
	"time"

	"github.com/zooctl/zooctl/recipes/runner"
)

// crashLoopWindow is the time within which another exit counts as part of a crash loop.
const crashLoopWindow = 30 * time.Second

// restartLog reports a candidate's takeovers and the exits of its command. In a crash loop, it reports only
// the first, second, fourth, eighth exit and so on, and the takeovers that follow them.
type restartLog struct {
	notice     func(string)
	lastExit   string
	lastExitAt time.Time
	count      uint // exits in the current crash loop
}

func (l *restartLog) isMuted() bool {
	return bits.OnesCount(l.count) > 1 && time.Since(l.lastExitAt) < crashLoopWindow
}

// reportTakeover reports a takeover. In a crash loop, it does so only if the command keeps running. Call done
// when the command has exited.
func (l *restartLog) reportTakeover(path string) (done func()) {
	text := "became the leader of " + path
	if !l.isMuted() {
		l.notice(text + "; starting the command")
		return func() {}
	}
	text += fmt.Sprintf(" %v ago, after %s", crashLoopWindow, l.lastExit)
	timer := time.AfterFunc(crashLoopWindow, func() { l.notice(text) })
	return func() { timer.Stop() }
}

func (l *restartLog) reportExit(o runner.Outcome) {
	if time.Since(l.lastExitAt) >= crashLoopWindow {
		l.count = 0
	}

	l.lastExit, l.lastExitAt = fmt.Sprintf("the command exited with code %d", o.Code), time.Now()
	if o.Signal != 0 {
		l.lastExit += fmt.Sprintf(" (signal: %v)", o.Signal)
	}
	l.count++
	if l.count > 1 {
		l.lastExit += fmt.Sprintf(" (%d exits in a row)", l.count)
	}

	if !l.isMuted() {
		l.notice(l.lastExit + "; rejoining the election")
	}
}
