package znode

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/ops"
)

// statResult is the JSON and YAML output for a znode's Stat.
type statResult struct {
	Path string   `json:"path"`
	Stat ops.Stat `json:"stat"`

	Client string `json:"client,omitempty"` // the address of the owner of an ephemeral znode, with --owner
}

// statFlags holds the flags of stat.
type statFlags struct {
	owner bool
	admin adminPort
}

func newStat(a *cli.App) *cobra.Command {
	var f statFlags
	cmd := &cobra.Command{
		Use:        "stat PATH…",
		Aliases:    []string{"describe"},
		SuggestFor: []string{"info", "inspect", "metadata"},
		Short:      "Show the metadata (Stat) of znodes",
		Long: `Show the versions, zxids, times, owner, size and number of children of znodes.

Multiple znodes are shown as a table. ` + clientAddressHelp,
		Example: `  zooctl stat /app/config
  zooctl stat -o json /app/config`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Pattern.OneOrMore()),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	cmd.Flags().BoolVar(&f.owner, "owner", false, "also show the address of the client that owns an ephemeral znode")
	f.admin.register(cmd)
	addWatchFlag(a, cmd, existsWatchKeys)
	addSyncFlag(cmd)

	return cmd
}

// run prints the Stats of the znodes that args name.
func (f *statFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
		if !f.owner {
			ctx = lastReadContext(ctx, a, paths)
		}

		var all []statResult
		var failures ops.Failures
		for result, err := range statEach(ctx, conn, "stat", paths) {
			if err == nil {
				all = append(all, result)
			} else if err := failures.Add(err); err != nil {
				return err
			}
		}
		if len(all) == 0 {
			return failures
		}

		if f.owner {
			clients, err := conn.Clients(ctx, int(f.admin))
			if err != nil {
				return err
			}
			for i := range all {
				all[i].Client = clients[all[i].Stat.EphemeralOwner]
			}
		}

		if isList(a, args, paths) {
			return cmp.Or(a.IO.Print(statsTable(all, f.owner)), failures.OrNil())
		}
		return a.IO.Print(statRecord(all[0], f.owner))
	})
}

// statEach yields what [ops.Conn.Stat] would return for each path, but sends the requests together. op is the
// operation name to use in errors. The caller must stop at an error that is not specific to one znode.
func statEach(ctx context.Context, conn *ops.Conn, op string, paths []string) iter.Seq2[statResult, error] {
	return func(yield func(statResult, error) bool) {
		// ReadAll would reject the whole list for one invalid path, and hide the errors before it.
		valid := paths
		invalid := slices.IndexFunc(paths, func(path string) bool { return ops.CheckPath(path) != nil })
		if invalid >= 0 {
			valid = paths[:invalid]
		}

		// Read without pacing, because --rate applies only to walks.
		found, err := conn.ReadAll(ops.WithPace(ctx, ops.Pace{}), valid, ops.Want{Stat: true})
		if err != nil {
			if failed, ok := errors.AsType[*ops.Error](err); ok {
				failed.Op = op
			}
			yield(statResult{}, err)
			return
		}
		if invalid >= 0 {
			found = append(found, ops.Found{Err: ops.CheckPath(paths[invalid])})
		}

		for i, f := range found {
			var err error
			if f.Err != nil {
				err = &ops.Error{Op: op, Path: paths[i], Err: f.Err}
			}
			if !yield(statResult{Path: paths[i], Stat: f.Stat}, err) {
				return
			}
		}
	}
}

func statRecord(s statResult, owner bool) render.View {
	fields := display.Stat(s.Path, s.Stat).Fields
	if owner {
		fields = append(fields, render.Field{Name: "client", Value: cmp.Or(s.Client, "-")})
	}
	return render.Record{Value: s, Fields: fields}
}

func statsTable(all []statResult, owner bool) render.View {
	columns := []render.Column[statResult]{{Name: "path", Cell: func(s statResult) any { return render.Path(s.Path) }}}
	for _, f := range display.StatFields {
		columns = append(columns, render.Column[statResult]{Name: f.Name, Cell: func(s statResult) any { return f.Cell(&s.Stat) }})
	}
	if owner {
		columns = append(columns, render.Column[statResult]{Name: "client", Cell: func(s statResult) any { return cmp.Or(s.Client, "-") }})
	}
	return render.Table[statResult]{Rows: render.Rows(all), Columns: columns}
}
