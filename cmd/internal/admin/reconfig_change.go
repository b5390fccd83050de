package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/javafiles"
	"github.com/zooctl/zooctl/cmd/internal/report/display"
	"github.com/zooctl/zooctl/internal/ops/members"
	"github.com/zooctl/zooctl/ops"
)

// changeFlags holds the flags of zkCli.sh's reconfig command.
type changeFlags struct {
	add, remove, members []string
	file, version        string
	stat                 bool
}

func newReconfigChange(a *cli.App) *cobra.Command {
	var c changeFlags
	var checks reconfigFlags
	cmd := &cobra.Command{
		Use:   "change",
		Short: "Change the membership using zkCli.sh-style flags",
		Long: `Add and remove servers in one step, or replace all of them.

In the zooctl shell, reconfig with -add, -remove, -members or -file runs this command.`,
		Example: `  reconfig -add server.4=zk4:2888:3888;2181
  reconfig -s -remove 4`,
		Hidden:      true,
		Annotations: spec.Writes(spec.ShellOnly),
		RunE: func(cmd *cobra.Command, _ []string) error {
			change, err := c.buildChange()
			if _, named := errors.AsType[*cli.Failure](err); named {
				return err
			} else if err != nil {
				return cli.UsageErrorf(cmd, "%v", err)
			}

			if err := reconfigure(a, cmd, change, checks); err != nil || !c.stat {
				return err
			}

			return a.Sessions.DoApart(cmd.Context(), withoutChroot, func(ctx context.Context, conn *ops.Conn) error {
				// This session may be on a server that has not applied the change yet.
				if err := conn.Sync(ctx, "/"); err != nil {
					return err
				}

				_, stat, err := conn.EnsembleConfig(ctx)
				if err != nil {
					return err
				}
				return a.IO.Print(display.Stat(configPath, stat))
			})
		},
	}

	f := cmd.Flags()
	f.StringSliceVar(&c.add, "add", nil, "add `SERVERS`, separated by commas")
	f.StringSliceVar(&c.remove, "remove", nil, "remove the servers with these `IDS`")
	f.StringSliceVar(&c.members, "members", nil, "replace all members with `SERVERS`")
	spec.FileVar(f, &c.file, "file", "", "replace all members with the servers listed in `FILE`")
	f.StringVarP(&c.version, "config-version", "v", "", "make the change only if the current configuration version is `HEX`")
	f.BoolVarP(&c.stat, "stat", "s", false, "also show the Stat of the configuration")
	checks.register(cmd)

	return cmd
}

func (c *changeFlags) buildChange() (*members.Change, error) {
	change := new(members.Change)
	if c.version != "" && c.version != "-1" {
		version, err := strconv.ParseUint(strings.TrimPrefix(c.version, "0x"), 16, 63)
		if err != nil {
			return nil, fmt.Errorf("-v %s: expected a hexadecimal version number", c.version)
		}
		change.RequireVersion(int64(version))
	}

	switch steps, listed := len(c.add)+len(c.remove) > 0, len(c.members) > 0; {
	case steps == (listed || c.file != ""), listed && c.file != "":
		return nil, errors.New("specify the change in exactly one way: -members, -file, or -add and -remove (which may be combined)")
	case listed:
		return change, change.Replace(addServerPrefix(c.members))
	case !steps:
		lines, err := javafiles.Members(c.file)
		if err != nil {
			return nil, err
		}
		return change, change.Replace(lines)
	}

	var failures []error
	for _, line := range addServerPrefix(c.add) {
		failures = append(failures, change.Add(line))
	}
	for _, id := range c.remove {
		failures = append(failures, removeMember(change, id))
	}
	return change, cmp.Or(failures...)
}

// addServerPrefix expands the short form 4=zk4:…, which ZooKeeper also accepts, to server.4=zk4:…. It
// modifies lines in place.
func addServerPrefix(lines []string) []string {
	for i, line := range lines {
		if line != "" && line[0] >= '0' && line[0] <= '9' {
			lines[i] = "server." + line
		}
	}
	return lines
}
