package znode

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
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
	cmd := &cobra.Command{
		Use:   "export PATH [FILE]",
		Short: "Write a subtree to a file, with ACLs",
		Long: `Export writes the subtree at PATH to FILE, or to stdout: the path, data and ACL of each
znode, except ephemeral ones. 'import' creates the subtree again. The file is YAML, for people and
reviews, or with -o json a line of JSON for each znode, for large subtrees. The name of FILE decides,
too: .yaml, .json or .jsonl, and .zst behind it for a compressed file. FILE is replaced only when
the export is complete, and only its owner can read it.

While export reads, clients may change the subtree, so that the file mixes two states. With --stable,
export reads all znodes twice and compares their versions: the file then says 'stable: true' if it
is a state that the subtree had. If the subtree has changed, export tries again, three times in all if
there is a FILE, and exits with 1 if no attempt was stable.

A znode that may not be read is named, and the exit status is 77; the file contains all others.
Servers show the password hashes in ACLs only to identities with ADMIN permission: use --auth to
export them. Clients cannot see whether a znode is a container or has a time to live, so an import
creates persistent znodes; the sequence numbers of their parents start again.`,
		Example: `  zooctl export /app app.yaml --stable
  zooctl export / -o json | zstd > everything.jsonl.zst`,
		GroupID:           cli.GroupZnode,
		Annotations:       cli.Reads(1, 73),
		Args:              cli.Between(1, 2),
		ValidArgsFunction: a.CompletePaths(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			path := a.Path(args[0])
			opts.Format.YAML = a.Output != "json"
			return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
				bar := a.Progress("exported", 0)
				if len(args) == 2 || isRegularFile(a.Out) { // the reader of a pipe may write to the terminal, too
					opts.Progress = bar.Show
				}
				if len(args) == 1 {
					out := bufio.NewWriterSize(a.Out, 64<<10)
					var w io.Writer = out
					if a.Terminal && !opts.Format.YAML {
						w = render.JSONWriter(out)
					}
					s, err := backup.Export(ctx, conn, path, w, opts)
					bar.Stop()
					if full := out.Flush(); full != nil {
						err = notWritten("stdout", full)
					}
					return reportExport(a, path, opts.Stable, s, err)
				}
				opts.Format = formatOf(args[1], opts.Format)
				s, err := exportFile(ctx, conn, path, args[1], opts)
				bar.Stop()
				if _, partial := errors.AsType[ops.Failures](err); err != nil && !partial {
					return err
				}
				if printed := a.Print(render.Silent{Value: exported{path, args[1], s}}); err == nil && printed != nil {
					return printed
				}
				return reportExport(a, path, opts.Stable, s, err)
			})
		},
	}
	cmd.Flags().BoolVar(&opts.Stable, "stable", false, "read twice, to find out whether anything has changed meanwhile")
	cmd.Flags().BoolVar(&opts.Ephemerals, "ephemerals", false, "also write ephemeral znodes, which 'import' skips")
	cmd.Flags().BoolVar(&opts.NoACL, "no-acl", false, "omit ACLs: in an import, existing znodes keep theirs, and new ones are open to every client")
	return cmd
}

// formatOf returns the format that the name of a file asks for, or else format.
func formatOf(name string, format backup.Format) backup.Format {
	name, format.Zstd = strings.CutSuffix(name, ".zst")
	switch filepath.Ext(name) {
	case ".yaml", ".yml":
		format.YAML = true
	case ".json", ".jsonl", ".ndjson":
		format.YAML = false
	}
	return format
}

// maxExports limits the attempts at a stable export.
const maxExports = 3

// exportFile replaces the file when the export is complete.
func exportFile(ctx context.Context, conn *ops.Conn, path, name string, opts backup.ExportOptions) (s backup.Summary, err error) {
	err = replaceFile(name, func(f *os.File) (err error) {
		for try := 1; ; try++ {
			out := bufio.NewWriterSize(f, 64<<10)
			s, err = backup.Export(ctx, conn, path, out, opts)
			err = errors.Join(err, out.Flush())
			if !opts.Stable || s.Stable || err != nil || try == maxExports {
				return err
			}
			if !isRegularFile(f) { // a pipe cannot take a second attempt
				return nil
			}
			if _, err = f.Seek(0, io.SeekStart); err == nil {
				err = f.Truncate(0)
			}
			if err != nil {
				return err
			}
		}
	})
	return s, err
}

// reportExport tells the user what the file lacks.
func reportExport(a *cli.App, path string, stable bool, s backup.Summary, err error) error {
	warnOfHiddenHashes(a, s)
	if err != nil || !stable || s.Stable {
		return err
	}
	a.ShowProblem(cli.Problem{Op: "export", Path: path, Reason: "the subtree has changed during the export, so the file may mix two states", Code: 1})
	return cli.Reported(1)
}

func warnOfHiddenHashes(a *cli.App, s backup.Summary) {
	if s.Hidden > 0 {
		a.Notice(fmt.Sprintf("%d ACL entries have no password hash, because this session has no ADMIN permission: 'import' needs --map-acl for them", s.Hidden))
	}
}
