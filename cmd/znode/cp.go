package znode

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/gate"
	"github.com/zooctl/zooctl/cmd/internal/localfile"
	"github.com/zooctl/zooctl/cmd/internal/side"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/backup"
)

// copied is the result of cp and mv in JSON and YAML: numbers of znodes.
type copied struct {
	Created   int `json:"created"`
	Changed   int `json:"changed"`
	Unchanged int `json:"unchanged"`
}

func newCp(a *cli.App) *cobra.Command {
	var opts backup.ImportOptions
	var maps, omit []string
	cmd := &cobra.Command{
		Use:   "cp FROM TO",
		Short: "Copy a subtree to another path, ensemble, file or folder",
		Long: `Cp copies a znode with all below it, with data, ACLs and counters. TO is the copy itself, not the
znode or folder to put it into. Znodes that exist and are equal are skipped; if some differ, cp
changes nothing and exits with 73, unless --overwrite is given. It deletes nothing. A subtree of
less than 256 KiB and 1000 znodes appears in one transaction.

Ephemeral znodes are left out. A folder as TO must be new or empty. --map-acl replaces
entries of ACLs, as in 'import'.` + side.Help,
		Example: `  zooctl cp /app /copies/app
  zooctl cp prod:/app conf/
  zooctl cp disk:/var/lib/zookeeper:/app /app --at 12:00`,
		GroupID:     cli.GroupZnode,
		Annotations: spec.MayWrite(spec.Location, spec.Location, spec.Gated, spec.Walks, spec.Exits(exit.CannotCreate)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := refuseEmpty(cmd, args); err != nil {
				return err
			}
			from, to := side.Parse(a, args[0]), side.Parse(a, args[1])
			if err := checkWritable(cmd, to); err != nil {
				return err
			}
			if err := side.CheckAt(cmd, from); err != nil {
				return err
			}
			if len(maps) > 0 && !to.Znode {
				return cli.UsageErrorf(cmd, "--map-acl needs a subtree as TO")
			}
			ignore, err := parseOmitted(cmd, omit)
			if err != nil {
				return err
			}
			if opts.MapACL, err = aclMap(cmd, maps); err != nil {
				return err
			}
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			tree, closeTree, err := from.Snapshot(ctx, cmd, to, ignore)
			var diverged error
			if side.Diverged(err) && to.Local() { // a file harms nothing, and may be all that is left
				diverged, err = err, nil
			}
			tree, closeTree, err = side.Trusted(tree, closeTree, err)
			unread, partial := errors.AsType[ops.Failures](err)
			if err != nil && !partial {
				return err
			}
			defer closeTree()
			n, err := writeSide(ctx, cmd, to, tree, opts)
			if err = unread.AddAll(err); err != nil {
				return err
			}
			if err := a.Print(render.Text{Text: n.String(), Value: n}); err != nil {
				return err
			}
			return cmp.Or(diverged, unread.OrNil())
		},
	}
	cmd.Flags().BoolVar(&opts.Overwrite, "overwrite", false, "change znodes that differ, or replace a file")
	cmd.Flags().StringArrayVar(&omit, "ignore", nil, omitHelp)
	addMapACL(cmd, &maps)
	addMaxAdvance(cmd, &opts.MaxAdvance)
	side.AddAt(cmd)
	return cmd
}

func (n copied) String() string {
	return fmt.Sprintf("created %d, changed %d, unchanged %d", n.Created, n.Changed, n.Unchanged)
}

// checkWritable refuses a data directory, and a subtree of an ensemble that --read-only or its context protects.
func checkWritable(cmd *cobra.Command, s side.Side) error {
	if s.Disk != "" {
		return cli.UsageErrorf(cmd, "a data directory is only read: 'cp disk:%s TO' copies from it", s.Disk)
	}
	if !s.Znode {
		return nil
	}
	_, err := s.App.OpenGate(cmd)
	return err
}

// writeSide makes a side like a tree.
func writeSide(ctx context.Context, cmd *cobra.Command, s side.Side, tree backup.Tree, opts backup.ImportOptions) (copied, error) {
	if !s.Znode {
		written, err := writeLocal(ctx, cmd, s, tree, opts.Overwrite)
		if err == nil {
			warnOfHiddenHashes(s.App, written)
		}
		if err == nil && written.Denied > 0 {
			s.App.Notice(fmt.Sprintf("%s lacks %d znodes that could not be read, and those below them", s.Path, written.Denied))
		}
		return copied{Created: written.Znodes - written.Denied}, err
	}
	plan, err := planSide(ctx, cmd, s, tree, opts)
	if err != nil {
		return copied{}, err
	}
	n := plan.Counts()
	return copied{n[backup.Create], n[backup.Change], n[backup.Keep] + n[backup.Finish]}, plan.Run(false)
}

// planSide compares a tree with a side that is a subtree.
func planSide(ctx context.Context, cmd *cobra.Command, s side.Side, tree backup.Tree, opts backup.ImportOptions) (*gate.Plan, error) {
	g, err := s.App.Gate(cmd)
	if err != nil {
		return nil, err
	}
	conn, err := s.App.Conn(ctx)
	if err != nil {
		return nil, err
	}
	opts.Path = s.Path
	plan, err := g.NewPlan(ctx, conn, tree, opts, nil)
	if bad, differs := errors.AsType[*backup.DiffersError](err); differs {
		err = &cli.Failure{Op: cli.CommandName(cmd), Path: s.Path, Err: bad, Hint: "--overwrite changes them"}
	}
	return plan, err
}

// writeLocal writes a folder, or a file if its name has an "@" before it and no "/" at the end.
func writeLocal(ctx context.Context, cmd *cobra.Command, s side.Side, tree backup.Tree, overwrite bool) (written backup.Summary, err error) {
	bar := s.App.Progress("written", 0)
	defer bar.Stop()
	info, err := os.Stat(s.Path)
	exists := err == nil
	if !s.Marked || strings.HasSuffix(s.Path, "/") || (exists && info.IsDir()) {
		written, err = backup.WriteFolder(ctx, localfile.LinkTarget(s.Path), tree, bar.Show)
		return written, localfile.NotWritten(s.Path, err)
	}
	if exists && !overwrite {
		return written, &cli.Failure{Op: cli.CommandName(cmd), Path: s.Path, Err: fmt.Errorf("%w: the file exists", cli.ErrNotWritten), Hint: "--overwrite replaces it"}
	}
	kept, err := localfile.ReplaceBackup(s.Path, func(f *os.File) (complete bool, err error) {
		out := bufio.NewWriterSize(f, 64<<10)
		written, err = backup.Write(ctx, tree, out, formatOf(s.Path, backup.Format{YAML: true}), bar.Show)
		return written.Denied == 0, errors.Join(err, out.Flush())
	})
	if kept {
		err = errtext.New(ops.ErrNoAuth, "the file is not replaced, because %d znodes of the source could not be read", written.Denied)
		return written, &cli.Failure{Op: cli.CommandName(cmd), Path: s.Path, Err: err, Hint: "name a new file, or leave them out with --ignore"}
	}
	return written, err
}
