package input

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// TerminalID identifies the console to which this process is attached. A process without a console gets an ID that
// no console has.
func TerminalID() string {
	window, _, _ := windows.NewLazySystemDLL("kernel32.dll").NewProc("GetConsoleWindow").Call()
	return fmt.Sprint("console-", window)
}
