package znode

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

func newACL(a *cli.App) *cobra.Command {
	return cli.CommandGroup(&cobra.Command{
		Use:   "acl",
		Short: "Show and change access control lists",
		Long: `Acl shows and changes access control lists (ACLs). A znode does not inherit the ACL of its
parent.`,
		GroupID: cli.GroupZnode,
	}, newACLGet(a), newACLSet(a), newACLAdd(a), newACLRm(a), newACLWhy(a))
}

// access is an entry of an ACL in JSON and YAML.
type access struct {
	Scheme string `json:"scheme"`
	ID     string `json:"id"`
	Perms  string `json:"perms"`
}

// control is the ACL of a znode in JSON and YAML.
type control struct {
	Path    string   `json:"path"`
	Version int32    `json:"version"`
	ACL     []access `json:"acl"`
}

func controlOf(path string, stat ops.Stat, acl []wire.ACL) control {
	c := control{Path: path, Version: stat.Aversion, ACL: []access{}}
	for _, e := range acl {
		c.ACL = append(c.ACL, access{e.Scheme, e.ID, ops.FormatPerms(e.Perms)})
	}
	return c
}

// isGoneBelow reports whether err is about a descendant of paths that was deleted during the walk.
func isGoneBelow(paths []string, path string, err error) bool {
	return errors.Is(err, ops.ErrNoNode) && !slices.Contains(paths, path)
}

// eachACL calls f with the ACL of each znode at paths, and of all below them if recursive. What is deleted
// meanwhile below them is left out.
func eachACL(ctx context.Context, conn *ops.Conn, paths []string, recursive bool, failures *ops.Failures, f func(path string, stat ops.Stat, acl []wire.ACL) error) error {
	flush := func(batch []string) error {
		found, err := conn.ACLs(ctx, batch)
		if err != nil {
			return err
		}
		for i, a := range found {
			switch {
			case isGoneBelow(paths, batch[i], a.Err):
			case a.Err != nil:
				*failures = append(*failures, &ops.Error{Op: "acl get", Path: batch[i], Err: a.Err})
			default:
				if err := f(batch[i], a.Stat, a.ACL); err != nil {
					return err
				}
			}
		}
		return nil
	}
	if !recursive {
		return flush(paths)
	}
	var batch []string
	for v, err := range subtrees(ctx, conn, paths, ops.ScanOptions{}, failures) {
		if err != nil {
			return err
		}
		if batch = append(batch, v.Path); len(batch) == aclBatch {
			if err := flush(batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return flush(batch)
}

// aclFlags say which ACLs a command changes.
type aclFlags struct {
	recursive bool
	version   int32
}

func (f *aclFlags) add(cmd *cobra.Command, recursive string) {
	cmd.Flags().BoolVarP(&f.recursive, "recursive", "r", false, recursive+"; -R is the same")
	alsoLetter(cmd.Flags(), "recursive", "R")
	cmd.Flags().Int32VarP(&f.version, "aversion", "v", ops.Any, "only if the aversion of the znode is `N`; -1 is any")
	addStat(cmd)
}

// changeACLs replaces the ACLs of znodes by what edit makes of them.
func changeACLs(a *cli.App, cmd *cobra.Command, paths []string, which aclFlags, edit func([]wire.ACL) ([]wire.ACL, error)) error {
	return a.Do(cmd, func(ctx context.Context, conn *ops.Conn) error {
		paths, failures, err := matches(ctx, conn, paths)
		if err != nil {
			return err
		}
		saveACLs(ctx, a, cmd, conn, paths, which.recursive, edit)
		bar := a.Progress("changed", 0)
		var all []control
		var batch []aclChanging
		flush := func() error {
			err := ops.Parallel(ctx, len(batch), func(ctx context.Context, i int) error { return batch[i].change(ctx, conn, which.version, edit) })
			for _, c := range batch {
				switch {
				case c.failed != nil && isGoneBelow(paths, c.path, c.failed):
				case c.failed != nil:
					failures = append(failures, c.failed)
				default:
					all = append(all, controlOf(c.path, c.stat, c.acl))
				}
			}
			batch = batch[:0]
			bar.Set(len(all))
			return err
		}
		err = eachACL(ctx, conn, paths, which.recursive, &failures, func(path string, stat ops.Stat, acl []wire.ACL) error {
			if batch = append(batch, aclChanging{path: path, stat: stat, acl: acl}); len(batch) < aclBatch {
				return nil
			}
			return flush()
		})
		if err == nil {
			err = flush()
		}
		if bar.Stop(); err != nil {
			return err
		}
		return cmp.Or(a.Print(render.Silent{Value: all}), readStatIfAsked(ctx, a, cmd, conn, paths), failures.OrNil())
	})
}

// aclChanging is a znode whose ACL is changed.
type aclChanging struct {
	path   string
	stat   ops.Stat
	acl    []wire.ACL
	failed *ops.Error // why it was not changed
}

// change replaces the ACL by what edit makes of it. One that another client changes meanwhile is read again.
func (c *aclChanging) change(ctx context.Context, conn *ops.Conn, version int32, edit func([]wire.ACL) ([]wire.ACL, error)) error {
	for try := 1; ; try++ {
		next, err := edit(c.acl)
		if version != ops.Any && version != c.stat.Aversion {
			err = ops.ErrBadVersion
		}
		if err != nil {
			c.failed = &ops.Error{Op: "acl", Path: c.path, Err: err}
			return nil
		}
		if !slices.Equal(next, c.acl) {
			c.stat, err = conn.SetACL(ctx, c.path, next, c.stat.Aversion)
		}
		if errors.Is(err, ops.ErrBadVersion) && try < rewriteTries {
			if c.acl, c.stat, err = conn.ACL(ctx, c.path); err == nil {
				continue
			}
		}
		var refused ops.Failures
		if err := refused.Add(err); err != nil || len(refused) == 0 {
			c.acl = next
			return err
		}
		c.failed = refused[0]
		return nil
	}
}
