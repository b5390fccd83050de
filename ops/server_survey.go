package ops

import (
	"context"
	"errors"
	"sync"
)

// Survey is an optimization for callers that are about to create container znodes. It detects the server kind
// and returns the paths that do not exist, in one round trip that can overlap with another request. The
// result is only a hint: Survey ignores errors, and returns nil without a request if the server kind is
// already known.
//
// Most programs want [Conn.Exists].
func (r *Recipe) Survey(ctx context.Context, paths ...string) (missing []string) {
	if r.features.knownKind() != kindUnknown {
		return nil
	}

	var probe sync.WaitGroup
	probe.Go(func() { _, _ = r.serverKind(ctx) })
	defer probe.Wait()

	found, _ := r.ReadAll(ctx, paths, Want{Stat: true})
	for i, f := range found {
		if errors.Is(f.Err, ErrNoNode) {
			missing = append(missing, paths[i])
		}
	}
	return missing
}
