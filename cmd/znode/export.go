package znode

import (
	"bufio"
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/localfile"
	"github.com/zooctl/zooctl/cmd/internal/sideflags"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/internal/transfer"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// exported is the result of export in JSON and YAML.
type exported struct {
	Path string `json:"path"`
	File string `json:"file"`
	backup.Summary
}

func newExport(a *cli.App) *cobra.Command {
	var opts backup.ExportOptions
	var ignore []string
	cmd := &cobra.Command{
		Use:   "export PATH [FILE]",
		Short: "Write a subtree to a file, with ACLs",
		Long: `Export writes the subtree at PATH to FILE, or to stdout: the path, data and ACL of each
znode, except ephemeral ones. 'import' creates the subtree again. The file is YAML, for people and
reviews, or with -o json a line of JSON for each znode, for large subtrees. The name of FILE decides,
too: .yaml, .json or .jsonl, and .zst or .gz after it for a compressed file. FILE is replaced only
when the export is complete, and only its owner can read it.

While export reads, clients may change the subtree, so that the file mixes two states. With --stable,
export reads all znodes twice and compares their versions: the file then says 'stable: true' if it
is a state that the subtree had. If the subtree has changed, export tries again, three times in all if
there is a FILE, and exits with 1 if no attempt was stable.

A znode that may not be read is named, and the exit status is 77; a new file contains all others.
The file records what it lacks, also by --ignore, and 'apply --prune' spares that.
Servers show the password hashes in ACLs only to identities with ADMIN permission: use --auth to
export them. Clients cannot see whether a znode is a container or has a time to live, so an import
creates persistent znodes. The file keeps sequence counters. Quotas are named, but not exported.
A file records the chroot of the session, and 'import' warns if its own differs; a pipe gets none.`,
		Example: `  zooctl export /app app.yaml --stable
  zooctl export / -o json | zstd > everything.jsonl.zst`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.Reads(spec.Znode, spec.File.Optional(), spec.Walks, spec.Exits(exit.No, exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			opts.Format.YAML = a.Output != "json"
			ignore, err := parseOmitted(cmd, ignore)
			if err != nil {
				return err
			}
			opts.Omit = ignore.Paths
			opts.NoACL = opts.NoACL || ignore.ACL
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				sideflags.Env(a, cmd).WarnOfQuotas(ctx, conn, path)
				if len(args) == 1 {
					return exportToStdout(ctx, a, conn, path, opts)
				}
				return exportFile(ctx, a, conn, path, args[1], opts)
			})
		},
	}
	cmd.Flags().BoolVar(&opts.Stable, "stable", false, "read twice, to find out whether anything has changed meanwhile")
	cmd.Flags().BoolVar(&opts.Ephemerals, "ephemerals", false, "also write ephemeral znodes, which 'import' skips")
	cmd.Flags().BoolVar(&opts.NoACL, "no-acl", false, "omit ACLs: in an import, existing znodes keep theirs, and new ones are open to every client")
	cmd.Flags().BoolVar(&opts.NoCounters, "no-counters", false, noCountersHelp)
	cmd.Flags().StringArrayVar(&ignore, "ignore", nil, omitHelp)
	return cmd
}

// exportFile writes a file, and prints the result.
func exportFile(ctx context.Context, a *cli.App, conn *ops.Conn, path, name string, opts backup.ExportOptions) error {
	bar := a.Progress("exported", 0)
	opts.Progress = bar.Show
	e, err := transfer.ExportFile(ctx, conn, path, name, opts)
	bar.Stop()
	if err != nil {
		return err
	}
	if e.Kept {
		a.Notice(name + " is not replaced, because this export is incomplete: name a new file, or leave znodes out with --ignore")
	} else if err := a.Print(render.Silent{Value: exported{path, name, e.Summary}}); err != nil {
		return err
	}
	return reportExport(a, path, opts.Stable, e.Summary, e.Unread.OrNil())
}

func exportToStdout(ctx context.Context, a *cli.App, conn *ops.Conn, path string, opts backup.ExportOptions) error {
	bar := a.Progress("exported", 0)
	if localfile.IsRegular(a.Out) { // the reader of a pipe may write to the terminal, too
		opts.Progress = bar.Show
		opts.Chroot = true
	}
	out := bufio.NewWriterSize(a.Out, 64<<10)
	var w io.Writer = out
	if a.Terminal && !opts.Format.YAML {
		w = render.JSONWriter(out)
	}
	s, err := backup.Export(ctx, conn, path, w, opts)
	bar.Stop()
	if full := out.Flush(); full != nil {
		err = localfile.NotWritten("stdout", full)
	}
	return reportExport(a, path, opts.Stable, s, err)
}

// reportExport tells the user what the file lacks.
func reportExport(a *cli.App, path string, stable bool, s backup.Summary, err error) error {
	transfer.WarnOfHiddenHashes(a.Notice, s)
	if err != nil || !stable || s.Stable {
		return err
	}
	a.ShowProblem(cli.Problem{Op: "export", Path: path, Reason: "the subtree has changed during the export, so the file may mix two states", Code: exit.No})
	return cli.Reported(exit.No)
}
