package cli

import (
	"io"

	"github.com/zooctl/zooctl/internal/sys/input"
)

// Input returns the stdin of the command that runs. A read ends when the command is interrupted.
func (a *App) Input() io.Reader { return input.Reader(a.Line.cmd.Context(), a.In) }

// NoInput is the stdin of a line if the shell reads its own lines from there. Reading it is an
// error, so that no command takes it for an empty value.
var NoInput io.Reader = noInput{}

type noInput struct{}

func (noInput) Read([]byte) (int, error) {
	return 0, &UsageError{
		Reason: "this line has no stdin of its own",
		Hint:   "give the value as an argument, by --file, or in the lines that follow: - <<EOF",
	}
}
