package cli

import (
	"bufio"
	"context"
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/cmd/render"
)

// Confirm asks on the terminal whether to continue. Anything but a yes, also the
// end of the input or of ctx, is a no.
func (a *App) Confirm(ctx context.Context, what string) error {
	fmt.Fprintf(a.Err, "%s Go on? [y/N] ", render.Escape(what))
	answer := make(chan string, 1)
	go func() { // ends with a line or with the program: a terminal read cannot be cancelled
		line, _ := bufio.NewReaderSize(a.In, 16).ReadString('\n')
		answer <- line
	}()
	select {
	case line := <-answer:
		switch strings.ToLower(strings.TrimSpace(line)) {
		case "y", "yes":
			return nil
		}
		return &Failure{Op: CommandName(a.Line.cmd), Err: errNotSure}
	case <-ctx.Done():
		fmt.Fprintln(a.Err)
		return context.Cause(ctx)
	}
}

// IsProtected reports whether the line has to ask before it writes.
func (a *App) IsProtected() bool {
	return a.Answerable && !a.Yes && a.Line.Target != nil && a.Line.Target.protected
}

// Name is the target in a question: "the protected context prod".
func (t *Target) Name() string {
	if t.protected {
		return "the protected " + t.name
	}
	return t.name
}
