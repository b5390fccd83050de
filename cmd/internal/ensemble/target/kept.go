package target

import (
	"cmp"
	"errors"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/localcluster"
)

// Kept is what a shell or browse knew when its ensemble was chosen. Other processes may
// change the files that it came from.
type Kept struct {
	Ensemble Ensemble
	stored   bool            // 'context use' had chosen it
	Demo     bool            // it is the ensemble that a demo has started with
	former   string          // the cluster to name when nothing is chosen any more
	context  *config.Context // the definition of Ensemble.Context
}

// Keep returns what a shell has to remember to go on with e.
func (r *Resolver) Keep(e Ensemble) *Kept {
	kept := &Kept{}
	if e.Context != "" {
		if c, err := r.dirs().Context(e.Context); err == nil {
			kept.context = &c
		} else {
			e, _ = r.NamedEnsemble(e.Context) // the next command reports an error
		}
	}
	kept.Ensemble, kept.former = e, e.Cluster
	return kept
}

// KeepChosen is [Resolver.Keep] for the present choice. It returns nil if that is kept already or has an error, which
// the next command reports. named is false for the default ensemble.
func (r *Resolver) KeepChosen() (kept *Kept, named bool) {
	chosen, stored, err := r.Choose()
	if err != nil || (r.Kept != nil && chosen == r.Shell) {
		return nil, false
	}
	named = chosen.Count() > 0
	former, _ := r.dirs().Former() // the next command reports an error
	if !named && former == "" {
		chosen.Servers = defaultEnsemble
	}
	kept = r.Keep(chosen)
	kept.stored, kept.former = stored, cmp.Or(kept.former, former)
	return kept, named
}

// NamedEnsemble returns the context with a name, or else the local cluster.
func (r *Resolver) NamedEnsemble(name string) (Ensemble, error) {
	_, err := r.dirs().Context(name)
	if errors.Is(err, config.ErrNoContext) && name != "" {
		if _, err := localcluster.Open(name); err == nil {
			return Ensemble{Cluster: name}, nil
		}
	}
	return Ensemble{Context: name}, err
}

// ContextNamed returns the definition of a context. The context of a shell keeps its servers when
// the file changes, but a restriction that was added holds at once.
func (r *Resolver) ContextNamed(name string) (config.Context, error) {
	now, err := r.dirs().Context(name)
	kept := r.Kept
	if kept == nil || kept.context == nil || kept.Ensemble.Context != name || r.Shell != kept.Ensemble {
		return now, err
	}
	c := *kept.context
	c.ReadOnly = c.ReadOnly || now.ReadOnly
	c.Protected = c.Protected || now.Protected
	return c, nil
}
