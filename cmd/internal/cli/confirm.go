package cli

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/input"
)

// Confirm asks on the terminal whether to continue. It returns nil only if the user answers yes; EOF and
// cancellation of ctx count as no.
func (a *App) Confirm(ctx context.Context, what string) error {
	return a.Ask(ctx, what, "Go on?")
}

// Ask is like [App.Confirm], with a question of the caller's choice.
func (a *App) Ask(ctx context.Context, what, question string) error {
	question += " [y/N] "
	placeholder := strings.ReplaceAll(question, " ", "_") + "yes" // the question and its answer stay on one row
	fmt.Fprint(a.Err, strings.TrimSuffix(a.wrapMessage(render.Escape(what)+" "+placeholder), placeholder)+question)

	answer, _ := input.ReadLine(ctx, a.In)
	if ctx.Err() != nil {
		fmt.Fprintln(a.Err)
		return context.Cause(ctx)
	}

	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return &Failure{Op: CommandName(a.Line.cmd), Err: failure.ErrNotConfirmed}
}

// confirmInPipeline is like [App.Confirm], but reads the answer from the terminal even if stdin is redirected.
func (a *App) confirmInPipeline(ctx context.Context, what string) error {
	name := "/dev/tty"
	if runtime.GOOS == "windows" {
		name = "CONIN$"
	}
	keyboard, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return &Failure{Op: CommandName(a.Line.cmd), Err: failure.ErrNotConfirmed, Hint: what + " Use --yes to confirm."}
	}
	defer keyboard.Close()
	return a.Nested(Streams{In: keyboard, Out: a.Out, Err: a.Err}).Confirm(ctx, what)
}
