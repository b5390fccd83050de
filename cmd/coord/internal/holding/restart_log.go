package holding

import (
	"fmt"
	"math/bits"
	"time"

	"github.com/zooctl/zooctl/recipes/runner"
)

// crashLoopWindow is the time within which an identical exit counts as a repetition.
const crashLoopWindow = 30 * time.Second

// restartLog reports a candidate's takeovers and the exits of its command. In a crash loop, it reports only
// the first, second, fourth, eighth exit and so on, and the takeovers that follow them.
type restartLog struct {
	notice     func(string)
	lastExit   string
	lastExitAt time.Time
	count      uint // consecutive identical exits
}

func (l *restartLog) isMuted() bool {
	return bits.OnesCount(l.count) > 1 && time.Since(l.lastExitAt) < crashLoopWindow
}

func (l *restartLog) reportTakeover(path string) {
	if !l.isMuted() {
		l.notice("became the leader of " + path + "; starting the command")
	}
}

func (l *restartLog) reportExit(o runner.Outcome) {
	text := fmt.Sprintf("the command exited with code %d", o.Code)
	if o.Signal != 0 {
		text += fmt.Sprintf(" (signal: %v)", o.Signal)
	}
	if text != l.lastExit || time.Since(l.lastExitAt) >= crashLoopWindow {
		l.count = 0
	}
	l.lastExit, l.lastExitAt = text, time.Now()
	if l.count++; l.count > 1 {
		text += fmt.Sprintf(", %d times in a row", l.count)
	}
	if !l.isMuted() {
		l.notice(text + "; rejoining the election")
	}
}
