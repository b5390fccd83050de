package znode

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/cmd/znode/internal/reconcile"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
)

// keepApplying applies the tree after each change, of the ensemble or of the files, until the command is ended.
func (w *applyFlags) keepApplying(a *cli.App, cmd *cobra.Command, g *mutation.Gate) error {
	home, source := a.Keep(cmd.Context(), true), w.source.Ensemble.Keep(cmd.Context(), true)
	w.source.SkipQuotas = true // it would repeat them in each round
	first, firstErr := w.apply(a, cmd, g)
	if firstErr != nil && !reconcile.IsRace(firstErr) { // a mistake in the command line, perhaps
		return firstErr
	}
	if err := g.Admit(); err != nil { // a race may have ended the first apply before its question
		return err
	}
	cfg := reconcile.Config{File: w.file, FilePause: time.Second, RetryAfter: 10 * time.Second, Notice: a.Notice}
	cfg.Subtrees = []reconcile.Subtree{{Dial: home.OpenForWatch, Path: w.opts.Path}}
	if w.source.Znode {
		cfg.Subtrees = append(cfg.Subtrees, reconcile.Subtree{Dial: source.OpenForWatch, Path: w.source.Path})
	}
	loop, err := reconcile.Start(cmd.Context(), cfg)
	if err != nil {
		return err
	}
	defer loop.Close()
	sdnotify.Ready("applying " + w.source.Path)
	return a.Print(render.Stream[applyCounts]{
		Columns: []render.Column[applyCounts]{{Name: "applied", Cell: func(n applyCounts) any { return n.String() }}},
		Events:  reconcile.Results(loop, first, firstErr, func() (applyCounts, error) { return w.applyConfirmed(a, cmd) }),
	})
}

// applyConfirmed applies the tree with a timeout of its own. The first answer holds for all rounds.
func (w *applyFlags) applyConfirmed(a *cli.App, cmd *cobra.Command) (applyCounts, error) {
	g, err := a.Gate(cmd)
	if err != nil {
		return applyCounts{}, err
	}
	g.Confirmed = true
	return w.apply(a, cmd, g)
}
