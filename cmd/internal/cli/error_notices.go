package cli

import (
	"slices"
	"sync"
	"time"
)

// ErrorNotice is like [IO.ErrorWarning], but --quiet hides the message.
func (o *IO) ErrorNotice(line string) {
	if !o.Quiet {
		o.ErrorWarning(line)
	}
}

// ErrorWarning is like [IO.Warn] for a message that explains a failure or concerns the command line. If a
// script expects errors as JSON, the message becomes part of the error object, so that stderr can be parsed.
// Without an error, it is printed when the command finishes or after maxNoticeDelay.
func (o *IO) ErrorWarning(line string) {
	if o.Output != "json" || o.stderrIsTerminal() || !o.errorNotices.add(line) {
		o.Warn(line)
		return
	}

	pending := o.errorNotices
	time.AfterFunc(maxNoticeDelay, func() {
		pending.mu.Lock()
		lines := pending.lines
		pending.lines = nil
		pending.mu.Unlock()

		for _, line := range lines {
			o.Warn(line)
		}
	})
}

// maxNoticeDelay keeps a service or a long wait from withholding its warnings.
const maxNoticeDelay = time.Minute

// pendingNotices holds messages until a command's outcome is known. A nil value accepts no messages.
type pendingNotices struct {
	mu     sync.Mutex
	lines  []string
	closed bool
}

// add reports whether it has accepted line.
func (p *pendingNotices) add(line string) bool {
	if p == nil {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.closed && !slices.Contains(p.lines, line) {
		p.lines = append(p.lines, line)
	}
	return !p.closed
}

// close removes and returns the messages, and rejects later ones.
func (p *pendingNotices) close() (lines []string) {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	lines = p.lines
	p.lines = nil
	p.closed = true
	return lines
}
