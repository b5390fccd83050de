package znode

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/cmd/internal/znode/internal/feed"
	"github.com/zooctl/zooctl/internal/ops/mirror"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/internal/text/errtext"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/watch"
	"github.com/zooctl/zooctl/recipes/runner"
)

const allowMissing hints.Hint = "check the path; if the znode was deleted on purpose, add --allow-missing to delete its local copy too; run `zooctl mirror {path} {dir} {flags} --dry-run` to preview that deletion"

// mirrorFlags are the flags and arguments of mirror.
type mirrorFlags struct {
	watchOpts    watch.Options
	mirrorOpts   mirror.Options
	onChange     onChangeFlags
	once         bool
	dryRun       bool
	allowMissing bool
	dir          string
	argv         []string // the command to run, if any
}

func newMirror(a *cli.App) *cobra.Command {
	var m mirrorFlags
	cmd := &cobra.Command{
		Use:   "mirror PATH DIR [-- CMD [ARG…]]",
		Short: "Copy a subtree into a directory and keep it up to date",
		Long: `Keep a local directory in sync with a subtree, for example for a service that reads its
configuration from files.

A znode without children becomes a file. A znode with children becomes a directory, with its value
in a file named .value. Files are replaced atomically and keep their permissions and, where
possible, their owner and group. Only you can read new files.

DIR must be empty or an existing mirror of the same PATH. zooctl changes only the files that it
created, and reports any other files. If a znode becomes unreadable, its file is kept. Ephemeral
znodes are mirrored too, but 'apply' and 'import' skip their files.

zooctl warns if DIR was mirrored from other servers or another chroot, and keeps the files while PATH
is missing there. After a data loss, zooctl keeps the files, which have no ACLs, while PATH is missing
or empty. It then gives an import up to 20 seconds to finish.

CMD runs after each change, and receives the same input as with 'watch'. CMD also runs at startup if
there are znodes to mirror or if files were removed. Files are not updated while CMD runs.

Exit codes:
  66  with --once, PATH does not exist and --allow-missing is not set; DIR is unchanged
  73  with --once, files that zooctl did not create conflict with the mirror
  77  with --once, some znodes are unreadable`,
		Example: `  zooctl mirror /nginx conf.d --once
  zooctl mirror /nginx conf.d --mode 644 --settle 1s -- nginx -s reload`,
		GroupID: cli.GroupZnode,
		Annotations: spec.Reads(spec.Znode, spec.File, spec.Program, spec.ChangesFiles, spec.WritesLastArgument, spec.ExitCodes(exit.BadData, exit.CannotCreate),
			spec.IfEmpty("no file would change")),
		RunE: func(cmd *cobra.Command, args []string) error {
			args, argv, err := cli.CutAtDash(cmd, args)
			if err == nil {
				err = m.onChange.validate(cmd, argv)
			}
			switch {
			case err != nil:
				return err
			case len(args) != 2:
				return cli.UsageErrorf(cmd, "expected two arguments (PATH DIR), got %d", len(args))
			case argv != nil && m.dryRun:
				return cli.UsageErrorf(cmd, "--dry-run cannot be used with a command after --")
			case argv != nil && m.once:
				return cli.UsageErrorf(cmd, "--once cannot be used with a command; to run a command afterwards, replace '-- CMD' with '&& CMD'")
			}

			m.dir = args[1]
			m.argv = argv
			if m.dryRun {
				m.once = true
			}

			m.watchOpts.Paths = []string{a.Shell.Path(args[0])}
			m.watchOpts.Recursive = true
			m.watchOpts.Values = true
			m.watchOpts.HidePlaceholders = true
			m.watchOpts.Initial = argv != nil
			return m.run(a, cmd)
		},
	}

	cmd.Flags().BoolVar(&m.once, "once", false, "synchronize the directory once and exit")
	cmd.Flags().BoolVar(&m.allowMissing, "allow-missing", false, "remove the mirrored files if PATH does not exist, even with --once, after switching servers or after a data loss")
	cmd.Flags().BoolVar(&m.dryRun, "dry-run", false, "list the files that would change, and exit")
	cmd.Flags().BoolVar(&m.mirrorOpts.DeleteExtra, "delete-extra", false, "make an exact copy by also replacing or deleting files that zooctl did not create")
	cmd.Flags().Var((*cli.Duration)(&m.watchOpts.Pause), "debounce", "collect changes for `TIME` before writing them; with --settle, wait at most this long")
	cmd.Flags().Var((*cli.Duration)(&m.watchOpts.Settle), "settle", "delay updates until nothing has changed for `TIME`")
	cmd.Flags().Var((*fileMode)(&m.mirrorOpts.Mode), "mode", "set file permissions to the octal `MODE`, and give directories corresponding permissions")
	m.onChange.register(cmd)
	spec.RateFlag(cmd)
	cli.LeftoversFlag(cmd, runner.SurvivorsFail)

	return cmd
}

// mirrorGCPercent is the GOGC setting while a mirror runs. A mirror holds the whole subtree in memory, and a
// low setting keeps the heap close to that size.
const mirrorGCPercent = 25

func (m *mirrorFlags) run(a *cli.App, cmd *cobra.Command) error {
	defer debug.SetGCPercent(debug.SetGCPercent(mirrorGCPercent))

	ctx := cmd.Context()
	sessions := a.Sessions.Keep(ctx, !m.once)
	w, err := m.openWatcher(ctx, a, sessions.OpenForWatch)
	if errors.Is(err, ops.ErrNoNode) {
		return m.wrapWriteError(cmd, err)
	} else if err != nil {
		return err
	}
	defer w.Close()

	top := m.watchOpts.Paths[0]
	_, exists := w.Get(top)
	m.mirrorOpts.MustExist = m.once && !m.allowMissing

	var failures ops.Failures
	m.mirrorOpts.Report = func(p mirror.Problem) {
		switch {
		case errors.Is(p.Err, mirror.ErrExtra):
			a.IO.Notice(filepath.Join(m.dir, p.File) + " is kept: " + p.Err.Error())
		case m.dryRun && errors.Is(p.Err, ops.ErrNoAuth): // printDryRun reports unreadable znodes itself
		case m.dryRun:
			a.IO.Notice(p.Znode + " is not copied: " + p.Err.Error())
		case m.once:
			failures = append(failures, &ops.Error{Op: "mirror", Path: p.Znode, Err: p.Err})
		default:
			a.IO.Warn(p.Znode + " is not copied: " + p.Err.Error())
		}
	}

	if m.dryRun {
		return m.printDryRun(a, cmd, w, top)
	}

	m.mirrorOpts.Privacy = mirror.PrivacyOf(ctx, sessions.Latest(), top, sessions.HasLogin())
	hadSource := mirror.SourceOf(top, m.dir) != ""
	copied, err := mirror.New(w, top, m.dir, m.mirrorOpts)
	if err != nil {
		return m.wrapWriteError(cmd, err)
	}
	defer copied.Close()

	mayBeWrongSource := !exists && !hadSource && !m.allowMissing
	if mayBeWrongSource && copied.HasRemoved() {
		a.IO.Warn(top + " is missing in " + m.mirrorOpts.Source + ", so its files are removed from " + m.dir + ", which does not say where they came from: check the servers and the chroot")
	}

	if m.once {
		return failures.OrNil()
	}

	sdnotify.Ready("mirroring " + m.watchOpts.Paths[0])
	changed := feed.Feed{
		Watcher:          w,
		Apply:            func(events []watch.Event) error { return m.wrapWriteError(cmd, copied.Apply(events)) },
		InitialIsApplied: exists && m.watchOpts.Initial,
	}

	// Without a command, the loop only drives the feed, which applies each batch to the directory.
	if m.argv == nil {
		for _, err := range changed.Batches(ctx) {
			if err != nil {
				return err
			}
		}
		return nil
	}

	t, err := a.Sessions.Target(ctx)
	if err != nil {
		return err
	}
	m.onChange.OnMessage, m.onChange.OnWarning = a.IO.Notice, a.IO.Warn
	m.onChange.Command = commandForEvents(a, t, m.argv, false)

	if !exists && copied.HasRemoved() {
		changed.First = []watch.Event{{Time: time.Now(), Kind: watch.Deleted, Path: top, Synthetic: true}}
	}

	// The mirror leaves a marker on disk when it removes files, so that the command still runs after a
	// restart. Clear the marker once the command has handled the deletion. If the subtree exists, the marker
	// does not matter, because a restarted mirror runs the command anyway.
	changed.Save = func(unfinished []watch.Event) error {
		if _, exists := w.Get(top); exists || len(unfinished) > 0 {
			return nil
		}
		return m.wrapWriteError(cmd, copied.ClearRemoved())
	}

	code, err := changed.Run(ctx, m.onChange.Options)
	if err != nil {
		return err
	}
	return cli.Exit(code)
}

// openWatcher starts watching the subtree. If the subtree is missing and the directory was mirrored from other
// servers or another chroot, a wrong command line is more likely than a deletion. A long-running mirror then
// keeps its files and waits for the znode.
func (m *mirrorFlags) openWatcher(ctx context.Context, a *cli.App, dial watch.Dial) (w *watch.Watcher, err error) {
	m.watchOpts.OnMessage = a.IO.Notice
	top := m.watchOpts.Paths[0]
	if m.mirrorOpts.Source, err = sourceConnString(ctx, a); err != nil {
		return nil, err
	}

	// Without its chroot, the mirror would write the values of other applications into the directory.
	recorded := mirror.SourceOf(top, m.dir)
	if err := requireRecordedChroot(recorded, m.mirrorOpts.Source, "directory"); err != nil {
		return nil, &cli.Failure{Op: "mirror", Path: m.dir, Err: err}
	}

	otherSource := warnOfOtherSource(a, m.dir, recorded, m.mirrorOpts.Source)
	mustExist := otherSource && !m.once && !m.allowMissing
	if !m.allowMissing {
		m.newRetainer(a, otherSource).AddTo(&m.watchOpts)
	}

	isMissing := func() bool {
		_, exists := w.Get(top)
		return !exists && !w.IsDenied(top)
	}
	for {
		if w, err = watch.Open(ctx, dial, m.watchOpts); err != nil || !mustExist || !isMissing() {
			return w, err
		}

		a.IO.Warn(top + " is missing there, so " + m.dir + " keeps its files until the znode exists; --allow-missing removes them")
		sdnotify.Ready("waiting for " + top)
		for err == nil && isMissing() {
			_, err = w.Next(ctx)
		}
		w.Close() // reopen, so that the first batch contains the whole subtree
		if err != nil {
			return nil, cmp.Or(context.Cause(ctx), err)
		}
	}
}

// newRetainer returns the retainer that keeps the files after a data loss.
func (m *mirrorFlags) newRetainer(a *cli.App, otherSource bool) mirror.Retainer {
	retainer := mirror.Retainer{Top: m.watchOpts.Paths[0], Dir: m.dir, OtherSource: otherSource, DryRun: m.dryRun}
	retainer.OnPartial = func(limit time.Duration) {
		a.IO.Notice(retainer.Top + " has fewer znodes than " + m.dir + "; waiting up to " + limit.String() + " for the rest of an import")
	}

	var warnedAt time.Time
	if !m.once {
		retainer.OnWait = func() {
			if time.Since(warnedAt) > time.Minute { // the retainer waits again after each reconnect
				warnedAt = time.Now()
				a.IO.Warn("the servers have lost the subtree " + retainer.Top + ", so " + m.dir + " keeps its files until the znode exists and is not empty; --allow-missing removes them")
			}
			sdnotify.Ready("mirroring " + retainer.Top) // the kept files are usable
		}
	}
	return retainer
}

// printDryRun lists the files that the mirror would change.
func (m *mirrorFlags) printDryRun(a *cli.App, cmd *cobra.Command, w *watch.Watcher, top string) error {
	changes, err := mirror.Preview(w, top, m.dir, m.mirrorOpts)
	if err != nil {
		return m.wrapWriteError(cmd, err)
	}

	err = a.IO.Print(render.Table[mirror.Change]{
		Rows: render.Rows(changes),
		Columns: []render.Column[mirror.Change]{
			{Name: "action", Cell: func(c mirror.Change) any { return c.Action }},
			{Name: "file", Cell: func(c mirror.Change) any { return c.File }},
		},
	})

	var failures ops.Failures
	for znode := range w.Denied() {
		failures = append(failures, &ops.Error{Op: "mirror", Path: znode, Err: ops.ErrNoAuth})
	}
	return cmp.Or(err, failures.OrNil())
}

// fileMode is the value of --mode.
type fileMode fs.FileMode

func (m *fileMode) Type() string { return "mode" }

func (m *fileMode) String() string { return strconv.FormatUint(uint64(*m), 8) }

func (m *fileMode) Set(text string) error {
	mode, err := strconv.ParseUint(text, 8, 9)
	if err != nil || mode&0o400 == 0 {
		return errors.New("not an octal file mode from 400 to 777, such as 644 or 640")
	}
	*m = fileMode(mode)
	return nil
}

// wrapWriteError converts a mirror error into a failure that identifies the directory and the file.
func (m *mirrorFlags) wrapWriteError(cmd *cobra.Command, err error) error {
	if err == nil || errors.Is(err, mirror.ErrForeign) {
		return err
	}

	if errors.Is(err, ops.ErrNoNode) {
		flags := []string{"--allow-missing"}
		if m.mirrorOpts.DeleteExtra {
			flags = append(flags, "--delete-extra")
		}
		return &cli.Failure{Err: err, Hint: allowMissing.With(m.watchOpts.Paths[0], hints.File(m.dir), flags)}
	}

	reason := err.Error()
	if _, gone := os.Stat(m.dir); errors.Is(gone, fs.ErrNotExist) && errors.Is(err, fs.ErrNotExist) {
		reason = "the directory was removed"
	} else if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = strings.TrimPrefix(bad.Path+": ", m.dir+": ") + bad.Err.Error()
	}

	if errors.Is(err, syscall.ENOTDIR) {
		err = &cli.UsageError{Reason: reason}
	} else {
		err = errtext.New(cli.ErrNotWritten, "cannot write the local copy: %s", reason)
	}
	return &cli.Failure{Op: cli.CommandName(cmd), Path: m.dir, Err: err}
}
