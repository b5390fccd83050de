package cli

import (
	"cmp"
	"context"
	"slices"

	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// InContext returns a copy of a that targets the named context. If the command line selected an ensemble
// explicitly, its authentication and TLS flags keep applying only to that ensemble.
func (a *App) InContext(name string) *App {
	other := a.onEnsemble(Ensemble{Context: name})
	other.Line.authFlagsScope = cmp.Or(a.Line.authFlagsScope, a.Line.Ensemble)
	return other
}

func (a *App) onEnsemble(e Ensemble) *App {
	other := a.Clone()
	other.Line.Ensemble, other.Sessions.Resolved = e, nil
	return other
}

// OnEnsemble returns an App for the servers that an earlier command used. It prefers that command's context,
// which has the credentials and safeguards, provided the context still points to the same servers.
func (a *App) OnEnsemble(ctx context.Context, servers, contextName string) *App {
	candidates := []*App{a}
	if contextName != "" {
		candidates = []*App{a.InContext(contextName), a}
	}
	for _, other := range candidates {
		if t, err := other.Sessions.Target(ctx); err == nil && t.String() == servers {
			return other
		}
	}
	return a.onEnsemble(Ensemble{Servers: servers})
}

// OnLock returns an App that targets the ensemble of the inherited lock whose znode is node. If that ensemble
// is unknown, it returns the receiver.
func (a *App) OnLock(ctx context.Context, node string) (*App, error) {
	for _, l := range slices.Backward(lockenv.Parse(a.Shell.Getenv(lockenv.LocksVariable))) {
		if l.Node == node && l.Servers != "" {
			own, _ := a.Sessions.Target(ctx) // the command itself may not need an ensemble
			t, err := a.Sessions.resolver().LockTarget(ctx, l.Ensemble, own)
			on := a.onEnsemble(a.Line.Ensemble)
			on.Sessions.Resolved = t
			return on, err
		}
	}
	return a, nil
}
