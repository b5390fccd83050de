package ownprocess

import "os"

// HasTerminal reports whether this process has a controlling terminal that is not hung up.
func HasTerminal() bool {
	tty, err := os.Open("/dev/tty")
	if err == nil {
		_ = tty.Close()
	}
	return err == nil
}
