package admin

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/datadir"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/pathstats"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/internal/zk/pattern"
	"github.com/zooctl/zooctl/internal/zk/zpath"
	"github.com/zooctl/zooctl/ops"
)

const (
	bringBack     hints.Hint = "`zooctl cp {source} {path} --at {zxid}` restores the deleted znodes"
	checkAllFiles hints.Hint = "there may be more damage: `zooctl disk check {dir}` checks every file"
)

// maxDamageShown limits the number of messages when the logs are corrupt in many places.
const maxDamageShown = 10

type diskLogFlags struct {
	session      string
	since, until location.Point
	fold         bool // collapse each recursive delete into one row
	summary      bool
	glob         string // the path argument as a pattern
}

func newDiskLog(a *cli.App) *cobra.Command {
	var f diskLogFlags
	cmd := &cobra.Command{
		Use:   "log DIR [PATH]",
		Short: "List the transactions in the logs",
		Long: `Find out which session changed what, and when, from a server's transaction logs.

zooctl prints one line for each change at or below PATH. Use -o wide or -o json to include values
and ACLs. All changes in a multi request have the same zxid. Failed writes are shown without a path.
The logs do not record users or client addresses, but the top byte of a session ID identifies the
server that created the session.

If you specify PATH, zooctl reports each recursive delete on stderr, with a command that restores
the deleted znodes. It also reports the time range of the logs when it runs on a terminal, or when
older changes may be missing.

--summary counts the changes for each path pattern, such as /tables/*/log/*, and for the 10 busiest
sessions.
` + pathstats.RulesHelp + `

` + location.PointHelp + `

Exit codes:
  65  some transactions are damaged or missing; zooctl reports where, and prints the readable transactions`,
		Example: `  zooctl disk log /var/lib/zookeeper /app/config
  zooctl disk log zoo.cfg --session 0x100000a2f3c0001 --since 11:55
  zooctl disk log /var/lib/zookeeper --summary --since 1h`,
		Annotations: spec.Local(spec.File, spec.Pattern.Optional(), spec.ExitCodes(exit.BadData, exit.NotFound, exit.NotNow), spec.IfEmpty("no change in the logs")),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().StringVar(&f.session, "session", "", "`ID`: show only the changes made by this session")
	cmd.Flags().Var(&f.since, "since", "`ZXID|TIME`: start at this zxid or time")
	cmd.Flags().Var(&f.until, "until", "`ZXID|TIME`: stop at this zxid or time")
	cmd.Flags().BoolVar(&f.fold, "fold", false, "show each recursive delete as one line (default on a terminal)")
	cmd.Flags().BoolVar(&f.summary, "summary", false, "count the changes by pattern and by session")

	return cmd
}

// run prints the changes in the transaction logs of a data directory.
func (f *diskLogFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	name, filter, err := f.parse(a, cmd, args)
	if err != nil {
		return err
	}

	ctx, cancel := a.Sessions.WithTimeout(cmd.Context())
	defer cancel()

	env := locationflags.Env(a, cmd)
	dir, err := env.OpenDataDir(ctx, name)
	if err != nil {
		return err
	}
	defer dir.Close()

	if !cmd.Flags().Changed("fold") {
		f.fold = a.IO.Terminal && a.IO.Output == "text" && !f.summary
	}

	var damage damageList
	listing := dir.List(ctx, filter, f.fold)
	err = f.print(a, damage.collect(listing.Changes()))
	if damage.readErr != nil {
		return env.DataDirFailure(name, damage.readErr)
	}
	if err != nil {
		return err
	}

	if _, err := pattern.ParsePath(f.glob); err != nil && listing.IsEmpty() {
		return cli.UsageErrorf(cmd, "the logs have no transaction with the exact path %s, and the path is not a valid pattern either: %v", filter.Path, errors.Unwrap(err))
	}
	if err := printListingNotices(ctx, a, listing, name); err != nil {
		return env.DataDirFailure(name, err)
	}
	return damage.report(a, env, name)
}

func (f *diskLogFlags) print(a *cli.App, changes iter.Seq2[*datadir.Change, error]) error {
	if !f.summary {
		return a.IO.Print(changesView(a, changes))
	}

	summary, err := datadir.Summarize(changes, pattern.Root(f.glob))
	if err != nil {
		return err
	}
	return a.IO.Print(summaryView(summary))
}

// maxDeletionsShown limits the notices about recursive deletes, since some applications delete subtrees
// constantly.
const maxDeletionsShown = 3

// stripChroot makes a path from the data files relative to the chroot of the selected ensemble. A path
// outside the chroot is returned unchanged.
func stripChroot(ctx context.Context, a *cli.App, path string) string {
	t, err := a.Sessions.Target(ctx)
	// An error is harmless, because reading the files needs no ensemble.
	if err != nil || t.Chroot == "" || !zpath.Within(path, t.Chroot) {
		return path
	}
	return "/" + strings.TrimPrefix(strings.TrimPrefix(path, t.Chroot), "/")
}

// printListingNotices prints how to restore deleted subtrees, and the time range that the logs cover.
func printListingNotices(ctx context.Context, a *cli.App, l *datadir.Listing, dir string) error {
	if l.Path != "/" {
		deletions := l.Deletions()
		for _, d := range deletions[max(len(deletions)-maxDeletionsShown, 0):] {
			d, err := l.FullDeletion(ctx, d)
			if err != nil {
				return err
			}
			a.IO.Notice(fmt.Sprintf("%v; %s", d, a.IO.Addressed(bringBack.With("disk:"+dir+":"+d.Path, stripChroot(ctx, a, d.Path), d.Before()))))
		}
	}

	span, mayBeIncomplete, err := l.Coverage(ctx)
	if err == nil && (mayBeIncomplete || a.IO.Terminal) {
		a.IO.Notice(span.String())
	}
	return err
}

func (f *diskLogFlags) parse(a *cli.App, cmd *cobra.Command, args []string) (dir string, filter datadir.Filter, err error) {
	filter = datadir.Filter{Since: f.since.Point, Until: f.until.Point}
	dir, filter.Path, err = parseDirArgument(a, cmd, args[0])
	if err != nil {
		return "", filter, err
	}

	f.glob = filter.Path
	if len(args) == 2 {
		filter.Path = a.Shell.Path(args[1])
		f.glob = a.Shell.Pattern(args[1])
	}
	if err := ops.CheckPath(filter.Path); err != nil {
		return "", filter, &cli.Failure{Op: cli.CommandName(cmd), Path: filter.Path, Err: err}
	}
	if pattern.HasMeta(f.glob) {
		filter.Pattern, _ = pattern.ParseSubtrees(f.glob) // a malformed pattern is still a valid literal path
	}

	if f.summary && f.fold {
		return "", filter, cli.UsageErrorf(cmd, "--summary and --fold cannot be used together")
	}
	reversedZxids := f.until.Zxid != 0 && f.since.Zxid > f.until.Zxid
	if reversedZxids || (!f.until.Time.IsZero() && f.since.Time.After(f.until.Time)) {
		return "", filter, cli.UsageErrorf(cmd, "--since %v is after --until %v", f.since.Point, f.until.Point)
	}

	if cmd.Flags().Changed("session") {
		filter.Session, err = parseSession(cmd, f.session)
	}
	return dir, filter, err
}

// damageList collects the damage found in the logs, so that it can be reported after the changes are printed.
type damageList struct {
	entries        []*datadir.Damage
	mayHideChanges bool  // some of the damage may have made transactions unreadable
	readErr        error // the error that stopped reading, if any
}

// collect returns changes without the [*datadir.Damage] errors, which it records in d. Any other error stops
// the iteration.
func (d *damageList) collect(changes iter.Seq2[*datadir.Change, error]) iter.Seq2[*datadir.Change, error] {
	return func(yield func(*datadir.Change, error) bool) {
		for c, err := range changes {
			if err == nil {
				if !yield(c, nil) {
					return
				}
				continue
			}

			bad, ok := errors.AsType[*datadir.Damage](err)
			if !ok {
				d.readErr = err
				yield(nil, err)
				return
			}

			if len(d.entries) < maxDamageShown || (bad.MayHideTxns() && !d.mayHideChanges) {
				d.entries = append(d.entries, bad)
			}
			d.mayHideChanges = d.mayHideChanges || bad.MayHideTxns()
		}
	}
}

// report prints the collected damage. It returns an error if changes may be missing from the listing.
func (d *damageList) report(a *cli.App, env *location.Env, name string) error {
	for _, bad := range d.entries {
		if bad.MayHideTxns() {
			a.Reporter.ShowProblem(a.Reporter.Explain(env.DataDirFailure(name, bad)))
		} else {
			a.IO.Notice(bad.Error())
		}
	}

	if len(d.entries) >= maxDamageShown {
		a.IO.Notice(checkAllFiles.With(hints.File(name)))
	}

	if d.mayHideChanges {
		return cli.Reported(exit.BadData)
	}
	return nil
}
