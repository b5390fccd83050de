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
func (o *IO) Confirm(ctx context.Context, what string) error {
	return o.Ask(ctx, what, "Go on?")
}

// Ask is like [IO.Confirm], with a question of the caller's choice.
func (o *IO) Ask(ctx context.Context, what, question string) error {
	question += " [y/N] "
	placeholder := strings.ReplaceAll(question, " ", "_") + "yes" // the question and its answer stay on one row
	fmt.Fprint(o.Err, strings.TrimSuffix(o.wrapMessage(render.Escape(what)+" "+placeholder), placeholder)+question)

	answer, _ := input.ReadLine(ctx, o.In)
	if ctx.Err() != nil {
		fmt.Fprintln(o.Err)
		return context.Cause(ctx)
	}

	switch strings.ToLower(strings.TrimSpace(answer)) {
	case "y", "yes":
		return nil
	}
	return &Failure{Op: CommandName(o.line.cmd), Err: failure.ErrNotConfirmed}
}

// confirmInPipeline is like [IO.Confirm], but reads the answer from the terminal even if stdin is redirected.
func (o *IO) confirmInPipeline(ctx context.Context, what string) error {
	name := "/dev/tty"
	if runtime.GOOS == "windows" {
		name = "CONIN$"
	}
	keyboard, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return &Failure{Op: CommandName(o.line.cmd), Err: failure.ErrNotConfirmed, Hint: what + " Use --yes to confirm."}
	}
	defer keyboard.Close()
	prompter := *o
	prompter.Streams = Streams{In: keyboard, Out: o.Out, Err: o.Err}
	return prompter.Confirm(ctx, what)
}
