package input

import (
	"io"
	"os"
	"sync"
	"time"
	"unicode/utf16"
	"unicode/utf8"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Keyboard reads a console key by key, and returns the bytes that a Unix terminal would send.
type Keyboard struct {
	console       windows.Handle
	original      uint32
	pending       []byte
	highSurrogate rune // the pending first half of a UTF-16 surrogate pair

	mu   sync.Mutex
	wake windows.Handle // event object that interrupts Read; 0 after Close
}

// OpenKeyboard returns a Keyboard for f, which must be a console. It does not change the console's settings.
func OpenKeyboard(f *os.File) (k *Keyboard, err error) {
	k = &Keyboard{console: windows.Handle(f.Fd())}
	if err := windows.GetConsoleMode(k.console, &k.original); err != nil {
		return nil, err
	}
	if k.wake, err = windows.CreateEvent(nil, 0, 0, nil); err != nil {
		return nil, err
	}
	return k, nil
}

// Raw switches to raw mode: every key, including Ctrl-C, is delivered at once and without echo.
func (k *Keyboard) Raw() {
	raw := k.original&^(windows.ENABLE_ECHO_INPUT|windows.ENABLE_LINE_INPUT|windows.ENABLE_PROCESSED_INPUT|windows.ENABLE_MOUSE_INPUT) | windows.ENABLE_WINDOW_INPUT
	// Bracketed paste needs virtual terminal input.
	if windows.SetConsoleMode(k.console, raw|windows.ENABLE_VIRTUAL_TERMINAL_INPUT) != nil {
		_ = windows.SetConsoleMode(k.console, raw) // fails if the console is closed, which Read notices
	}
}

// Restore restores the original console settings without discarding unread input.
func (k *Keyboard) Restore() { _ = windows.SetConsoleMode(k.console, k.original) }

// Size returns the size of the console window, or zeros if it is unknown.
func (k *Keyboard) Size() (columns, rows int) {
	var info windows.ConsoleScreenBufferInfo
	if windows.GetConsoleScreenBufferInfo(windows.Stdout, &info) != nil {
		return 0, 0
	}
	return int(info.Window.Right-info.Window.Left) + 1, int(info.Window.Bottom-info.Window.Top) + 1
}

// Read waits up to timeout for input, or indefinitely if timeout is negative. woken reports that Wake or an
// event without text, such as a resize, interrupted the wait. The error is io.EOF if the console is gone.
func (k *Keyboard) Read(b []byte, timeout time.Duration) (n int, woken bool, err error) {
	if len(k.pending) == 0 {
		milliseconds := uint32(windows.INFINITE)
		if timeout >= 0 {
			milliseconds = uint32(timeout.Milliseconds())
		}
		switch which, err := windows.WaitForMultipleObjects([]windows.Handle{k.console, k.wake}, false, milliseconds); {
		case err != nil, which == windows.WAIT_OBJECT_0 && !k.readEvents():
			return 0, false, io.EOF
		case which == uint32(windows.WAIT_TIMEOUT):
			return 0, false, nil
		}
	}

	n = copy(b, k.pending)
	k.pending = k.pending[n:]
	return n, n == 0, nil
}

// keyEvent is an INPUT_RECORD with a KEY_EVENT_RECORD.
type keyEvent struct {
	kind, _                   uint16
	down                      int32
	repeats, key, _, codeUnit uint16
	modifiers                 uint32
}

var readConsoleInput = windows.NewLazySystemDLL("kernel32.dll").NewProc("ReadConsoleInputW")

func (k *Keyboard) readEvents() bool {
	var events [1024]keyEvent
	var n uint32
	ok, _, _ := readConsoleInput.Call(uintptr(k.console), uintptr(unsafe.Pointer(&events)), uintptr(len(events)), uintptr(unsafe.Pointer(&n)))
	for _, e := range events[:n] {
		k.appendEvent(e)
	}
	return ok != 0
}

// keySequences maps special keys to escape sequences, for consoles that do not generate them.
var keySequences = map[uint16]string{
	windows.VK_UP: "\x1b[A", windows.VK_DOWN: "\x1b[B", windows.VK_RIGHT: "\x1b[C", windows.VK_LEFT: "\x1b[D",
	windows.VK_HOME: "\x1b[H", windows.VK_END: "\x1b[F", windows.VK_DELETE: "\x1b[3~", windows.VK_BACK: "\x7f",
}

// appendEvent appends the text of an event to pending.
func (k *Keyboard) appendEvent(e keyEvent) {
	const alt, ctrl = windows.LEFT_ALT_PRESSED | windows.RIGHT_ALT_PRESSED, windows.LEFT_CTRL_PRESSED | windows.RIGHT_CTRL_PRESSED
	composed := e.key == windows.VK_MENU && e.codeUnit != 0 // a composed character arrives when Alt is released
	if e.kind != windows.KEY_EVENT || (e.down == 0 && !composed) {
		return
	}

	r, text := rune(e.codeUnit), []byte(keySequences[e.key])
	switch {
	case len(text) > 0 || r == 0:
	case r == '\t' && e.modifiers&windows.SHIFT_PRESSED != 0:
		text = []byte("\x1b[Z")
	case utf16.IsSurrogate(r) && k.highSurrogate == 0:
		k.highSurrogate = r
	case utf16.IsSurrogate(r):
		text, k.highSurrogate = utf8.AppendRune(nil, utf16.DecodeRune(k.highSurrogate, r)), 0
	case e.modifiers&alt != 0 && e.modifiers&ctrl == 0 && !composed:
		// This is Alt+key. Windows reports AltGr as Ctrl+Alt, which gets no escape prefix.
		text = utf8.AppendRune([]byte("\x1b"), r)
	default:
		text = utf8.AppendRune(nil, r)
	}

	for range max(e.repeats, 1) {
		k.pending = append(k.pending, text...)
	}
}

// Wake interrupts the current or next call of Read. Any goroutine may call it.
func (k *Keyboard) Wake() {
	k.mu.Lock()
	defer k.mu.Unlock()
	_ = windows.SetEvent(k.wake) // fails after Close
}

// Close releases the keyboard's resources. The console stays open.
func (k *Keyboard) Close() {
	k.mu.Lock()
	defer k.mu.Unlock()
	_ = windows.CloseHandle(k.wake)
	k.wake = 0
}

// cancelRead cancels a blocked read, so that it does not consume the console's next line.
func cancelRead(f *os.File) {
	if raw, err := f.SyscallConn(); err == nil {
		// The call fails if the read has already finished.
		_ = raw.Control(func(handle uintptr) { _ = windows.CancelIoEx(windows.Handle(handle), nil) })
	}
}
