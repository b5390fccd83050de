package localcluster

import (
	"context"
	"errors"
	"os"
	"path/filepath"
)

// seed runs [Spec.Seed] on a new cluster, and returns the status once the seed data has reached every server.
// On failure it removes the cluster.
func (h *supervisorHandle) seed(ctx context.Context, spec Spec, st *Status) (*Status, error) {
	if spec.Seed == nil {
		return st, nil
	}
	st, err := runSeed(ctx, spec, st)
	if err == nil {
		return st, nil
	}
	_ = h.shutdown(context.WithoutCancel(ctx)) // cannot fail, because the context is never canceled
	return nil, err
}

func runSeed(ctx context.Context, spec Spec, st *Status) (*Status, error) {
	if err := spec.Seed(ctx, st.Servers); err != nil {
		return nil, err
	}
	// Do not cancel this call: only the reply shows whether the supervisor has saved the cluster state. The
	// supervisor applies its own timeout.
	return sendControlRequest(context.WithoutCancel(ctx), st.Dir, controlRequest{Op: "seeded"})
}

// finishSeeding waits for the seed data to replicate and then persists the cluster state. awaitReady makes a
// new write, and a server that has applied that write has also applied all the seed data.
func (s *supervisor) finishSeeding(ctx context.Context) error {
	if err := s.awaitReady(ctx, s.nodes); err != nil {
		return err
	}
	if err := s.State.write(s.Dir); err != nil {
		return err
	}
	s.awaitingSeed.Store(false)
	return nil
}

// removeIncomplete removes the data of a new cluster whose supervisor died before writing the state file.
func removeIncomplete(dir string) error {
	if _, err := readState(dir); !errors.Is(err, ErrNoCluster) {
		return nil //nolint:nilerr // the data belongs to a complete cluster
	}
	return os.RemoveAll(filepath.Join(dir, "nodes"))
}
