package probe

import "io"

// NoInput is the standard input of a check's process. It is empty. Package runner also keeps the terminal from a
// command with this input, because a check that took the terminal would block the input of the job.
type NoInput struct{}

// Read returns [io.EOF].
func (NoInput) Read([]byte) (int, error) { return 0, io.EOF }
