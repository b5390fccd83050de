package znode

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
	"github.com/zooctl/zooctl/recipes"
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
				if len(args) == 1 {
					out := bufio.NewWriterSize(a.Out, 64<<10)
					var w io.Writer = out
					if a.Terminal && !opts.Format.YAML {
						w = render.JSONWriter(out)
					}
					s, err := backup.Export(ctx, conn, path, w, opts)
					if full := out.Flush(); full != nil {
						err = notWritten("stdout", full)
					}
					return reportExport(a, path, opts.Stable, s, err)
				}
				opts.Format = formatOf(args[1], opts.Format)
				bar := a.Progress("exported", 0)
				opts.Progress = bar.Set
				s, err := exportFile(ctx, conn, path, args[1], opts)
				bar.Stop()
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

// formatOf returns the format that the name of a file asks for, or usual.
func formatOf(name string, usual backup.Format) backup.Format {
	name, usual.Zstd = strings.CutSuffix(name, ".zst")
	switch filepath.Ext(name) {
	case ".yaml", ".yml":
		usual.YAML = true
	case ".json", ".jsonl", ".ndjson":
		usual.YAML = false
	}
	return usual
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

// replaceFile replaces a file when write has written all of it. The new one is complete, too, if write
// returns an error of the type [ops.Failures].
func replaceFile(name string, write func(*os.File) error) error {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // /dev/stdout, or a pipe
		return writeDevice(name, write)
	}
	f, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".*") // mode 0600: values may be secrets
	if err != nil {
		return notWritten(name, err)
	}
	defer func() { _ = os.Remove(f.Name()) }() // it is gone if it was renamed
	defer f.Close()
	err = write(f)
	if _, partial := errors.AsType[ops.Failures](err); err != nil && !partial {
		return notWritten(name, err)
	}
	written := f.Sync()
	if written == nil {
		written = os.Rename(f.Name(), name)
	}
	if written != nil {
		return notWritten(name, written)
	}
	return err
}

// writeDevice writes to a device or pipe, which cannot be replaced.
func writeDevice(name string, write func(*os.File) error) error {
	f, err := os.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return notWritten(name, err)
	}
	return notWritten(name, errors.Join(write(f), f.Close()))
}

// notWritten reports a file system error under the name that the user gave. It leaves EPIPE as it is.
func notWritten(name string, err error) error {
	var reason string
	if errors.Is(err, syscall.EPIPE) {
		return err
	}
	if bad, ok := errors.AsType[*fs.PathError](err); ok {
		reason = bad.Err.Error()
	} else if bad, ok := errors.AsType[*os.LinkError](err); ok {
		reason = bad.Err.Error()
	} else {
		return err
	}
	return recipes.WithText(cli.ErrNotWritten, "%s was not written: %s", name, reason)
}

// reportExport tells the user what the file lacks.
func reportExport(a *cli.App, path string, stable bool, s backup.Summary, err error) error {
	if s.Hidden > 0 {
		a.Notice(fmt.Sprintf("%d ACL entries have no password hash, because this session has no ADMIN permission: 'import' needs --map-acl for them", s.Hidden))
	}
	if err != nil || !stable || s.Stable {
		return err
	}
	a.ShowProblem(cli.Problem{Op: "export", Path: path, Reason: "the subtree has changed during the export, so the file may mix two states", Code: 1})
	return cli.Reported(1)
}
