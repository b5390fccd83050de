package znode

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/errtext"
	"github.com/zooctl/zooctl/internal/gate"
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
entries of ACLs, as in 'import'.` + sidesHelp,
		Example: `  zooctl cp /app /copies/app
  zooctl cp prod:/app conf/`,
		GroupID:     cli.GroupZnode,
		Annotations: cli.Gated(cli.Reads(65, 73, 74)),
		Args:        cli.Between(2, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := refuseEmpty(cmd, args); err != nil {
				return err
			}
			from, to := parseSide(a, args[0]), parseSide(a, args[1])
			if err := to.checkWritable(cmd); err != nil {
				return err
			}
			if len(maps) > 0 && !to.znode {
				return cli.Misused(cmd, "--map-acl needs a subtree as TO")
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
			tree, closeTree, err := from.snapshot(ctx, cmd, to, ignore)
			unread, partial := errors.AsType[ops.Failures](err)
			if err != nil && !partial {
				return err
			}
			defer closeTree()
			n, err := to.write(ctx, cmd, tree, opts)
			if err = unread.AddAll(err); err != nil {
				return err
			}
			if err := a.Print(render.Text{Text: n.String(), Value: n}); err != nil {
				return err
			}
			return unread.OrNil()
		},
	}
	cmd.Flags().BoolVar(&opts.Overwrite, "overwrite", false, "change znodes that differ, or replace a file")
	cmd.Flags().StringArrayVar(&omit, "ignore", nil, omitHelp)
	addMapACL(cmd, &maps)
	addMaxAdvance(cmd, &opts.MaxAdvance)
	return cmd
}

func (n copied) String() string {
	return fmt.Sprintf("created %d, changed %d, unchanged %d", n.Created, n.Changed, n.Unchanged)
}

// checkWritable refuses a subtree of an ensemble that --read-only or its context protects.
func (s side) checkWritable(cmd *cobra.Command) error {
	if !s.znode {
		return nil
	}
	_, err := s.app.OpenGate(cmd)
	return err
}

// snapshot returns the tree of a side. It is a copy if the side is a subtree: other clients may change
// that, and the other side may be in it.
func (s side) snapshot(ctx context.Context, cmd *cobra.Command, other side, ignore backup.Ignore) (backup.Tree, func(), error) {
	tree, closeTree, err := s.open(ctx, cmd, other)
	if err != nil {
		return nil, nil, err
	}
	live, ok := tree.(*backup.Subtree)
	if !ok {
		return backup.Without(tree, ignore), closeTree, nil
	}
	live.Omit, live.NoACL = ignore.Paths, ignore.ACL
	if !cmd.Flags().Changed("watch") { // it would repeat them in each round
		warnOfQuotas(ctx, s.app, live.Conn, s.path)
	}
	f, err := temporaryFile()
	if err != nil {
		return nil, nil, notWritten("the copy of "+s.path, err)
	}
	bar := s.app.Progress("exported", 0)
	defer bar.Stop()
	c, err := live.Snapshot(ctx, f, bar.Show)
	if c == nil {
		_ = f.Close()
		return nil, nil, notWritten("the copy of "+s.path, err)
	}
	return c, func() { _ = f.Close() }, err
}

// write makes a side like a tree.
func (s side) write(ctx context.Context, cmd *cobra.Command, tree backup.Tree, opts backup.ImportOptions) (copied, error) {
	if !s.znode {
		written, err := s.writeFile(ctx, cmd, tree, opts.Overwrite)
		if err == nil {
			warnOfHiddenHashes(s.app, written)
		}
		if err == nil && written.Denied > 0 {
			s.app.Notice(fmt.Sprintf("%s lacks %d znodes that could not be read, and those below them", s.path, written.Denied))
		}
		return copied{Created: written.Znodes - written.Denied}, err
	}
	plan, err := s.plan(ctx, cmd, tree, opts)
	if err != nil {
		return copied{}, err
	}
	n := plan.Counts()
	return copied{n[backup.Create], n[backup.Change], n[backup.Keep] + n[backup.Finish]}, plan.Run(false)
}

// plan compares a tree with a side that is a subtree.
func (s side) plan(ctx context.Context, cmd *cobra.Command, tree backup.Tree, opts backup.ImportOptions) (*gate.Plan, error) {
	g, err := s.app.Gate(cmd)
	if err != nil {
		return nil, err
	}
	conn, err := s.app.Conn(ctx)
	if err != nil {
		return nil, err
	}
	opts.Path = s.path
	plan, err := g.NewPlan(ctx, conn, tree, opts, nil)
	if bad, differs := errors.AsType[*backup.DiffersError](err); differs {
		err = &cli.Failure{Op: cli.CommandName(cmd), Path: s.path, Err: bad, Hint: "--overwrite changes them"}
	}
	return plan, err
}

// writeFile writes a folder, or a file if its name has an "@" before it and no "/" at the end.
func (s side) writeFile(ctx context.Context, cmd *cobra.Command, tree backup.Tree, overwrite bool) (written backup.Summary, err error) {
	bar := s.app.Progress("written", 0)
	defer bar.Stop()
	info, err := os.Stat(s.path)
	exists := err == nil
	if !s.at || strings.HasSuffix(s.path, "/") || exists && info.IsDir() {
		written, err = backup.WriteFolder(ctx, linkTarget(s.path), tree, bar.Show)
		return written, notWritten(s.path, err)
	}
	if exists && !overwrite {
		return written, &cli.Failure{Op: cli.CommandName(cmd), Path: s.path, Err: fmt.Errorf("%w: the file exists", cli.ErrNotWritten), Hint: "--overwrite replaces it"}
	}
	kept, err := replaceBackup(s.path, func(f *os.File) (complete bool, err error) {
		out := bufio.NewWriterSize(f, 64<<10)
		written, err = backup.Write(ctx, tree, out, formatOf(s.path, backup.Format{YAML: true}), bar.Show)
		return written.Denied == 0, errors.Join(err, out.Flush())
	})
	if kept {
		err = errtext.New(ops.ErrNoAuth, "the file is not replaced, because %d znodes of the source could not be read", written.Denied)
		return written, &cli.Failure{Op: cli.CommandName(cmd), Path: s.path, Err: err, Hint: "name a new file, or leave them out with --ignore"}
	}
	return written, err
}
