package znode

import (
	"cmp"
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
)

// statResult is the JSON and YAML output for a znode's Stat.
type statResult struct {
	Path string   `json:"path"`
	Stat ops.Stat `json:"stat"`

	Client string `json:"client,omitempty"` // the address of the owner of an ephemeral znode, with --owner
}

func newStat(a *cli.App) *cobra.Command {
	owner := false
	var admin adminPort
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
			return withExpandedPaths(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				var all []statResult
				var failures ops.Failures
				if !owner {
					ctx = lastReadContext(ctx, a, paths)
				}
				for _, path := range paths {
					stat, err := conn.Stat(ctx, path)
					if err == nil {
						all = append(all, statResult{Path: path, Stat: stat})
					} else if err := failures.Add(err); err != nil {
						return err
					}
				}
				if len(all) == 0 {
					return failures
				}
				if owner {
					clients, err := conn.Clients(ctx, int(admin))
					if err != nil {
						return err
					}
					for i := range all {
						all[i].Client = clients[all[i].Stat.EphemeralOwner]
					}
				}
				if isList(a, args, paths) {
					return cmp.Or(a.Print(statsTable(all, owner)), failures.OrNil())
				}
				return a.Print(statRecord(all[0], owner))
			})
		},
	}
	cmd.Flags().BoolVar(&owner, "owner", false, "also show the address of the client that owns an ephemeral znode")
	admin.register(cmd)
	addWatchFlag(a, cmd, existsWatchKeys)
	addSyncFlag(cmd)
	return cmd
}

func statRecord(s statResult, owner bool) render.View {
	fields := display.Stat(s.Path, s.Stat).Fields
	if owner {
		fields = append(fields, render.Field{Name: "client", Value: cmp.Or(s.Client, "-")})
	}
	return render.Record{Value: s, Fields: fields}
}

func statsTable(all []statResult, owner bool) render.View {
	columns := []render.Column[statResult]{{Name: "path", Cell: func(s statResult) any { return s.Path }}}
	for _, f := range display.StatFields {
		columns = append(columns, render.Column[statResult]{Name: f.Name, Cell: func(s statResult) any { return f.Cell(&s.Stat) }})
	}
	if owner {
		columns = append(columns, render.Column[statResult]{Name: "client", Cell: func(s statResult) any { return cmp.Or(s.Client, "-") }})
	}
	return render.Table[statResult]{Rows: render.Rows(all), Columns: columns}
}
