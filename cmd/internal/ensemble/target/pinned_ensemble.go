package target

import (
	"cmp"
	"errors"
	"slices"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/localcluster"
)

// PinnedEnsemble is a snapshot of the ensemble selection, taken when the shell or the browse command chose its
// ensemble. It keeps the selection stable if other processes change the configuration files.
type PinnedEnsemble struct {
	Ensemble      Ensemble
	selection     Selection       // how the ensemble was selected at the start; zero after a switch
	Demo          bool            // the ensemble is the one that 'zooctl demo' started with
	formerCluster string          // cluster to mention in the error if nothing is selected any more
	context       *config.Context // the definition of Ensemble.Context

	usedContexts []*Target // the contexts that the shell has selected, oldest first
	origins      []*Target // contexts that the selected servers belong to, newest first; see Resolver.PinAsMember
}

// Pin returns the snapshot that a shell needs to continue using e.
func (r *Resolver) Pin(e Ensemble) *PinnedEnsemble {
	pinned := &PinnedEnsemble{}
	if r.Pinned != nil {
		pinned.usedContexts = slices.Clip(r.Pinned.usedContexts)
	}

	if e.Context != "" {
		if c, err := r.dirs().Context(e.Context); err == nil {
			pinned.context = &c
			if t, err := contextTarget(e.Context, c); err == nil {
				pinned.usedContexts = append(pinned.usedContexts, t)
			}
		} else {
			e, _ = r.NamedEnsemble(e.Context) // the next command reports an error
		}
	}

	pinned.Ensemble, pinned.formerCluster = e, e.Cluster
	return pinned
}

// PinChosen returns a snapshot of the currently selected ensemble, as [Resolver.Pin] does. It returns nil
// if r.Pinned already covers the selection, or on an error, which the next command reports. named is false if
// no ensemble was selected.
func (r *Resolver) PinChosen() (pinned *PinnedEnsemble, named bool) {
	selection, err := r.Choose()
	chosen := selection.Ensemble
	if err != nil || (r.Pinned != nil && chosen == r.Shell) {
		return nil, false
	}

	named = chosen.Count() > 0
	former, _ := r.dirs().Former() // the next command reports an error
	if !named && former == "" {
		chosen.Servers = defaultEnsemble
	}

	pinned = r.Pin(chosen)
	pinned.selection, pinned.formerCluster = selection, cmp.Or(pinned.formerCluster, former)
	return pinned, named
}

// NamedEnsemble looks name up as a context, and then as a local cluster.
func (r *Resolver) NamedEnsemble(name string) (Ensemble, error) {
	_, err := r.dirs().Context(name)
	if errors.Is(err, config.ErrNoContext) && name != "" {
		if _, err := localcluster.Open(name); err == nil {
			return Ensemble{Cluster: name}, nil
		}
	}
	return Ensemble{Context: name}, err
}

// ContextNamed returns the definition of a context. A shell's current context ignores later edits to
// config.yaml, except that newly added safeguards apply immediately.
func (r *Resolver) ContextNamed(name string) (config.Context, error) {
	now, err := r.dirs().Context(name)
	pinned := r.Pinned
	if pinned == nil || pinned.context == nil || pinned.Ensemble.Context != name || r.Shell != pinned.Ensemble {
		return now, err
	}
	c := *pinned.context
	c.ReadOnly = c.ReadOnly || now.ReadOnly
	c.Protected = c.Protected || now.Protected
	return c, nil
}
