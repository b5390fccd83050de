//go:build linux || darwin || windows

package shell

import (
	"bytes"
	"context"
	"math"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// terminal implements go-prompt's ConsoleParser. go-prompt's own parser cannot restore the terminal settings,
// because it modifies its saved copy.
type terminal struct {
	keyboard      *input.Keyboard
	columns, rows int // the size at the last read, to detect resizes without SIGWINCH

	firstKeyDelivered atomic.Bool   // Read has returned a key since Setup
	keyReady          chan struct{} // receives a token for each key after the first; see awaitKey

	mu                 sync.Mutex
	keys               keyDecoder
	injectedKeys       []string    // keys that the shell generates
	pendingPastes      []string    // texts that the editor has yet to insert
	hungUp             bool        // the terminal was closed
	awaitingKeyHandler bool        // a key in blockingKeys is still being handled
	inHistorySearch    bool        // Enter accepts the line that Ctrl-R has found
	hasSelection       bool        // a suggestion is selected, so Tab, Up and Down move the selection
	menuHasColumns     bool        // the menu has several columns, so Left and Right move the selection too
	addedSlash         bool        // Tab has added a / to a word, so ignore a typed one
	delayTimer         *time.Timer // non-nil while keys are delayed after Tab; see delayKeys
	awaitingSetup      bool        // return no keys until the next Setup
}

func openTerminal(f *os.File) (*terminal, error) {
	keyboard, err := input.OpenKeyboard(f)
	if err != nil {
		return nil, err
	}
	return &terminal{keyboard: keyboard, keyReady: make(chan struct{}, maxReadAheadKeys)}, nil
}

// close restores the terminal.
func (t *terminal) close() {
	_ = t.TearDown() // cannot fail
	t.keyboard.Close()
}

// Setup sets the terminal to raw mode.
func (t *terminal) Setup() error {
	t.mu.Lock()
	t.awaitingSetup, t.awaitingKeyHandler = false, false
	t.pendingPastes = nil // go-prompt has dropped the keys that it read ahead
	t.mu.Unlock()
	t.firstKeyDelivered.Store(false)
	for len(t.keyReady) > 0 { // drain the tokens left over from the previous line
		<-t.keyReady
	}
	t.releaseDelayed()
	t.inject(redrawKey) // see awaitKey
	t.updateSize()
	t.keyboard.Raw()
	_, _ = os.Stdout.WriteString(enableBracketedPaste)
	return nil
}

// TearDown restores the original terminal settings without discarding type-ahead input.
func (t *terminal) TearDown() error {
	_, _ = os.Stdout.WriteString(disableBracketedPaste) // commands that read the terminal must not see paste markers
	t.keyboard.Restore()
	return nil
}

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
				_ = t.TearDown() // cannot fail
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
	if columns, rows = t.keyboard.Size(); columns == 0 || rows == 0 {
		return 80, 24
	}
	return columns, rows
}

// updateSize records the size of the window, and reports whether it has changed.
func (t *terminal) updateSize() bool {
	columns, rows := t.columns, t.rows
	t.columns, t.rows = t.windowSize()
	return t.columns != columns || t.rows != rows
}

// maxReadAheadKeys is the capacity of terminal.keyReady. It is larger than the number of keys that go-prompt
// reads ahead, so that sending on that channel never blocks.
const maxReadAheadKeys = 1024

// Read returns the next key, or a zero byte if there is none yet.
func (t *terminal) Read() ([]byte, error) {
	key := t.read()
	if key[0] != 0 && t.firstKeyDelivered.Swap(true) {
		t.keyReady <- struct{}{}
	}
	return key, nil
}

// awaitKey blocks go-prompt's main loop until Read has returned another key. Left alone, that loop polls
// every 10 ms, which delays the echo. awaitKey is reached only after a redraw, so Setup injects a first key
// to trigger one.
func (t *terminal) awaitKey() {
	if t.firstKeyDelivered.Load() {
		<-t.keyReady
		time.Sleep(handoffDelay)
	}
}

// handoffDelay allows time for a key returned by Read to reach go-prompt's main loop.
const handoffDelay = 50 * time.Microsecond

// escapeTimeout limits the wait for the rest of an incomplete key sequence.
const escapeTimeout = 50 * time.Millisecond

// read waits for a key or a wake-up.
func (t *terminal) read() []byte {
	if key, ok := t.nextKey(false); ok {
		return key
	}
	pause := time.Duration(-1)
	if t.hasPendingInput() {
		pause = escapeTimeout
	}
	b := make([]byte, 4096)
	n, woken, err := t.keyboard.Read(b, pause)
	if err != nil {
		t.hangUp()
	}
	if !hasResizeSignal && t.updateSize() {
		t.inject(exitInputKey)
	}
	t.mu.Lock()
	t.keys.add(b[:n])
	t.mu.Unlock()
	t.readPaste(n)
	key, _ := t.nextKey(n == 0 && !woken)
	return key
}

// A read of more than minPasteBytes is assumed to be part of a paste. The rest of the paste is expected
// within pasteTimeout.
const (
	minPasteBytes = 1000
	pasteTimeout  = 5 * time.Millisecond
)

// readPaste reads the rest of a paste after an initial read of n bytes. go-prompt redraws the line for each
// key, so delivering the paste in many pieces would be slow.
func (t *terminal) readPaste(n int) {
	b := make([]byte, 4096)
	for n > minPasteBytes || (n > 0 && t.inPaste()) {
		n, _, _ = t.keyboard.Read(b, pasteTimeout) // ignore the error, which the next read returns again, and a wake-up, since nextKey checks for injected keys
		t.mu.Lock()
		t.keys.add(b[:n])
		t.mu.Unlock()
	}
}

// nextKey returns the next injected or typed key, or a zero byte if there is none. The second result is false
// if the caller should wait for more input.
//
// After a key that makes go-prompt's Input return, nextKey delivers no keys until the next Setup, because
// go-prompt would read them ahead and lose them. timedOut is set if the wait for the rest of a partial key
// has expired.
func (t *terminal) nextKey(timedOut bool) ([]byte, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.awaitingSetup || t.awaitingKeyHandler {
		return []byte{0}, true
	}
	if !timedOut && !t.hungUp && t.keys.inPaste() { // deliver no key during a paste: it could make Input return and leave raw mode before the rest is read
		return []byte{0}, false
	}
	if t.hasSelection { // a redraw would accept the selected suggestion
		t.injectedKeys = slices.DeleteFunc(t.injectedKeys, func(key string) bool { return key == redrawKey })
	}
	var key []byte
	pressed := len(t.injectedKeys) > 0
	if pressed {
		key = []byte(t.injectedKeys[0])
		t.injectedKeys = t.injectedKeys[1:]
	} else if t.delayTimer == nil {
		key = t.nextTypedKey(timedOut)
	}
	if !pressed {
		key = t.translate(key)
	}
	if len(key) == 0 {
		return []byte{0}, false
	}
	t.hasSelection = false // the handler of a menu key sets it again
	t.awaitingKeyHandler = blockingKeys[string(key)] || menuMoves[string(key)] != nil
	t.awaitingSetup = key[0] == '\r' || key[0] == keySuspend || string(key) == exitInputKey
	return key, true
}

// translate replaces a typed key whose meaning depends on the search or the menu.
func (t *terminal) translate(key []byte) []byte {
	switch k := string(key); {
	case k == "\t" && !t.hasSelection:
		return []byte(firstTabKey)
	case k == keyDown && !t.hasSelection:
		return []byte(unselectedDownKey)
	case k == keyDown:
		return []byte(nextEntryKey)
	case k == keyUp && t.hasSelection, k == keyShiftTab:
		return []byte(previousEntryKey)
	case k == keyRight && t.hasSelection && t.menuHasColumns:
		return []byte(nextColumnKey)
	case k == keyLeft && t.hasSelection && t.menuHasColumns:
		return []byte(previousColumnKey)
	case k == keyPageDown:
		return []byte(nextPageKey)
	case k == keyPageUp:
		return []byte(previousPageKey)
	case k == keyUp:
		return []byte(unselectedUpKey)
	case k == "\r" && t.inHistorySearch:
		return []byte(acceptMatchKey)
	}
	return key
}

// setSelection records whether a suggestion is selected, and whether its menu has several columns.
func (t *terminal) setSelection(choosing, inColumns bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hasSelection, t.menuHasColumns = choosing, inColumns
}

// blockingKeys are the keys whose handlers may inject a key or change the meaning of later keys. No further
// key is delivered until the handler calls unblockKeys. The same applies to the keys in menuMoves.
var blockingKeys = map[string]bool{"\t": true, firstTabKey: true, string(rune(keySearch)): true, acceptMatchKey: true, pasteBegin: true, unselectedUpKey: true, unselectedDownKey: true, editorKey: true}

// nextTypedKey returns the next typed key. It skips a slash if Tab has already added one.
func (t *terminal) nextTypedKey(timedOut bool) []byte {
	key := t.keys.next(timedOut)
	if t.addedSlash && len(key) > 0 {
		t.addedSlash = false
		key = bytes.TrimPrefix(key, []byte("/"))
	}
	if text, ok := bytes.CutPrefix(key, []byte(pasteBegin)); ok {
		t.pendingPastes = append(t.pendingPastes, string(text))
		return []byte(pasteBegin)
	}
	return key
}

// takePasted dequeues the text of the oldest unhandled paste.
func (t *terminal) takePasted() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := t.pendingPastes[0]
	t.pendingPastes = slices.Delete(t.pendingPastes, 0, 1)
	return text
}

func (t *terminal) inPaste() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.keys.inPaste()
}

// tabTimeout limits how long keys typed after Tab are delayed. They wait for the suggestions so that they are
// inserted after the completed text. Tests increase it.
var tabTimeout = 500 * time.Millisecond

// delayKeys delays the following keys until releaseDelayed is called, or for tabTimeout.
func (t *terminal) delayKeys() {
	t.releaseDelayed()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.delayTimer = time.AfterFunc(tabTimeout, t.releaseDelayed)
}

// releaseDelayed releases the delayed keys, and discards repeated Tabs.
func (t *terminal) releaseDelayed() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.delayTimer != nil {
		t.delayTimer.Stop()
		t.delayTimer = nil
		t.keys.pending = bytes.TrimLeft(t.keys.pending, "\t")
		t.wake()
	}
}

// swallowSlash discards the next typed character if it is a slash, because Tab has just inserted one.
func (t *terminal) swallowSlash() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.addedSlash = true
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

// unblockKeys resumes key delivery after a key in blockingKeys. searching reports whether a history search is
// active.
func (t *terminal) unblockKeys(searching bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.awaitingKeyHandler, t.inHistorySearch = false, searching
}

func (t *terminal) hangUp() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.hungUp = true
	t.injectedKeys = []string{exitInputKey}
}

// hasPendingInput reports whether input has been read but not yet delivered as a key.
func (t *terminal) hasPendingInput() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.keys.pending) > 0
}

func (t *terminal) isHungUp() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hungUp
}
