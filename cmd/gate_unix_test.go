//go:build linux || darwin

package cmd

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

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// changingLines has arguments with which each command changes the tree of gateFixture.
var changingLines = map[string][]string{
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

func gateFixture(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	o.create("/one/app/a", `{"n":1}`)
	o.create("/one/app/b/c", "text")
	o.create("/two/far", "away")
	o.file("txn", "rm /app/b/c\nset /app/a 1\nset /app/a 2\ncreate -s /app/s- x\n")
	o.must("export /app/b ~/b.yaml")
	o.must("acl add /app/a ip:10.0.0.2:r") // an earlier command, which undo must not reach
	return o
}

// TestEveryChangePassesTheGate walks the tree of commands. App.Begin guards each one that writes, unless it is
// declared as gated: then it has to show here that it is.
func TestEveryChangePassesTheGate(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	each(Tree(), func(c *cobra.Command) {
		name, gated := cli.CommandName(c), spec.Has(c, spec.UsesMutationPipeline)
		byHand := c.GroupID == cli.GroupZnode && spec.Of(c).Access >= spec.AccessMayWrite
		if (gated || byHand) && changingLines[name] == nil {
			t.Errorf("%s changes znodes: add it to changingLines", name)
		}
		for _, args := range changingLines[name] {
			t.Run(name, func(t *testing.T) { passesTheGate(gateFixture(t, servers), name+" "+args, gated) })
		}
	})
}

func passesTheGate(o *operator, line string, saved bool) {
	before := o.contents()
	o.expect(77, line+" --read-only --yes", &dialog{})
	o.expect(77, line+" --context read-only --yes", &dialog{})
	o.expect(77, line+" --context protected", &dialog{})
	o.expect(64, line+" --context protected", &dialog{answer: "n"})
	o.holds(before, "the refusals of "+line)

	d := &dialog{answer: "y"}
	o.expect(0, line+" --context protected", d)
	after := o.contents()
	if d.questions != 1 || maps.Equal(before, after) {
		o.t.Fatalf("%s has asked %d times and changed %v", line, d.questions, before.differences(after))
	}
	switch {
	case !saved:
		o.expect(65, "undo", &dialog{})
		o.holds(after, "the refused undo of "+line)
		return
	case line == "undo ":
		o.must("undo 2")
	default:
		o.must("undo --dry-run --read-only")
		o.holds(after, "the dry run")
		o.must("undo --yes")
	}
	o.holds(before, "the undo of "+line)
}

// TestCommandsDoNotWriteByThemselves finds a command that writes without declaring it.
func TestCommandsDoNotWriteByThemselves(t *testing.T) {
	t.Parallel()
	writes := strings.Fields("Create Set SetUnchanged Update Delete DeleteUnchanged Remove Multi Commit SetACL SetQuota RemoveQuota " +
		"Apply Import Change AtOnce DeleteSource Undo UndoWith")
	files, _ := filepath.Glob("znode/*.go")
	more, _ := filepath.Glob("browse/*.go")
	guarded := make(map[string]bool) // by App.Begin
	each(Tree(), func(c *cobra.Command) {
		file := "znode/" + strings.ReplaceAll(cli.CommandName(c), " ", "_") + ".go"
		guarded[file] = spec.Of(c).Access == spec.AccessWrite && !spec.Has(c, spec.UsesMutationPipeline)
	})
	calls := 0
	for _, name := range append(files, more...) {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		for node := range ast.Preorder(file) {
			call, ok := node.(*ast.CallExpr)
			if !ok || len(call.Args) < 2 { // a write takes a context and more
				continue
			}
			method, ok := call.Fun.(*ast.SelectorExpr)
			if !ok || !slices.Contains(writes, method.Sel.Name) || fmt.Sprint(method.X) == "g" {
				continue
			}
			calls++
			if !guarded[name] {
				t.Errorf("%s calls %s: make the change through a mutation.Gate named g", name, method.Sel.Name)
			}
		}
	}
	if calls == 0 {
		t.Error("not even the write of 'create' was found")
	}
}

func TestUndoRestoresWhatWasWrittenDuringTheQuestion(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, line := range []string{"rm -r /app", "rm /app/a", "set /app/a mine", "txn ~/txn"} {
		o := gateFixture(t, servers)
		var want contents
		o.expect(0, line+" --context protected", &dialog{answer: "y", onQuestion: func() {
			o.other.Set(t.Context(), "/one/app/a", []byte("theirs"), ops.Any)
			o.create("/one/app/late", "theirs")
			want = o.contents()
		}})
		o.must("undo")
		o.holds(want, line)
	}
}

func TestZnodeRecreatedDuringTheQuestionStays(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, line := range []string{"find /app --name a --delete", "mv /app /new", "mv /app two:/new", "apply ~/b.yaml /app --prune", "cp /app/b /app/a --overwrite"} {
		o := gateFixture(t, servers)
		o.expect(65, line+" --context protected", &dialog{answer: "y", onQuestion: func() {
			o.other.Delete(t.Context(), "/one/app/a", ops.Any)
			o.create("/one/app/a", "theirs")
		}})
		if got := o.contents()["/one/app/a"].data; got != "theirs" {
			t.Errorf("%s has left %q", line, got)
		}
	}
}

func TestBusyZnodeIsChangedWithAMark(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	for _, line := range []string{"rm -r /app", "txn ~/txn"} {
		o := gateFixture(t, servers)
		d := &dialog{onOutput: func(string) { o.other.Set(t.Context(), "/one/app/a", nil, ops.Any) }}
		o.expect(0, line+" --trace", d)
		if !strings.Contains(d.output.String(), "this cannot be undone") {
			t.Errorf("%s has not warned", line)
		}
		o.expect(65, "undo", &dialog{})
	}
}

func TestUndoStopsAtADeletedEphemeralZnode(t *testing.T) {
	t.Parallel()
	o := gateFixture(t, clustertest.Start(t, 1))
	o.other.Create(t.Context(), "/one/member", nil, ops.CreateOptions{Ephemeral: true})
	o.must("rm -r /member")
	o.expect(65, "undo", &dialog{})
}

func TestApplyWatchAsksWithNothingToChangeYet(t *testing.T) {
	t.Parallel()
	o := gateFixture(t, clustertest.Start(t, 1))
	o.expect(64, "apply ~/b.yaml --watch --context protected", &dialog{answer: "n"})
}

func TestApplyCountsOnlyWhatItHasDeleted(t *testing.T) {
	t.Parallel()
	o := gateFixture(t, clustertest.Start(t, 1))
	d := &dialog{answer: "y", onQuestion: func() { o.create("/one/app/b/c/late", "theirs") }}
	o.expect(65, "apply ~/b.yaml /app --prune", d)
	if !strings.Contains(d.output.String(), "deleted 1\n") {
		t.Error(d.output.String())
	}
}
