package mutation

import (
	"context"

	"github.com/zooctl/zooctl/cmd/internal/report/partial"
)

// reportPartialProgress tells the user how far a change got before it failed with err.
func (g *Gate) reportPartialProgress(ctx context.Context, subject, progress string, err error) {
	if g.DryRun == nil {
		g.Warn(partial.Message(ctx, g.Command, subject, progress, err))
	}
}
