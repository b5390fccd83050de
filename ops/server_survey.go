package ops

import (
	"context"
	"errors"
	"sync"
)

// Survey prepares the creation of containers. It recognises the servers, and returns those of paths that do not
// exist, in one round trip that the caller can share with another request. It is only a hint: it ignores failures, and
// sends nothing once the session knows its servers.
//
// Most programs want [Conn.Exists].
func (r *Recipe) Survey(ctx context.Context, paths ...string) (missing []string) {
	if r.can.knownKind() != kindUnknown {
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
