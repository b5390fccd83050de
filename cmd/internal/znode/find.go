package znode

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/find"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/runner"
)

const (
	findEverywhere hints.Hint = "to search the whole ensemble, start with `zooctl find /`"
	checkIdleList  hints.Hint = "list the matches without --delete or a command, check that no client uses them, and then pass the list to xargs to run `zooctl rm -r PATH` for each"
)

// findFlags holds the flags of find.
type findFlags struct {
	filter         filterFlags
	long           bool
	delete         bool
	noPreserveRoot bool
	dryRun, print0 bool
	limit          int
}

func newFind(a *cli.App) *cobra.Command {
	var f findFlags
	cmd := &cobra.Command{
		Use:        "find PATH… [-- CMD [ARG…]]",
		SuggestFor: []string{"search", "keys", "scan", "ephemerals"},
		Short:      "Find znodes by name, age, size, owner or ACL",
		Long: `Find the znodes at and below PATH that meet all conditions, and list them, delete them
or run a command for each.

In the zooctl shell, PATH defaults to the current znode. Conditions can be repeated, or negated with
!. These find(1) options work too: -name, -iname, -path, -type, -empty, -size, -mtime, -mmin,
-maxdepth, -mindepth, -not, -print, -print0, -ls, -delete and -exec.
` + clientAddressHelp + `

--delete requires a condition or a PATH other than /. It keeps /, /zookeeper, znodes that change
meanwhile, and a match with a child that does not match. With --empty or a minimum age, it keeps
ephemeral znodes below PATH, unless you add --ephemeral or --owner. 'undo' restores deleted znodes.
--older and --newer ignore changes to children, so add --min-depth 1 to keep PATH itself.

--idle selects the subtrees exactly --depth levels below PATH that have no ephemeral znode, and no
write within TIME. --delete and CMD recheck each first. Reads leave no trace, so configuration, a
busy Kafka topic and the .done record of a --once job are idle too: list the matches first.

CMD gets the value on stdin, and the path in ZOOCTL_PATH and in place of {}. If CMD fails, the
search continues, and the last failure sets zooctl's exit code.`,
		Example: `  zooctl find /app --name '*.json' --newer 1h
  zooctl find /app/jobs --min-depth 1 --older 30d --empty --delete
  zooctl find /app/jobs --depth 1 --idle 30d --delete
  zooctl find / --size '>100k' -- sh -c 'echo "$ZOOCTL_PATH"; head -c 80'`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.MayWrite(spec.Pattern.ZeroOrMore(), spec.LikeUnixTool("find"), spec.Program, spec.UsesMutationPipeline, spec.WritesWith("delete"), spec.IfEmpty("no znode matches the conditions")),
		RunE: func(cmd *cobra.Command, args []string) error {
			err := f.run(a, cmd, args)
			if errors.Is(err, find.ErrIdleOnKeeper) {
				return &cli.Failure{Op: "find", Err: err, Hint: checkIdleList.With()}
			}
			return err
		},
	}

	f.filter.register(cmd)
	cmd.Flags().BoolVarP(&f.long, "long", "l", false, "also show size, child count, version, time and owner")
	cmd.Flags().BoolVar(&f.delete, "delete", false, "delete the matching znodes, children first")
	cmd.Flags().BoolVar(&f.noPreserveRoot, "no-preserve-root", false, "allow --delete to delete every znode")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "list what --delete would delete")
	cmd.Flags().BoolVar(&f.print0, "print0", false, "end each path with NUL, for xargs -0")
	cmd.Flags().IntVar(&f.limit, "limit", 0, "stop after `N` znodes")
	addSyncFlag(cmd)
	spec.RateFlag(cmd)
	cli.LeftoversFlag(cmd, runner.SurvivorsFail)

	return cmd
}

// run lists or deletes the matching znodes, or runs a command for each.
func (f *findFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	roots, argv, err := cli.CutAtDash(cmd, args)
	if err != nil {
		return err
	}

	f.filter.resolveACLEntries(a, cmd)
	filter, err := f.filter.parse(cmd)
	if err != nil {
		return err
	}
	filter.OnNotice = a.IO.Notice
	filter.MayDelete = f.delete || argv != nil

	switch {
	case len(roots) == 0 && !a.Shell.HasCurrentZnode(): // the path may come from an unset variable
		return &cli.Failure{Op: "find", Err: &cli.UsageError{Reason: "specify the PATH to search", Hint: findEverywhere.With()}}
	case f.delete && argv != nil:
		return cli.UsageErrorf(cmd, "--delete and a command cannot be used together")
	case f.dryRun && !f.delete:
		return cli.UsageErrorf(cmd, "--dry-run requires --delete")
	case f.limit < 0:
		return cli.UsageErrorf(cmd, "--limit must not be negative")
	case f.limit > 0 && f.delete:
		return cli.UsageErrorf(cmd, "--limit cannot be used with --delete")
	case f.print0 && (f.delete || f.long || argv != nil || display.IsStructured(a.IO.Output)):
		return cli.UsageErrorf(cmd, "--print0 prints only paths and cannot be used with -l, -o, --delete or a command")
	case f.delete:
		return f.deleteFound(a, cmd, roots, filter)
	case argv != nil:
		err = validateFindCommand(cmd, runner.Command{Argv: argv, OnWarning: a.IO.Warn})
	}
	if err != nil {
		return err
	}

	return withExpandedPaths(a, cmd, roots, func(ctx context.Context, conn *ops.Conn, roots []string) error {
		var failures ops.Failures
		found := limitRows(f.limit, filter.Find(ctx, conn, roots, ops.ScanOptions{Stat: f.long, HidePlaceholders: true}, &failures))
		switch {
		case argv != nil:
			err = runForEach(a, cmd, conn, argv, filter.StillIdle(cmd.Context(), conn, found, &failures), &failures)
		case f.print0:
			err = printWithNULs(a.IO.Out, found)
		default:
			err = a.IO.Print(listingTable(rowsOrFailures(visitsToEntries(found), &failures), listStyle{fullPaths: true, long: f.long}))
		}

		if status, ran := errors.AsType[cli.Reported](err); ran || err == nil {
			return cmp.Or(failures.OrNil(), cli.Exit(int(status)))
		}
		return err
	})
}

func printWithNULs(w io.Writer, found iter.Seq2[ops.Visit, error]) error {
	out := bufio.NewWriter(w)
	for v, err := range found {
		if err == nil {
			_, err = out.WriteString(v.Path + "\x00")
		}
		if err != nil {
			return cmp.Or(out.Flush(), err)
		}
	}
	return out.Flush()
}

func (f *findFlags) deleteFound(a *cli.App, cmd *cobra.Command, roots []string, filter *find.Filter) error {
	if len(roots) == 0 && filter.SelectsAll() && !f.noPreserveRoot {
		return cli.UsageErrorf(cmd, "--delete needs a PATH or a condition")
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}
	err = g.Do(func(ctx context.Context, conn *ops.Conn) error { return syncIfRequested(ctx, cmd, conn) })
	if err != nil {
		return err
	}

	if f.dryRun {
		targets, err := g.PreviewDeleteFound(patternsOf(a, roots), filter, f.noPreserveRoot)
		return printDeletions(a, targets, err)
	}

	n, err := g.DeleteFound(patternsOf(a, roots), filter, f.noPreserveRoot)
	if !hasResult(err) {
		return err
	}
	return cmp.Or(a.IO.Print(render.Silent{Value: map[string]int{"removed": n}}), err)
}

// pathPlaceholder is replaced with the znode's path in the arguments of "find -- CMD".
const pathPlaceholder = "{}"

// validateFindCommand validates the CMD of "find -- CMD" and its use of {} before the search starts.
func validateFindCommand(cmd *cobra.Command, run runner.Command) error {
	if err := run.Check(); err != nil {
		return err
	}
	if !slices.ContainsFunc(run.Argv, func(arg string) bool { return strings.Contains(arg, pathPlaceholder) }) {
		return nil
	}
	if err := run.CheckPlaceholder(pathPlaceholder); err != nil {
		return cli.UsageErrorf(cmd, "%v", err)
	}
	return nil
}

// runForEach runs a command for each znode in turn, and returns the exit code of the last failed run.
func runForEach(a *cli.App, cmd *cobra.Command, conn *ops.Conn, argv []string, found iter.Seq2[ops.Visit, error], failures *ops.Failures) error {
	ctx := cmd.Context() // --timeout applies to ZooKeeper requests, not to the command
	status := 0
	for v, err := range found {
		if err != nil {
			return err
		}

		// Use ReadAll, because Get would fill the server's response cache.
		values, err := conn.ReadAll(ctx, []string{v.Path}, ops.Want{Data: true})
		if err != nil {
			return err
		}
		if err := values[0].Err; err != nil {
			*failures = append(*failures, &ops.Error{Op: "get", Path: v.Path, Err: err})
			continue
		}

		run, err := a.Processes.ChildCommand(a.Sessions.Resolved, argv).WithItem(runner.Item{Data: []byte(v.Path)}, pathPlaceholder)
		if err != nil {
			return err
		}
		run.Env = append(run.Env, "ZOOCTL_PATH="+v.Path)
		run.Stdin = bytes.NewReader(values[0].Data)

		code, err := a.Processes.RunStep(ctx, run)
		if err != nil {
			return err
		}
		if code != 0 {
			status = code
		}
	}

	return cli.Exit(status)
}
