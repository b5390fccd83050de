package target

import (
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/lockenv"
	"github.com/zooctl/zooctl/localcluster"
)

// LockTarget returns the target for e, the ensemble of a lock inherited from a parent process. Credentials
// are sent only to the ensemble that they were given for. own is this invocation's target, or nil.
func (r *Resolver) LockTarget(ctx context.Context, e lockenv.Ensemble, own *Target) (*Target, error) {
	t, err := r.lookupTarget(ctx, Ensemble{Servers: e.Servers})
	if err != nil {
		return nil, err
	}

	isLockServer := func(server string) bool { return slices.Contains(t.Servers, server) }
	if own != nil && slices.ContainsFunc(own.Servers, isLockServer) {
		same := *own
		same.Servers, same.Chroot = t.Servers, t.Chroot

		// The variables that own ignores still apply if the lock has a server outside the local cluster.
		if own.localServers != nil && !t.usesOnlyServers(own.Servers) {
			if running, _ := localcluster.Serves(ctx, t.Servers); !running {
				same.settings = own.childSettings
				same.localServers = nil
			}
		}
		return &same, nil
	}

	if e.Context != "" {
		if named, err := r.lookupTarget(ctx, Ensemble{Context: e.Context}); err == nil && named.String() == e.Servers {
			t = named
		}
	}

	h, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	if fromParent, ok := h.settingsFor(t); ok {
		t.settings.override(r.acceptableTo(ctx, t, fromParent.Settings))
	} else if t.Context == "" && r.Getenv("ZOOCTL_SERVERS") == e.Servers {
		// The parent passed no settings for this ensemble, so the exported variables are the only ones.
		t.settings.override(r.acceptableTo(ctx, t, r.envSettingsFor(t)))
	}
	return t, nil
}
