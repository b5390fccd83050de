package znode

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"errors"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/ops"
)

const eraseValue hints.Hint = "the command before the pipe may have failed; run `zooctl set {path} \"\"` to erase the value, or use --file /dev/stdin if the input may be empty"

// setFlags holds the flags of set.
type setFlags struct {
	value            cli.Value
	version          int32
	create, inBase64 bool
}

func newSet(a *cli.App) *cobra.Command {
	var f setFlags
	cmd := &cobra.Command{
		Use:        "set PATH [VALUE|-]",
		SuggestFor: []string{"write", "store", "upsert", "kv"},
		Short:      "Replace the data of a znode",
		Long: `Replace the value of a znode.

Pass the value as an argument, on stdin with "-", or in a file with --file. The value is stored byte
for byte. To change one field of a JSON value and keep the others, use 'update'.

Exit codes:
  1   the value is "-" and stdin is empty, which would erase the znode's value; nothing was written
  65  the znode's version does not match -v`,
		Example: `  zooctl set /app/config '{"replicas":5}'
  zooctl set -v 3 /app/config - < config.json`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Writes(spec.Znode, spec.Word.Optional(), spec.UsesMutationPipeline, spec.ExitCodes(exit.No), spec.ReadsInput, spec.ChecksVersion),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.run(a, cmd, args)
		},
	}

	f.value.Flag(cmd)
	cmd.Flags().Int32VarP(&f.version, "version", "v", ops.Any, "make the change only if the znode's data version is `N`; -1 matches any version")
	cmd.Flags().BoolVar(&f.create, "create", false, "create the znode and its parents if they are missing")
	a.Shell.ZkCliFlag(cmd, &f.inBase64, "base64", "b")
	addStatFlag(cmd)

	return cmd
}

// run replaces the value of a znode.
func (f *setFlags) run(a *cli.App, cmd *cobra.Command, args []string) error {
	path := a.Shell.Path(args[0])
	data, given, err := f.value.Read(a, cmd, path, args[1:])
	switch {
	case err != nil:
		return err
	case !given:
		return cli.UsageErrorf(cmd, "a value is missing: pass it as an argument, pass - to read it from stdin, or use --file FILE")
	case f.create && f.version != ops.Any:
		return cli.UsageErrorf(cmd, "-v and --create cannot be used together")
	}

	// Base64 padding is optional, as in Java.
	if f.inBase64 {
		if data, err = base64.RawStdEncoding.AppendDecode(nil, bytes.TrimRight(data, "=\r\n")); err != nil {
			return cli.UsageErrorf(cmd, "-b: the value is not base64")
		}
	}

	g, err := a.Mutations.OpenGate(cmd)
	if err != nil {
		return err
	}

	if len(data) == 0 && f.value.IsStdin(args[1:]) {
		if err := rejectErasure(a, g, path); err != nil {
			return err
		}
	}

	stat, err := g.Set(path, data, f.version, f.create)
	if errors.Is(err, ops.ErrNoNode) && f.version == ops.Any {
		return &cli.Failure{Err: err, Hint: "--create creates the znode and its parents"}
	}
	if err != nil {
		return err
	}

	now := statResult{Path: path, Stat: stat}
	return cmp.Or(a.IO.Print(render.Silent{Value: now}), printStatsIfRequested(a, cmd, []statResult{now}))
}

// rejectErasure fails unless the znode is missing or has an empty value. It is for an empty stdin, which is what a
// failed program leaves in a pipe.
func rejectErasure(a *cli.App, g *mutation.Gate, path string) error {
	var mayHaveValue bool
	err := g.Do(func(ctx context.Context, conn *ops.Conn) error {
		stat, _, err := conn.Exists(ctx, path)
		if errors.Is(err, ops.ErrNoAuth) { // a session may be allowed to write a value that it cannot read
			mayHaveValue = true
			return nil
		}
		mayHaveValue = stat.DataLength > 0
		return err
	})
	if err != nil || !mayHaveValue {
		return err
	}

	// The exit code is not that of bad data, which would keep a worker from retrying the failed program.
	a.Reporter.ShowProblem(cli.Problem{Op: "set", Path: path, Reason: "stdin is empty, so the value was not replaced", Code: exit.No, Hint: a.IO.Addressed(eraseValue.With(path))})
	return cli.Reported(exit.No)
}
