package znode

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/reconcile"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
)

// applyContinuously implements --watch. It reapplies the source whenever the source or destination changes, until
// the command is cancelled.
func (f *applyFlags) applyContinuously(a *cli.App, cmd *cobra.Command, g *mutation.Gate) error {
	home, source := a.Sessions.Keep(cmd.Context(), true), f.source.Ensemble.Keep(cmd.Context(), true)
	f.source.SkipQuotas = true // the warnings would repeat on every apply
	first, firstErr := f.apply(a, cmd, g)
	if firstErr != nil && !reconcile.IsRace(firstErr) { // probably a usage error, so do not retry
		return firstErr
	}

	// A concurrent write may have aborted the first apply before it asked for confirmation. Later applies never
	// prompt, so make sure that the user has confirmed.
	if err := g.Admit(); err != nil {
		return err
	}

	cfg := reconcile.Config{File: f.file, FilePause: time.Second, RetryAfter: 10 * time.Second, Notice: a.IO.Notice, Warn: a.IO.Warn}
	cfg.Subtrees = []reconcile.Subtree{{Dial: home.OpenForWatch, Path: f.opts.Path}}
	if f.source.Znode {
		cfg.Subtrees = append(cfg.Subtrees, reconcile.Subtree{Dial: source.OpenForWatch, Path: f.source.Path})
	}

	loop, err := reconcile.Start(cmd.Context(), cfg)
	if err != nil {
		return err
	}
	defer loop.Close()

	sdnotify.Ready("applying " + f.source.Path)
	return a.IO.Print(render.Stream[applyCounts]{
		Columns: []render.Column[applyCounts]{{Name: "applied", Cell: func(n applyCounts) any { return n.String() }}},
		Events:  reconcile.Results(loop, first, firstErr, func() (applyCounts, error) { return f.applyConfirmed(a, cmd) }),
	})
}

// applyConfirmed runs one apply with a fresh timeout. It does not prompt, because the first confirmation
// covers all later runs.
func (f *applyFlags) applyConfirmed(a *cli.App, cmd *cobra.Command) (applyCounts, error) {
	g, err := a.Mutations.Gate(cmd)
	if err != nil {
		return applyCounts{}, err
	}
	g.Confirmed = true
	return f.apply(a, cmd, g)
}
