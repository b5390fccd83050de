//go:build linux || darwin || windows

package shell

import (
	"bytes"
	"context"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// terminal is the ConsoleParser for go-prompt. The library's own one cannot restore the settings of the
// terminal, because it changes the copy that it has saved.
type terminal struct {
	keyboard *input.Keyboard
	size     prompt.WinSize // at the last read; only where no signal tells of a change

	reads atomic.Bool   // the library has read a key
	next  chan struct{} // a token for each further key

	mu         sync.Mutex
	keys       keys
	injected   []string    // keys that the shell generates
	pasted     []string    // texts that the editor has yet to insert
	gone       bool        // the terminal was closed
	held       bool        // one of holds is not processed yet
	searching  bool        // Enter accepts the line that Ctrl-R has found
	choosing   bool        // a suggestion may be selected, so the next Tab selects the next one
	addedSlash bool        // Tab has added a / to a word, so ignore a typed one
	waiting    *time.Timer // the end of the wait for suggestions after Tab
	paused     bool        // read no key until the library starts again
}

func openTerminal(f *os.File) (*terminal, error) {
	keyboard, err := input.OpenKeyboard(f)
	if err != nil {
		return nil, err
	}
	return &terminal{keyboard: keyboard, next: make(chan struct{}, maxAhead)}, nil
}

// close restores the terminal.
func (t *terminal) close() {
	_ = t.TearDown() // cannot fail
	t.keyboard.Close()
}

// Setup sets the terminal to raw mode.
func (t *terminal) Setup() error {
	t.mu.Lock()
	t.paused, t.held = false, false
	t.pasted = nil // the library has dropped the keys that it had read ahead
	t.mu.Unlock()
	t.reads.Store(false)
	for len(t.next) > 0 { // tokens that the last line has not used
		<-t.next
	}
	t.releaseDelayed()
	t.inject(wakeKey) // see awaitKey
	t.size = *t.GetWinSize()
	t.keyboard.Raw()
	_, _ = os.Stdout.WriteString(markPastes)
	return nil
}

// TearDown restores the original settings. Text that was typed ahead stays.
func (t *terminal) TearDown() error {
	_, _ = os.Stdout.WriteString(unmarkPastes) // commands read pasted text without marks
	t.keyboard.Restore()
	return nil
}

// restoreOnPanic restores the terminal if ask panics: it runs in the background, so a panic ends the program.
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

// GetWinSize returns the size of the window, or a default.
func (t *terminal) GetWinSize() *prompt.WinSize {
	columns, rows := t.keyboard.Size()
	if columns == 0 || rows == 0 {
		return &prompt.WinSize{Row: 24, Col: 80}
	}
	return &prompt.WinSize{Row: uint16(rows), Col: uint16(columns)}
}

// maxAhead is larger than the number of keys that the library reads ahead.
const maxAhead = 1024

// Read returns the next key, or a zero byte if there is none yet.
func (t *terminal) Read() ([]byte, error) {
	key := t.read()
	if key[0] != 0 && t.reads.Swap(true) {
		t.next <- struct{}{}
	}
	return key, nil
}

// awaitKey waits until the library has processed a key that Read has returned. Without it, the library checks
// for keys every 10 ms, and shows them late. The library calls it only after drawing, so its first key is one
// that the shell generates.
func (t *terminal) awaitKey() {
	if t.reads.Load() {
		<-t.next
		time.Sleep(handOver)
	}
}

// handOver is longer than the library takes to receive a key from Read.
const handOver = 50 * time.Microsecond

// restPause limits the wait for the rest of a key.
const restPause = 50 * time.Millisecond

// read waits for a key or a wake-up.
func (t *terminal) read() []byte {
	if key, ok := t.ready(false); ok {
		return key
	}
	pause := time.Duration(-1)
	if t.isPartial() {
		pause = restPause
	}
	b := make([]byte, 4096)
	n, woken, err := t.keyboard.Read(b, pause)
	if err != nil {
		t.hangUp()
	}
	if !signalsResize && *t.GetWinSize() != t.size {
		t.size = *t.GetWinSize()
		t.inject(leaveKey)
	}
	t.mu.Lock()
	t.keys.add(b[:n])
	t.mu.Unlock()
	t.readPaste(n)
	key, _ := t.ready(n == 0 && !woken)
	return key
}

// A read of more than pasteSize bytes is part of pasted text. The rest follows within pastePause.
const (
	pasteSize  = 1000
	pastePause = 5 * time.Millisecond
)

// readPaste reads the rest of pasted text after n bytes. The library redraws the line for each key, so many
// small parts would be slow.
func (t *terminal) readPaste(n int) {
	b := make([]byte, 4096)
	for n > pasteSize || (n > 0 && t.inPaste()) {
		n, _, _ = t.keyboard.Read(b, pastePause) // the next read reports an error; ready finds the key of a wake-up
		t.mu.Lock()
		t.keys.add(b[:n])
		t.mu.Unlock()
	}
}

// ready returns the next available key. After a key that ends the library's reading, it returns none, without
// waiting, until the library starts again: otherwise the library would lose keys that it has read ahead. timedOut
// reports whether the rest of a partial key would have come by now.
func (t *terminal) ready(timedOut bool) ([]byte, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.paused || t.held {
		return []byte{0}, true
	}
	if !timedOut && !t.gone && t.keys.inPaste() { // leaving raw mode now would damage the rest of the text
		return []byte{0}, false
	}
	if t.choosing { // a redraw would accept the selected suggestion
		t.injected = slices.DeleteFunc(t.injected, func(key string) bool { return key == wakeKey })
	}
	var key []byte
	pressed := len(t.injected) > 0
	if pressed {
		key = []byte(t.injected[0])
		t.injected = t.injected[1:]
	} else if t.waiting == nil {
		key = t.typed(timedOut)
	}
	if !pressed {
		key = t.translate(key)
	}
	if len(key) == 0 {
		return []byte{0}, false
	}
	t.choosing = key[0] == '\t' || (t.choosing && chooses[string(key)])
	t.held = holds[string(key)]
	t.paused = key[0] == '\r' || key[0] == keyStop || string(key) == leaveKey
	return key, true
}

// translate replaces a typed key whose meaning depends on the search or the menu.
func (t *terminal) translate(key []byte) []byte {
	switch k := string(key); {
	case k == "\t" && !t.choosing:
		return []byte(tabKey)
	case k == keyDown && !t.choosing:
		return []byte(downKey)
	case k == keyUp && t.searching:
		return []byte{keySearch}
	case k == "\r" && t.searching:
		return []byte(foundKey)
	}
	return key
}

// chooses are the keys besides Tab that select another suggestion: the arrows up and down, and Shift-Tab.
var chooses = map[string]bool{keyUp: true, keyDown: true, "\x1b[Z": true}

// holds are the keys whose action may generate a key or change later ones, and ends with a call of release.
var holds = map[string]bool{"\t": true, tabKey: true, string(rune(keySearch)): true, foundKey: true, pasteBegin: true, downKey: true, editorKey: true}

// typed returns the next typed key. It skips a slash if Tab has already added one.
func (t *terminal) typed(timedOut bool) []byte {
	key := t.keys.next(timedOut)
	if t.addedSlash && len(key) > 0 {
		t.addedSlash = false
		key = bytes.TrimPrefix(key, []byte("/"))
	}
	if text, ok := bytes.CutPrefix(key, []byte(pasteBegin)); ok {
		t.pasted = append(t.pasted, string(text))
		return []byte(pasteBegin)
	}
	return key
}

// takePasted returns the text that belongs to the oldest key pasteBegin.
func (t *terminal) takePasted() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	text := t.pasted[0]
	t.pasted = slices.Delete(t.pasted, 0, 1)
	return text
}

func (t *terminal) inPaste() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.keys.inPaste()
}

// tabTimeout limits the time that keys after Tab wait for suggestions, since they belong after the completed
// text.
const tabTimeout = 500 * time.Millisecond

// delayKeys delays the following keys until releaseDelayed is called, or for tabTimeout.
func (t *terminal) delayKeys() {
	t.releaseDelayed()
	t.mu.Lock()
	defer t.mu.Unlock()
	t.waiting = time.AfterFunc(tabTimeout, t.releaseDelayed)
}

// releaseDelayed releases the delayed keys, and discards repeated Tabs.
func (t *terminal) releaseDelayed() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting != nil {
		t.waiting.Stop()
		t.waiting = nil
		t.keys.pending = bytes.TrimLeft(t.keys.pending, "\t")
		t.wake()
	}
}

// swallowSlash records that Tab adds a slash to the word.
func (t *terminal) swallowSlash() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.addedSlash = true
}

// inject generates a key, unless the same one is pending.
func (t *terminal) inject(key string) {
	t.mu.Lock()
	if !slices.Contains(t.injected, key) {
		t.injected = append(t.injected, key)
	}
	t.mu.Unlock()
	t.wake()
}

// wake ends the wait for a key.
func (t *terminal) wake() { t.keyboard.Wake() }

// release allows reading the keys after one of holds. searching means that Enter accepts the line that was
// found.
func (t *terminal) release(searching bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.held, t.searching = false, searching
}

func (t *terminal) hangUp() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.gone = true
	t.injected = []string{leaveKey}
}

// isPartial reports whether the input ends with an incomplete key.
func (t *terminal) isPartial() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.keys.pending) > 0
}

func (t *terminal) isGone() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.gone
}
