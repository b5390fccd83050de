// Package ptyproc starts processes on pseudo-terminals for tests and tools.
package ptyproc

import (
	"os"
	"slices"
)

// ReadChunks sends a terminal's output to chunks. It closes chunks when either end of the terminal is closed.
func ReadChunks(master *os.File, chunks chan<- []byte) {
	defer close(chunks)
	b := make([]byte, 64<<10)
	for n, err := master.Read(b); err == nil; n, err = master.Read(b) {
		chunks <- slices.Clone(b[:n])
	}
}
