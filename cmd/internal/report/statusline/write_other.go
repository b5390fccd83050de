//go:build !linux && !darwin

package statusline

import "os"

// write writes text to the terminal, and returns the number of bytes written.
func write(terminal *os.File, text string) (written int) {
	written, _ = terminal.WriteString(text)
	return written
}
