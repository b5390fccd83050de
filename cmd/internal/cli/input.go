package cli

import (
	"io"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// Input returns the running command's stdin. A blocked read returns when the command is interrupted.
func (o *IO) Input() io.Reader { return input.Reader(o.line.cmd.Context(), o.In) }

// NoInput is a command's stdin when the shell itself reads commands from stdin. Reading it fails, so that no
// command mistakes it for an empty value.
var NoInput io.Reader = noInput{}

type noInput struct{}

func (noInput) Read([]byte) (int, error) {
	return 0, &UsageError{
		Reason: "stdin is not available to this command",
		Hint:   "the zooctl shell reads its own commands from stdin; give the value as an argument, with --file, or as a here-document by ending the line with '- <<EOF'",
	}
}
