package probe

import "io"

// NoInput is the standard input of a check's process. It is empty. Package runner recognizes a check by this input,
// so that the check takes neither the job's terminal nor its orphaned processes.
type NoInput struct{}

// Read returns [io.EOF].
func (NoInput) Read([]byte) (int, error) { return 0, io.EOF }
