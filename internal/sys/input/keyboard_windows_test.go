package input

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"golang.org/x/sys/windows"
)

func TestConsoleEventsAreTranslatedToTerminalInput(t *testing.T) {
	press := func(key, unit uint16, modifiers uint32) keyEvent {
		return keyEvent{kind: windows.KEY_EVENT, down: 1, repeats: 1, key: key, codeUnit: unit, modifiers: modifiers}
	}
	for want, events := range map[string][]keyEvent{
		"a":      {press('A', 'a', 0), {kind: windows.KEY_EVENT, key: 'A', codeUnit: 'a'}},
		"":       {press(windows.VK_SHIFT, 0, windows.SHIFT_PRESSED), {kind: windows.WINDOW_BUFFER_SIZE_EVENT, down: 80, codeUnit: 1}},
		"\x1b[A": {press(windows.VK_UP, 0, 0)},
		"\x1b[Z": {press(windows.VK_TAB, '\t', windows.SHIFT_PRESSED)},
		"\x7f":   {press(windows.VK_BACK, '\b', 0)},
		"\x1bb":  {press('B', 'b', windows.LEFT_ALT_PRESSED)},
		"@":      {press('Q', '@', windows.RIGHT_ALT_PRESSED|windows.LEFT_CTRL_PRESSED)},
		"ü😀":     {press(0, 'ü', 0), press(0, 0xd83d, 0), press(0, 0xde00, 0)},
	} {
		var k Keyboard
		for _, e := range events {
			k.appendEvent(e)
		}
		assert.Equal(t, want, string(k.pending), "input for the events %+v", events)
	}
}
