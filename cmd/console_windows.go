package cmd

import "golang.org/x/sys/windows"

// enableEscapes makes the console interpret colour and cursor escape sequences instead of printing them.
func enableEscapes() (restore func()) {
	// Stdout and stderr share one console, so configuring either is enough.
	for _, console := range []windows.Handle{windows.Stdout, windows.Stderr} {
		var originalMode uint32
		if windows.GetConsoleMode(console, &originalMode) == nil {
			// These modes are available on every Windows version that Go supports.
			_ = windows.SetConsoleMode(console, originalMode|windows.ENABLE_PROCESSED_OUTPUT|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
			return func() { _ = windows.SetConsoleMode(console, originalMode) }
		}
	}
	return func() {}
}
