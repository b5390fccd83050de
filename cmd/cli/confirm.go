package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/sys/input"
)

// Confirm asks on the terminal whether to continue. It returns nil only if the user answers yes; EOF and
// cancellation of ctx count as no.
func (a *App) Confirm(ctx context.Context, what string) error {
	fmt.Fprintf(a.Err, "%s Go on? [y/N] ", render.Escape(what))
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
