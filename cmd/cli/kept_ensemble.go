package cli

import (
	"cmp"
	"errors"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/localcluster"
)

// keptEnsemble is what a shell or browse knew when its ensemble was chosen. Other processes may
// change the files that it came from.
type keptEnsemble struct {
	ensemble Ensemble
	stored   bool            // 'context use' had chosen it
	demo     bool            // it is the ensemble that a demo has started with
	former   string          // the cluster to name when nothing is chosen any more
	context  *config.Context // the definition of ensemble.Context
}

// KeepEnsemble makes the ensemble of this line that of all following lines, whatever other
// processes choose. restore brings back the state before.
func (a *App) KeepEnsemble() (restore func()) {
	ensemble, kept := a.Shell.Ensemble, a.Shell.kept
	restore = func() { a.Shell.Ensemble, a.Shell.kept = ensemble, kept }
	chosen, err := a.ChosenEnsemble()
	if err != nil || (kept != nil && chosen == ensemble) {
		return restore // the next command reports an error
	}
	named := chosen.Count() > 0
	former, _ := a.Dirs().Former() // the next command reports an error
	if chosen.Count() == 0 && former == "" {
		chosen.Servers = defaultEnsemble
	}
	a.UseEnsemble(chosen)
	if named {
		a.Line.flagsFor = a.Shell.Ensemble // they do not follow 'use'
	}
	a.Shell.kept.stored = a.Line.chosenBefore
	a.Shell.kept.former = cmp.Or(a.Shell.kept.former, former)
	return restore
}

// UseEnsemble makes the following lines of a shell work on an ensemble.
func (a *App) UseEnsemble(e Ensemble) {
	kept := &keptEnsemble{demo: a.Shell.Demo != nil && a.Shell.kept == nil}
	if e.Context != "" {
		if c, err := a.Dirs().Context(e.Context); err == nil {
			kept.context = &c
		} else {
			e, _ = a.NamedEnsemble(e.Context) // the next command reports an error
		}
	}
	kept.ensemble, kept.former = e, e.Cluster
	a.Shell.Ensemble, a.Shell.kept = e, kept
}

// NamedEnsemble returns the context with a name, or else the local cluster.
func (a *App) NamedEnsemble(name string) (Ensemble, error) {
	_, err := a.Dirs().Context(name)
	if errors.Is(err, config.ErrNoContext) && name != "" {
		if _, err := localcluster.Open(name); err == nil {
			return Ensemble{Cluster: name}, nil
		}
	}
	return Ensemble{Context: name}, err
}

// contextNamed returns the definition of a context. The context of a shell keeps its servers when
// the file changes, but a restriction that was added holds at once.
func (a *App) contextNamed(name string) (config.Context, error) {
	now, err := a.Dirs().Context(name)
	kept := a.Shell.kept
	if kept == nil || kept.context == nil || kept.ensemble.Context != name || a.Shell.Ensemble != kept.ensemble {
		return now, err
	}
	c := *kept.context
	c.ReadOnly = c.ReadOnly || now.ReadOnly
	c.Protected = c.Protected || now.Protected
	return c, nil
}

// isDemo reports whether servers are those of this shell's demo.
func (a *App) isDemo(servers string) bool {
	kept := a.Shell.kept
	return kept != nil && kept.demo && kept.ensemble.Servers == servers
}
