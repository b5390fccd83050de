//go:build linux || darwin

package safeguards_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// mutatingArgs lists, for each command, arguments that make it change the znodes created by mutationFixture.
var mutatingArgs = map[string][]string{
	"rm":      {"/app/a", "-r /app /app/b", "/app/**", "/app/a /app/a"},
	"find":    {"/app /app/b --name [!a] --delete"},
	"set":     {"/app/a new", "--create /new/deep/x new"},
	"update":  {"/app/a --field .n=2"},
	"edit":    {"/app/b/c"},
	"txn":     {"~/txn"},
	"acl set": {"-r /app/** world:anyone:cdra"},
	"acl add": {"/app ip:10.0.0.1:r"},
	"acl rm":  {"/app/a ip:10.0.0.2"},
	"import":  {"~/b.yaml /new/deep"},
	"apply":   {"~/b.yaml /app --prune"},
	"cp":      {"/app /new/deep"},
	"mv":      {"/app /new/deep", "/app two:/new/deep", "two:/far /far", "/app @~/out.yaml"},
	"undo":    {""},
	"create":  {"/new"},
	"touch":   {"/new"},
	"mkdir":   {"/new"},

	"counter set": {"/counter 5"},
	"queue push":  {"/queue item"},
}

func mutationFixture(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	t.Cleanup(o.resetACLs)

	o.create("/one/app/a", `{"n":1}`)
	o.create("/one/app/b/c", "text")
	o.create("/two/far", "away")
	o.writeFile("txn", "rm /app/b/c\nset /app/a 1\nset /app/a 2\ncreate -s /app/s- x\n")

	o.mustRun("export /app/b ~/b.yaml")
	o.mustRun("acl add /app/a ip:10.0.0.2:r") // puts an earlier change in the undo history; undoing a later command must keep it
	return o
}

// changesZnodes reports whether c writes znodes of the user's choice, as opposed to those of a recipe.
func changesZnodes(c *cobra.Command) bool {
	return spec.Has(c, spec.UsesMutationPipeline) || (c.GroupID == cli.GroupZnode && spec.Of(c).Access >= spec.AccessMayWrite)
}

func TestEveryCommandIsListedInMutatingArgs(t *testing.T) {
	t.Parallel()
	const table = "mutatingArgs in cmd/internal/e2e/safeguards/write_protection_unix_test.go"
	unused := maps.Clone(mutatingArgs)

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		if changesZnodes(c) && mutatingArgs[name] == nil {
			t.Errorf("%s changes znodes: add it to %s", name, table)
		}
		delete(unused, name)
	})

	assert.Empty(t, unused, "unused entries of %s", table)
}

// In a protected context, a command must ask before writing. If the command supports "zooctl undo", undoing it must
// restore the znodes.
func TestCommandsThatChangeZnodesAskFirstAndCanBeUndone(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		name, usesPipeline := cli.CommandName(c), spec.Has(c, spec.UsesMutationPipeline)
		for _, args := range mutatingArgs[name] {
			t.Run(name, func(t *testing.T) { checkWriteProtection(mutationFixture(t, servers), name+" "+args, usesPipeline) })
		}
	})
}

func checkWriteProtection(o *operator, line string, undoable bool) {
	before := o.snapshot()
	o.expectExit(64, line+" --context protected", &dialog{answer: "n"})
	o.requireTree(before, "declining "+line)

	d := &dialog{answer: "y"}
	o.expectExit(0, line+" --context protected", d)
	after := o.snapshot()
	require.Equal(o.t, 1, d.questions, "number of confirmation prompts for %q", line)
	require.NotEmpty(o.t, before.differences(after), "znodes changed by %q", line)

	switch {
	case !undoable:
		o.expectExit(65, "undo", &dialog{})
		o.requireTree(after, "the rejected undo of "+line)
		return
	case line == "undo ":
		o.mustRun("undo 2")
	default:
		o.mustRun("undo --dry-run --read-only")
		o.requireTree(after, "the dry run")
		o.mustRun("undo --yes")
	}
	o.requireTree(before, "the undo of "+line)
}

// Rejected commands change nothing, so they can share one fixture, which keeps this test in the fast tier.
func TestSafeguardsRejectUnattendedWrites(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	before := o.snapshot()
	for name, all := range mutatingArgs {
		for _, args := range all {
			for _, flags := range []string{"--read-only --yes", "--context read-only --yes", "--context protected"} {
				o.expectExit(77, name+" "+args+" "+flags, &dialog{})
			}
		}
	}
	o.requireTree(before, "the rejected commands")

	// The session is the second defence, in case a command omits its own check.
	a := cmdtest.NewApp(o.env(), &dialog{}, &dialog{})
	cfg, err := a.InContext("read-only").Sessions.DialConfig(t.Context(), 0)
	require.NoError(t, err)
	assert.True(t, cfg.ReadOnly, "ReadOnly in the session settings of a read-only context")
}

// This test searches the source of the znode commands for calls that write to ZooKeeper. Each call must go through a
// mutation.Gate or belong to a command that declares spec.AccessWrite. Both enforce read-only mode.
func TestZnodeCommandsDoNotBypassReadOnlyCheck(t *testing.T) {
	t.Parallel()

	writes := strings.Fields("Create Set Update Delete DeleteUnchanged Remove Multi Commit SetACL SetQuota RemoveQuota " +
		"Apply Import Change AtOnce DeleteSource Undo")
	const cmdDir = "../../"
	files, _ := filepath.Glob(cmdDir + "znode/*.go")
	more, _ := filepath.Glob(cmdDir + "browse/*.go")

	isChecked := make(map[string]bool) // source files that may write directly, because App.Begin enforces write protection for them
	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		file := cmdDir + "znode/" + strings.ReplaceAll(cli.CommandName(c), " ", "_") + ".go"
		isChecked[file] = spec.Of(c).Access == spec.AccessWrite && !spec.Has(c, spec.UsesMutationPipeline)
	})

	calls := 0
	for _, name := range append(files, more...) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}

		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		require.NoError(t, err)
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok || len(call.Args) < 2 { // write methods take a context and at least one more argument
				continue
			}
			method, ok := call.Fun.(*ast.SelectorExpr)
			if !ok || !slices.Contains(writes, method.Sel.Name) || fmt.Sprint(method.X) == "g" {
				continue
			}

			calls++
			if !isChecked[name] {
				t.Errorf("%s calls %s: make the change through a mutation.Gate named g", name, method.Sel.Name)
			}
		}
	}

	assert.Positive(t, calls, "number of write calls found; the create command has at least one")
}

func TestUndoRestoresDataWrittenDuringConfirmationPrompt(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{"rm -r /app", "rm /app/a", "set /app/a mine", "txn ~/txn"} {
		o := mutationFixture(t, servers)
		var want snapshot
		o.expectExit(0, line+" --context protected", &dialog{answer: "y", onQuestion: func() {
			o.other.Set(t.Context(), "/one/app/a", []byte("theirs"), ops.Any)
			o.create("/one/app/late", "theirs")
			want = o.snapshot()
		}})

		o.mustRun("undo")
		o.requireTree(want, line)
	}
}

// Another client recreates a znode while zooctl asks whether to delete or overwrite it. The command must fail and leave
// the new znode unchanged.
func TestCommandsKeepZnodeThatWasRecreatedDuringConfirmationPrompt(t *testing.T) {
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, line := range []string{"find /app --name a --delete", "mv /app /new", "mv /app two:/new", "apply ~/b.yaml /app --prune", "cp /app/b /app/a --overwrite"} {
		o := mutationFixture(t, servers)
		o.expectExit(65, line+" --context protected", &dialog{answer: "y", onQuestion: func() {
			o.other.Delete(t.Context(), "/one/app/a", ops.Any)
			o.create("/one/app/a", "theirs")
		}})
		assert.Equal(t, "theirs", o.snapshot()["/one/app/a"].data, "value of the recreated znode after %q", line)
	}
}

func TestCommandWarnsIfConcurrentWritesMakeUndoImpossible(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, line := range []string{"rm -r /app", "txn ~/txn"} {
		o := mutationFixture(t, servers)
		d := &dialog{onOutput: func(string) { o.other.Set(t.Context(), "/one/app/a", nil, ops.Any) }}
		o.expectExit(0, line+" --trace", d)
		assert.Contains(t, d.output.String(), "this cannot be undone", "output of %q", line)
		o.expectExit(65, "undo", &dialog{})
	}
}

func TestUndoRefusesToRestoreEphemeralZnode(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	o.other.Create(t.Context(), "/one/member", nil, ops.CreateOptions{Ephemeral: true})
	o.mustRun("rm -r /member")
	o.expectExit(65, "undo", &dialog{})
}

// If the connection is configured to require confirmation, "zooctl apply --watch" must ask even if the znodes are up to
// date, because it may change them later.
func TestApplyCommandWithWatchFlagAsksForConfirmationAtStartup(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	o.expectExit(64, "apply ~/b.yaml --watch --context protected", &dialog{answer: "n"})
}

func TestApplyCommandReportsNumberOfZnodesActuallyDeleted(t *testing.T) {
	t.Parallel()
	o := mutationFixture(t, clustertest.Start(t, 1))
	d := &dialog{answer: "y", onQuestion: func() { o.create("/one/app/b/c/late", "theirs") }}
	o.expectExit(65, "apply ~/b.yaml /app --prune", d)
	assert.Contains(t, d.output.String(), "deleted 1\n", "summary printed by apply")
}
