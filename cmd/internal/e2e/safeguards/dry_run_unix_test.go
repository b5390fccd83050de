//go:build linux || darwin

package safeguards_test

import (
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// A leftover journal entry or move record would mislead the next undo or mv.
func TestDryRunChangesNeitherZnodesNorLocalState(t *testing.T) {
	t.Parallel()

	o := mutationFixture(t, clustertest.Start(t, 1))
	listFiles := func() (names []string) {
		require.NoError(t, filepath.WalkDir(o.home, func(name string, _ fs.DirEntry, err error) error {
			names = append(names, name)
			return err
		}))
		return names
	}
	znodes, files := o.snapshot(), listFiles()

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		if c.Flags().Lookup("dry-run") == nil {
			return
		}

		name, status := cli.CommandName(c), 0
		if name == "apply" {
			status = 1 // there are differences
		}
		for _, args := range mutatingArgs[name] {
			for _, context := range []string{"one", "protected", "read-only"} {
				line := name + " " + args + " --dry-run --context " + context
				o.expectExit(status, line, &dialog{})
				o.requireTree(znodes, line)
				require.Equal(t, files, listFiles(), "local files after %q", line)
			}
		}
	})
}

func TestDryRunWarnsIfParentForbidsChange(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	o.mustRun("mv /app/a /app/z")

	for _, perms := range []wire.Perm{wire.PermAll, wire.PermRead | wire.PermAdmin} {
		must.Get(o.other.SetACL(t.Context(), "/one/app", []wire.ACL{{Scheme: "world", ID: "anyone", Perms: perms}}, ops.Any))(t)
		for permission, lines := range map[string][]string{
			"c (create)": {"cp /app/b /app/new", "import ~/b.yaml /app/new", "mv two:/far /app/new", "undo"},
			"d (delete)": {"rm /app/z", "rm -r /app/b", "find /app --name z --delete", "mv /app/b /new", "undo"},
		} {
			for _, line := range lines {
				o.checkMentions(line+" --dry-run", "lacks the permission "+permission+" on /app", perms != wire.PermAll)
			}
		}
	}
}
