//go:build linux || darwin || windows

package shell

import (
	"context"
	"math"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// terminal queues the user's keys, and implements go-prompt's ConsoleParser. go-prompt's own parser cannot restore the
// terminal settings, because it modifies its saved copy.
//
// go-prompt calls Read in a separate goroutine, which would read ahead. Read therefore only returns the keys that the
// editor passes to handOver, one at a time.
type terminal struct {
	keyboard *input.Keyboard
	handoff  chan string   // carries a key from handOver to Read
	ended    chan struct{} // closed when go-prompt's Input is about to return
	reading  atomic.Bool   // go-prompt has called Read since Setup

	// Only the editor's goroutine uses these fields.
	keys       keyDecoder
	lastInput  time.Time // when the last byte arrived
	pasted     string    // the text of the latest pasteBegin key
	hungUp     bool      // the terminal was closed
	addedSlash bool      // Tab has added a / to a word, so ignore a typed one

	mu           sync.Mutex
	injectedKeys []string // keys that the shell generates
}

func openTerminal(f *os.File) (*terminal, error) {
	keyboard, err := input.OpenKeyboard(f)
	if err != nil {
		return nil, err
	}
	return &terminal{keyboard: keyboard, handoff: make(chan string)}, nil
}

// close restores the terminal.
func (t *terminal) close() {
	t.restore()
	t.keyboard.Close()
}

// makeRaw sets the terminal to raw mode and queues the input that was typed ahead. If the terminal may have truncated
// that input, makeRaw discards all of it and returns an error.
func (t *terminal) makeRaw() error {
	t.keyboard.Raw()
	_, _ = os.Stdout.WriteString(enableBracketedPaste)

	b := make([]byte, readSize)
	n, _, _ := t.keyboard.Read(b, 0) // the next read returns the error again
	if !input.MayBeTruncated(b[:n]) {
		t.queue(b[:n])
		return nil
	}

	t.keys = keyDecoder{}
	var err error
	for woken := false; err == nil && (n > 0 || woken); {
		n, woken, err = t.keyboard.Read(b, input.PasteGap)
	}
	return input.ErrTruncated
}

// restore restores the original terminal settings without discarding type-ahead input.
func (t *terminal) restore() {
	_, _ = os.Stdout.WriteString(disableBracketedPaste) // commands that read the terminal must not see paste markers
	t.keyboard.Restore()
}

// Setup is called at the start of go-prompt's Input.
func (t *terminal) Setup() error {
	t.ended = make(chan struct{})
	t.reading.Store(false)
	return nil
}

// TearDown does nothing, because the terminal must stay in raw mode between the lines of a statement.
func (*terminal) TearDown() error { return nil }

// restoreOnPanic wraps ask so that a panic restores the terminal. ask runs in its own goroutine, where a
// panic terminates the process.
func (t *terminal) restoreOnPanic(ask func(context.Context, []string) []Suggestion) func(context.Context, []string) []Suggestion {
	if ask == nil {
		return nil
	}
	return func(ctx context.Context, words []string) []Suggestion {
		returned := false
		defer func() {
			if !returned {
				t.restore()
			}
		}()
		list := ask(ctx, words)
		returned = true
		return list
	}
}

// GetWinSize reports a huge window to go-prompt, which would otherwise refuse to render a long line. See [writer].
func (*terminal) GetWinSize() *prompt.WinSize {
	return &prompt.WinSize{Row: math.MaxUint16, Col: math.MaxUint16}
}

// windowSize returns the size of the window, or a default.
func (t *terminal) windowSize() (columns, rows int) {
	columns, rows = t.keyboard.Size()
	if columns == 0 || rows == 0 {
		return 80, 24
	}
	return columns, rows
}

// Read returns the next key, or a zero byte if go-prompt is waiting for its reading goroutine to exit.
func (t *terminal) Read() ([]byte, error) {
	if !t.reading.Swap(true) {
		return []byte(redrawKey), nil // the editor gets control after each redraw
	}
	select {
	case key := <-t.handoff:
		return []byte(key), nil
	case <-t.ended:
		return []byte{0}, nil
	}
}

// handOver passes a key to go-prompt.
func (t *terminal) handOver(key string) {
	t.handoff <- key
	time.Sleep(handoffDelay)
}

// handoffDelay allows time for a key returned by Read to reach go-prompt's main loop. If that loop finds no key, it
// sleeps for 10 ms, which delays the echo.
const handoffDelay = 50 * time.Microsecond

const (
	// escapeTimeout is the pause after which an escape byte counts as the Esc key.
	escapeTimeout = 50 * time.Millisecond
	noTimeout     = time.Duration(-1)
	readSize      = 4096
)

// A read of more than minPasteBytes is assumed to be part of a paste. The rest of the paste is expected
// within pasteTimeout.
const (
	minPasteBytes = 1000
	pasteTimeout  = 5 * time.Millisecond
)

// readInput waits up to timeout for input or a wake-up, and queues the input. It reads a whole paste at once, because
// redrawing the line after each piece would be slow.
func (t *terminal) readInput(timeout time.Duration) {
	ambiguous := t.keys.awaitsPause()
	if ambiguous && timeout != 0 {
		timeout = escapeTimeout
	}

	b := make([]byte, readSize)
	n, woken, err := t.keyboard.Read(b, timeout)
	t.hungUp = t.hungUp || err != nil
	if ambiguous && n == 0 && !woken && time.Since(t.lastInput) >= escapeTimeout {
		t.keys.pause()
	}

	for t.queue(b[:n]); n > minPasteBytes || (n > 0 && t.keys.inPaste()); t.queue(b[:n]) {
		n, _, _ = t.keyboard.Read(b, pasteTimeout) // the next read returns the error again
	}
}

func (t *terminal) queue(b []byte) {
	if len(b) > 0 {
		t.keys.add(b)
		t.lastInput = time.Now()
	}
}

// takeTyped dequeues a typed key, or returns "". It skips a slash if Tab has already added one.
func (t *terminal) takeTyped() string {
	t.keys.skipToInterrupt()
	key := string(t.keys.next())
	if t.addedSlash && key != "" {
		t.addedSlash = false
		key = strings.TrimPrefix(key, "/")
		if key == "" {
			return t.takeTyped()
		}
	}

	if text, ok := strings.CutPrefix(key, pasteBegin); ok {
		t.pasted = text
		return pasteBegin
	}

	// go-prompt would replace the bytes of another encoding, such as Latin-1, with U+FFFD.
	if key != "" && isText(key[0]) {
		return toEditor(key)
	}
	return key
}

// takeInjected dequeues a synthetic key, or returns "".
func (t *terminal) takeInjected() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case t.hungUp:
		return exitInputKey
	case len(t.injectedKeys) == 0:
		return ""
	}

	key := t.injectedKeys[0]
	t.injectedKeys = t.injectedKeys[1:]
	if key == interruptSignalKey {
		t.keys = keyDecoder{}
		return string(rune(keyInterrupt))
	}
	return key
}

func (t *terminal) hasInjected() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hungUp || len(t.injectedKeys) > 0
}

// inject queues a synthetic key, unless the same key is already queued.
func (t *terminal) inject(key string) {
	t.mu.Lock()
	if !slices.Contains(t.injectedKeys, key) {
		t.injectedKeys = append(t.injectedKeys, key)
	}
	t.mu.Unlock()
	t.wake()
}

// wake interrupts a blocked keyboard read.
func (t *terminal) wake() { t.keyboard.Wake() }
