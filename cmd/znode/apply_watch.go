package znode

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"io/fs"
	"path/filepath"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/gate"
	"github.com/zooctl/zooctl/cmd/internal/localfile"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/ops/watch"
)

// The pauses of apply --watch.
const (
	filesPause = time.Second      // between two checks of the files
	retryAfter = 10 * time.Second // until a failed apply is repeated, if nothing changes
)

// keep applies the tree after each change, of the ensemble or of the files, until the command is ended.
func (w *applyFlags) keep(a *cli.App, cmd *cobra.Command, g *gate.Gate) error {
	a.KeepTrying()
	w.source.App.KeepTrying()
	first, err := w.apply(a, cmd, g)
	if err != nil && !isRace(err) { // a mistake in the command line, perhaps
		return err
	}
	if err := g.Admit(); err != nil { // a race may have ended the first apply before its question
		return err
	}
	ctx, cancel := context.WithCancelCause(cmd.Context())
	changed := make(chan struct{}, 1)
	var watchers sync.WaitGroup
	defer watchers.Wait()
	defer cancel(nil)
	watched := []side.Side{{App: a, Znode: true, Path: w.opts.Path}}
	if w.source.Znode {
		watched = append(watched, w.source)
	}
	for _, s := range watched {
		watcher, err := watchSide(ctx, s)
		if err != nil {
			return err
		}
		watchers.Go(func() { // ends with ctx
			defer watcher.Close()
			for _, err := range watcher.Follow(ctx, watch.Limits{}) {
				if err != nil {
					cancel(err) // without the watch, changes would go unnoticed
					return
				}
				signal(changed)
			}
		})
	}
	sdnotify.Ready("applying " + w.source.Path)
	last := stateOf(w.file)
	signal(changed)      // something may have changed since the first apply
	watchers.Go(func() { // ends with ctx
		for ops.Pause(ctx, filesPause) {
			if now := stateOf(w.file); now != last {
				last = now
				signal(changed)
			}
		}
	})
	return a.Print(render.Stream[applyCounts]{
		Columns: []render.Column[applyCounts]{{Name: "applied", Cell: func(n applyCounts) any { return n.String() }}},
		Events: func(yield func(applyCounts, error) bool) {
			for n := first; ; {
				if n != (applyCounts{}) && !yield(n, nil) {
					return
				}
				retry := time.NewTimer(retryAfter)
				switch {
				case err == nil:
					retry.Stop()
				case ctx.Err() == nil:
					a.Notice(err.Error() + "; trying again")
					if isRace(err) {
						signal(changed)
					}
				}
				select {
				case <-ctx.Done():
				case <-changed:
				case <-retry.C:
				}
				if !w.settle(ctx) {
					yield(applyCounts{}, context.Cause(ctx))
					return
				}
				n, err = w.applyAgain(a, cmd)
			}
		},
	})
}

// applyAgain applies the tree with a timeout of its own. The first answer holds for all rounds.
func (w *applyFlags) applyAgain(a *cli.App, cmd *cobra.Command) (applyCounts, error) {
	g, err := a.Gate(cmd)
	if err != nil {
		return applyCounts{}, err
	}
	g.Confirmed = true
	return w.apply(a, cmd, g)
}

// settle waits until the files stay the same for a while: git, for example, writes one after the other. It
// returns false if ctx has ended.
func (w *applyFlags) settle(ctx context.Context) bool {
	for {
		before := stateOf(w.file)
		if !ops.Pause(ctx, filesPause) {
			return false
		}
		if stateOf(w.file) == before {
			return true
		}
	}
}

// isRace reports whether another apply may succeed at once: another client, or an editor, has been faster.
func isRace(err error) bool {
	return errors.Is(err, backup.ErrConflict) || errors.Is(err, backup.ErrEdited)
}

// watchSide watches the znodes.
func watchSide(ctx context.Context, s side.Side) (*watch.Watcher, error) {
	a := s.App
	dial, err := a.Redialer(ctx)
	if err != nil {
		return nil, err
	}
	return watch.Open(ctx, dial, watch.Options{Paths: []string{s.Path}, Recursive: true, OnMessage: a.Notice})
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // it is signalled already
	}
}

// stateOf returns a hash that changes with a file, or with those in a folder.
func stateOf(name string) uint64 {
	if name == "" { // the source is a subtree
		return 0
	}
	h := fnv.New64a()
	_ = filepath.WalkDir(localfile.LinkTarget(name), func(name string, e fs.DirEntry, err error) error { // what cannot be read is part of the state
		if err == nil {
			info, failed := e.Info()
			if err = failed; err == nil {
				fmt.Fprintln(h, name, info.Size(), info.ModTime().UnixNano(), info.Mode())
				return nil
			}
		}
		fmt.Fprintln(h, name, errors.Unwrap(err))
		return nil
	})
	return h.Sum64()
}
