package znode

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/ops"
)

// createFlags is the flags of create.
type createFlags struct {
	ops.CreateOptions

	value  cli.Value
	acl    []string
	script cli.HoldFor
}

func newCreate(a *cli.App) *cobra.Command {
	var c createFlags
	cmd := &cobra.Command{
		Use:   "create PATH [VALUE|-]",
		Short: "Make a znode",
		Long: `Create makes a znode and prints its path. The value is the argument, all of
stdin for "-", the content of --file, or nothing. With -s the servers add a
sequence number of ten digits to the name. With -p missing parents are made; a znode
that exists already is still a failure (73).

With -e the znode is ephemeral: it lives as long as the session. In a shell that
is the shell's session. On the command line create prints the path and then
holds the znode until a signal; if the session is lost before, it exits with 79. With
--pid $$ it returns at once, and the znode lives until the script has ended.

The servers delete a --container some time after its last child is gone, and a znode with
a --ttl once it has had no children and no change of its data for that time.

Without --acl every client has all permissions.
` + aclHelp,
		Example: `  zooctl create -p /app/config '{"replicas":3}'
  zooctl create -s /app/jobs/job- - < job.json`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.Exits(exit.CannotCreate), spec.ReadsInput, spec.NamesNewZnodes),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := c.validate(cmd, args); err != nil {
				return err
			}
			path := a.Path(args[0])
			if !cmd.Flags().Changed("pid") {
				path, err := c.create(a, cmd, path, args[1:])
				if err != nil || !c.Ephemeral || a.Shell.InShell {
					return err
				}
				return hold(cmd.Context(), a, path)
			}
			if !a.Shell.Background { // a password can be typed here only
				if _, err := parseACL(cmd.Context(), a, cmd, c.acl); err != nil {
					return err
				}
			}
			return a.InBackground(cmd, c.script, append([]string{"--", path}, args[1:]...), func(ctx context.Context, held func()) error {
				cmd.SetContext(ctx)
				path, err := c.create(a, cmd, path, args[1:])
				if err != nil {
					return err
				}
				held()
				return hold(ctx, a, path)
			})
		},
	}
	c.value.Flag(cmd)
	cmd.Flags().BoolVarP(&c.Ephemeral, "ephemeral", "e", false, "delete the znode when the session ends")
	cmd.Flags().BoolVarP(&c.Sequential, "sequential", "s", false, "append a sequence number to the name")
	cmd.Flags().BoolVarP(&c.Parents, "parents", "p", false, "make missing parents")
	cmd.Flags().BoolVarP(&c.Container, "container", "c", false, "servers delete the znode some time after its last child")
	cmd.Flags().Var((*cli.Duration)(&c.TTL), "ttl", "servers delete the znode after `TIME` without children and changes")
	cmd.Flags().StringArrayVar(&c.acl, "acl", nil, "entry of its access control list: `ENTRY`; may be repeated")
	c.script.Flag(cmd)
	return cmd
}

// create creates the znode and prints its path.
func (c *createFlags) create(a *cli.App, cmd *cobra.Command, path string, value []string) (string, error) {
	var err error
	if c.ACL, err = parseACL(cmd.Context(), a, cmd, c.acl); err != nil {
		return "", err
	}
	data, _, err := c.value.Read(a, cmd, path, value)
	if err != nil {
		return "", err
	}
	err = a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		path, err = conn.Create(ctx, path, data, c.CreateOptions)
		switch {
		case errors.Is(err, ops.ErrNoNode):
			return &cli.Failure{Err: err, Hint: "-p makes the parents that are missing", HintFlag: "parents"}
		case errors.Unwrap(err) == ops.ErrUnsupported && c.TTL > 0: //nolint:errorlint // a longer reason names a server without TTLs
			return &cli.Failure{Err: err, Hint: "every server needs the property zookeeper.extendedTypesEnabled=true for a TTL"}
		case err != nil:
			return err
		}
		return a.PrintPath(path)
	})
	return path, err
}

// maxTTL is the longest TTL that servers take: 40 bits of milliseconds.
const maxTTL = (1<<40 - 1) * time.Millisecond

// validate rejects kinds of znodes that ZooKeeper does not have, and flags that conflict.
func (c *createFlags) validate(cmd *cobra.Command, args []string) error {
	background := cmd.Flags().Changed("pid")
	switch {
	case c.Container && (c.Ephemeral || c.Sequential || c.TTL != 0):
		return cli.UsageErrorf(cmd, "--container excludes -e, -s and --ttl")
	case c.TTL != 0 && c.Ephemeral:
		return cli.UsageErrorf(cmd, "--ttl and -e exclude each other")
	case cmd.Flags().Changed("ttl") && (c.TTL <= 0 || c.TTL > maxTTL):
		return cli.UsageErrorf(cmd, "--ttl: want more than 0 and at most %v", maxTTL)
	case background && !c.Ephemeral:
		return cli.UsageErrorf(cmd, "--pid is for ephemeral znodes: add -e")
	case background && len(args) > 1 && args[1] == "-":
		return cli.UsageErrorf(cmd, "--pid cannot take the value from stdin: give it as an argument or by --file")
	}
	return nil
}

// hold keeps the session, and with it an ephemeral znode, until ctx ends.
func hold(ctx context.Context, a *cli.App, path string) error {
	conn, err := a.Conn(ctx)
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-conn.Lost():
		return &cli.Failure{Op: "create", Path: path, Err: cli.ErrExpired}
	}
}
