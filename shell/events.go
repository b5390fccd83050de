//go:build linux || darwin || windows

package shell

import (
	"fmt"
	"time"

	"github.com/c-bata/go-prompt"

	"github.com/zooctl/zooctl/internal/completion"
)

// nextKey waits for the next key, and keeps the screen up to date meanwhile. It is called only after the previous key
// has been handled, so the meaning of a key never depends on how early it arrived.
func (e *editor) nextKey() string {
	for timeout := time.Duration(0); ; timeout = noTimeout {
		e.term.readInput(timeout)
		e.handleEvents()
		if key := e.term.takeInjected(); key != "" {
			e.typedText = false
			return key
		}
		if key := e.term.takeTyped(); key != "" {
			e.typedText = isText(key[0])
			e.completer.unhide()
			return e.translate(key)
		}
	}
}

// translate replaces a typed key whose meaning depends on the search or the menu.
func (e *editor) translate(key string) string {
	switch selected := e.hasSelection(); {
	case key == "\t" && !selected:
		return firstTabKey
	case key == keyDown && !selected:
		return unselectedDownKey
	case key == keyDown:
		return nextEntryKey
	case key == keyUp && selected, key == keyShiftTab:
		return previousEntryKey
	case key == keyRight && selected && e.menu.columns > 1:
		return nextColumnKey
	case key == keyLeft && selected && e.menu.columns > 1:
		return previousColumnKey
	case key == keyPageDown:
		return nextPageKey
	case key == keyPageUp:
		return previousPageKey
	case key == keyUp:
		return unselectedUpKey
	case key == "\r" && e.search != nil:
		return acceptMatchKey
	case key == "\r" && selected:
		return acceptEntryKey
	}
	return key
}

// handleEvents redraws the input after background output, a resize or new suggestions.
func (e *editor) handleEvents() {
	columns, rows := e.term.windowSize()
	repaint := e.repaintDue.Swap(false) || columns != e.display.columns || rows != e.display.rows
	if repaint {
		e.display.columns, e.display.rows = columns, rows
		e.display.erase()
		e.repaintScheduled.Store(false)
		e.background.setInterrupt(e.scheduleRepaint) // prints the buffered output
		e.updatePrompt()
	}

	if e.suggestionsChanged.Swap(false) || repaint {
		e.updateMenu()
		e.draw()
	}
}

// repaintDelay lets a burst of background output share one repaint.
const repaintDelay = 10 * time.Millisecond

// scheduleRepaint makes the editor print the background output and draw the input again. Any goroutine may call it.
func (e *editor) scheduleRepaint() {
	if !e.repaintScheduled.Swap(true) {
		time.AfterFunc(repaintDelay, func() {
			e.repaintDue.Store(true)
			e.term.wake()
		})
	}
}

// tabTimeout limits how long a key waits for suggestions. Tests change it.
var tabTimeout = completion.Timeout

// awaitMenu waits until e.menu holds the final suggestions for the line. Later keys stay queued meanwhile. If the wait
// is abandoned, awaitMenu returns false and discards the queued commands, which were meant for the completed line.
func (e *editor) awaitMenu(b *prompt.Buffer) bool {
	e.setDocument(b.Document())
	switch {
	case e.hasSelection(), e.menu != nil && e.completer.status == completion.Final:
		return true
	case e.menuClosed, e.continuesStatement(e.input.before), wordAfterCursor(&e.doc) != "": // there is no menu
		return true
	}

	e.completer.retry()
	e.updateMenu()
	e.draw()

	for deadline := time.Now().Add(tabTimeout); e.completer.status == completion.Pending && time.Now().Before(deadline); {
		if e.term.keys.skipToInterrupt() {
			return false
		}
		if e.term.hasInjected() { // a signal has arrived, or the terminal is gone
			e.term.keys.discardCommands()
			return false
		}
		e.term.readInput(max(0, time.Until(deadline)))
		e.handleEvents()
	}

	if e.completer.status == completion.Final {
		return true
	}

	message := "cannot complete the word: the list of names is not available"
	if !e.term.keys.skipToInterrupt() && e.term.keys.discardCommands() {
		message += "; the line was not run"
	}
	fmt.Fprintln(e.background, message)
	return false
}
