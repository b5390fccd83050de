package znode

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/mirror"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/react"
)

// mirrorFlags are the flags and arguments of mirror.
type mirrorFlags struct {
	watch watch.Options
	copy  mirror.Options
	react reactFlags
	once  bool
	dir   string
	argv  []string // the command to run, if any
}

func newMirror(a *cli.App) *cobra.Command {
	var m mirrorFlags
	cmd := &cobra.Command{
		Use:   "mirror PATH DIR [-- CMD [ARG…]]",
		Short: "Copy a subtree into a directory and keep it up to date",
		Long: `Mirror copies the subtree at PATH into the directory DIR and keeps the copy up to
date until it is ended. A znode without children is a file with its value; one with
children is a directory, with its value in the file .value. Each file is replaced whole
or not at all, and only its owner can read it. DIR must be empty, or the mirror of the
same PATH.

Mirror changes and deletes only files that it has written. It names every other file
and keeps it, even if a znode gets the same name; --delete-extra makes an exact copy.
A znode that may no longer be read keeps its file. With --once, the status is 77 if
znodes may not be read, and 73 if files are in the way.

With -- CMD it runs the command after each change, and at the beginning if there is
anything; CMD gets the changes as it does from watch.`,
		Example: `  zooctl mirror /app/config conf.d --once
  zooctl mirror /app/config conf.d --debounce 1s -- nginx -s reload`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Znode, spec.File, spec.Program, spec.Walks, spec.ChangesFiles, spec.Exits(exit.BadData, exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			args, argv, err := cli.CutAtDash(cmd, args)
			if err == nil {
				err = m.react.check(cmd, argv)
			}
			switch {
			case err != nil:
				return err
			case len(args) != 2:
				return cli.UsageErrorf(cmd, "want PATH DIR, got %d arguments", len(args))
			case argv != nil && m.once:
				return cli.UsageErrorf(cmd, "--once and a command exclude each other")
			}
			m.dir, m.argv = args[1], argv
			m.watch.Paths = []string{a.Path(args[0])}
			m.watch.Recursive = true
			m.watch.Values = true
			m.watch.Initial = argv != nil
			return m.run(a, cmd)
		},
	}
	cmd.Flags().BoolVar(&m.once, "once", false, "exit when the directory matches the subtree")
	cmd.Flags().BoolVar(&m.copy.DeleteExtra, "delete-extra", false, "also replace and delete files that mirror has not written")
	cmd.Flags().Var((*cli.Duration)(&m.watch.Pause), "debounce", "gather changes for `TIME` before they are written")
	m.react.add(cmd)
	return cmd
}

func (m *mirrorFlags) run(a *cli.App, cmd *cobra.Command) error {
	ctx := cmd.Context()
	if !m.once {
		a.KeepTrying()
	}
	dial, err := a.Redialer(ctx)
	if err != nil {
		return err
	}
	m.watch.OnMessage = a.Notice
	w, err := watch.Open(ctx, dial, m.watch)
	if err != nil {
		return err
	}
	defer w.Close()
	var failures ops.Failures
	m.copy.Report = func(p mirror.Problem) {
		switch {
		case errors.Is(p.Err, mirror.ErrExtra):
			a.Notice(filepath.Join(m.dir, p.File) + " is kept: " + p.Err.Error())
		case m.once:
			failures = append(failures, &ops.Error{Op: "mirror", Path: p.Znode, Err: p.Err})
		default:
			a.Notice(p.Znode + " is not copied: " + p.Err.Error())
		}
	}
	copied, err := mirror.New(w, m.watch.Paths[0], m.dir, m.copy)
	if err != nil {
		return m.notWritten(cmd, err)
	}
	defer copied.Close()
	if m.once {
		return failures.OrNil()
	}
	sdnotify.Ready("mirroring " + m.watch.Paths[0])
	batches := m.apply(ctx, cmd, w, copied)
	if m.argv == nil {
		for _, err := range batches {
			if err != nil {
				return err
			}
		}
		return nil
	}
	t, err := a.Target(ctx)
	if err != nil {
		return err
	}
	m.react.Command, m.react.OnMessage = reaction(a, t, m.argv, false), a.Notice
	code, err := react.Run(ctx, batches, m.react.Options)
	if err != nil {
		return err
	}
	return cli.Exit(code)
}

// apply brings the directory up to date with each batch of changes before it passes them on.
func (m *mirrorFlags) apply(ctx context.Context, cmd *cobra.Command, w *watch.Watcher, copied *mirror.Mirror) iter.Seq2[[]watch.Event, error] {
	return func(yield func([]watch.Event, error) bool) {
		for events, err := range w.Follow(ctx, watch.Limits{}) {
			if err == nil {
				err = m.notWritten(cmd, copied.Apply(events))
			}
			if !yield(events, err) || err != nil {
				return
			}
		}
	}
}

// notWritten names the directory, and the file in it, that could not be written.
func (m *mirrorFlags) notWritten(cmd *cobra.Command, err error) error {
	if err == nil || errors.Is(err, mirror.ErrForeign) {
		return err
	}
	reason := err.Error()
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = strings.TrimPrefix(bad.Path+": ", m.dir+": ") + bad.Err.Error()
	}
	if errors.Is(err, syscall.ENOTDIR) {
		err = &cli.UsageError{Reason: reason}
	} else {
		err = errtext.New(cli.ErrNotWritten, "%s", reason)
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: m.dir, Err: err}
}
