package cli

import (
	"io"
	"os"

	"golang.org/x/term"
)

// Streams holds the standard streams of an invocation.
type Streams struct {
	In        io.Reader
	Out, Err  io.Writer
	Terminal  bool // Out is a terminal
	CanPrompt bool // In and Err are terminals, so a question can be asked
}

// Streams returns the invocation's standard streams.
func (a *App) Streams() Streams {
	return Streams{In: a.In, Out: a.Out, Err: a.Err, Terminal: a.Terminal, CanPrompt: a.Answerable}
}

// CanPrompt reports whether a question can be asked.
func (a *App) CanPrompt() bool { return a.Answerable }

// Nested returns an App for commands that run inside this one, such as a shell's commands. It inherits the
// settings and uses the streams s.
func (a *App) Nested(s Streams) *App {
	return &App{
		In:           s.In,
		Out:          s.Out,
		Err:          s.Err,
		Terminal:     s.Terminal,
		Answerable:   s.CanPrompt,
		NoPager:      a.NoPager,
		InRedirected: a.InRedirected,
		settings:     a.settings,
		Line:         a.Line,
		Shell:        a.Shell,
	}
}

func isTerminal(stream any) bool {
	f, isFile := stream.(*os.File)
	return isFile && term.IsTerminal(int(f.Fd()))
}
