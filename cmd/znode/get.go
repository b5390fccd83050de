package znode

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/content"
)

// znode is a znode with its data in JSON and YAML.
type znode struct {
	Path string `json:"path"`
	render.Payload
	Stat ops.Stat `json:"stat"`
}

func newGet(a *cli.App) *cobra.Command {
	var field, encoding string
	cmd := &cobra.Command{
		Use:   "get PATH…",
		Short: "Print the data of znodes",
		Long: `Get prints the data of znodes. In a pipe it writes exactly the bytes of the
znode, nothing before and nothing after them. On a terminal JSON is indented, binary data
is shortened, and control bytes are shown escaped. JSON output holds the data in data
where it is UTF-8 and in data_b64 where it is not, and the Stat.

--field prints a part of each JSON value on a line of its own: .a.b, .servers[0] or ."a b".
--decode decompresses the data first; "auto" recognizes how it is compressed, if it is.` + patternHelp,
		Example: `  zooctl get /app/config > config.json
  zooctl get --field .port '/brokers/ids/*'`,
		GroupID:           cli.GroupZnode,
		Annotations:       cli.Reads(65),
		Args:              cli.AtLeast(1),
		ValidArgsFunction: a.CompletePaths(cli.ManyPaths),
		RunE: func(cmd *cobra.Command, args []string) error {
			v := valueView{encoding: encoding}
			if cmd.Flags().Changed("decode") && !slices.Contains(content.Encodings(), encoding) {
				return cli.Misused(cmd, "--decode %s: want one of %s", encoding, strings.Join(content.Encodings(), ", "))
			}
			if cmd.Flags().Changed("field") {
				var err error
				if v.field, err = content.ParseField(field); err != nil {
					return cli.Misused(cmd, "--field: %v", err)
				}
			}
			return read(a, cmd, args, func(ctx context.Context, conn *ops.Conn, paths []string) error {
				view := render.Data{Many: isList(a, args, paths), Lines: v.field != ""}
				found, err := conn.ReadAll(ctx, paths, ops.Want{Data: true})
				if err != nil {
					return err
				}
				var failures ops.Failures
				var statuses []status
				for i, f := range found {
					data, err := f.Data, f.Err
					if err == nil {
						data, err = v.of(data)
					}
					if err != nil {
						failures = append(failures, &ops.Error{Op: "get", Path: paths[i], Err: err})
						continue
					}
					statuses = append(statuses, status{Path: paths[i], Stat: f.Stat})
					view.Items = append(view.Items, render.Datum{Name: paths[i], Bytes: data, Value: znode{paths[i], render.Bytes(data), f.Stat}})
				}
				if len(view.Items) == 0 {
					return failures
				}
				return cmp.Or(a.Print(view), statIfAsked(a, cmd, statuses), failures.OrNil())
			})
		},
	}
	cmd.Flags().StringVar(&field, "field", "", "print the field `NAME` of a JSON value")
	cmd.Flags().StringVar(&encoding, "decode", "", "decompress the data: `"+strings.Join(content.Encodings(), "|")+"`")
	addStat(cmd)
	addSync(cmd)
	return cmd
}

// valueView is the part of a value that is asked for.
type valueView struct {
	encoding string
	field    content.FieldPath
}

func (v valueView) of(data []byte) ([]byte, error) {
	var err error
	if v.encoding != "" {
		data, err = content.Decode(data, v.encoding)
	}
	if err == nil && v.field != "" {
		data, err = content.Field(data, v.field)
	}
	return data, err
}
