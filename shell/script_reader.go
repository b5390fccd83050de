package shell

import (
	"io"
	"sync/atomic"
)

// scriptReader reads the text of a script.
type scriptReader struct {
	from      io.Reader
	isLimited atomic.Bool
}

// bufferedReader is a reader that reads ahead, such as the Reader of package plaintext.
type bufferedReader interface {
	// Waits reports whether the buffer is empty.
	Waits() bool
}

// limitToBuffer makes the script end with the text that has been read ahead. After a failure, waiting for more would
// delay the exit while a pipe stays open, and would consume input that is meant for the pipe's next reader.
func (r *scriptReader) limitToBuffer() { r.isLimited.Store(true) }

func (r *scriptReader) Read(p []byte) (int, error) {
	if r.isLimited.Load() {
		buffered, ok := r.from.(bufferedReader)
		if !ok || buffered.Waits() {
			return 0, io.EOF
		}
	}
	return r.from.Read(p)
}
