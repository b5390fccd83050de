package mutation

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/report/display"
)

// reportPartialProgress tells the user how far a change got before it failed with err.
func (g *Gate) reportPartialProgress(ctx context.Context, subject, progress string, err error) {
	if g.DryRun == nil {
		g.Warn(display.PartialProgress(ctx, g.Command, subject, progress, err))
	}
}
