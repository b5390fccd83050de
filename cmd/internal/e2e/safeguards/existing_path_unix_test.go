//go:build linux || darwin

package safeguards_test

import (
	"maps"
	"os"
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
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// existingPathCase describes how to run a command on the existing znode /p/r.
type existingPathCase struct {
	setup, args string // setup is the command line that creates /p/r
	status      int    // the expected exit code if the parent's ACL forbids creating children
	replaces    bool   // whether the command's purpose is to overwrite the znode's value
	skip        string // if set, the reason why the command is not tested
}

const createEmpty = "mkdir -p /p/r"

// existingPathCases has a test case for each zooctl command that can create a znode at or below its path argument. The
// keys are command names. A command that needs only the path has a default case: see existingPathCaseOf.
var existingPathCases = map[string]existingPathCase{
	"mkdir":     {setup: createEmpty, args: "-p /p/r"},
	"create":    {setup: createEmpty, args: "-p /p/r", status: 77},
	"set":       {setup: createEmpty, args: "--create /p/r v", replaces: true},
	"touch":     {setup: createEmpty, args: "/p/r"},
	"import":    {setup: createEmpty, args: "~/conf /p/r"},
	"apply":     {setup: createEmpty, args: "~/conf /p/r"},
	"cp":        {setup: createEmpty, args: "@~/conf /p/r"},
	"quota set": {setup: createEmpty, args: "/p/r --znodes 9"},

	"barrier clear":  {setup: createEmpty, args: "/p/r"},
	"barrier enter":  {setup: "barrier enter /p/r -n 1", args: "/p/r -n 1"},
	"barrier run":    {setup: createEmpty, args: "/p/r -n 1 -- true"},
	"latch create":   {setup: "latch create /p/r 1", args: "/p/r 1", status: 77},
	"latch hit":      {setup: "latch create /p/r 1", args: "/p/r"},
	"counter add":    {setup: "counter set /p/r 1", args: "/p/r"},
	"counter cas":    {setup: "counter set /p/r 1", args: "/p/r 1 2"},
	"counter set":    {setup: createEmpty, args: "/p/r 1"},
	"lock run":       {setup: createEmpty, args: "/p/r -- true"},
	"elect run":      {setup: createEmpty, args: "/p/r -- true"},
	"group join":     {setup: createEmpty, args: "/p/r me -- true"},
	"semaphore run":  {setup: createEmpty, args: "/p/r --permits 1 -- true"},
	"semaphore take": {setup: createEmpty, args: "/p/r --permits 1 --id me"},
	"queue push":     {setup: createEmpty, args: "/p/r v"},
	"queue pop":      {setup: "queue push /p/r v", args: "/p/r"},
	"queue clear":    {setup: "queue push /p/r v", args: "/p/r --yes"},
	"queue work":     {setup: "queue push /p/r v", args: "/p/r --until-empty -- true"},
	"pool submit":    {setup: createEmpty, args: "/p/r task"},
	"pool wait":      {setup: "pool init /p/r", args: "/p/r"},
	"pool worker":    {setup: createEmpty, args: "/p/r --until-empty -- true"},

	"lock hold":  {skip: "it acquires the lock in the same way as lock run"},
	"pool shard": {skip: "it never exits by itself"},
	"bench":      {skip: "it writes only below a znode that it creates"},
	"update":     {skip: "it creates nothing"},
}

// createsAtPath reports whether c can create a znode at or below its first argument.
func createsAtPath(c *cobra.Command) bool {
	declared := spec.Of(c)
	return declared.Access == spec.AccessWrite && declared.KindAt(0) == spec.Znode && !spec.Has(c, spec.CreatesNothing)
}

// existingPathCaseOf returns the entry of c in existingPathCases, or else a case derived from its declaration.
func existingPathCaseOf(c *cobra.Command) (tc existingPathCase, ok bool) {
	if tc, listed := existingPathCases[cli.CommandName(c)]; listed {
		return tc, true
	}

	least, _ := spec.Of(c).ArgRange()
	needsOnlyPath := least <= 1 && !spec.Has(c, spec.Program) && !spec.HasWaitFlag(c)
	return existingPathCase{setup: createEmpty, args: "/p/r"}, createsAtPath(c) && needsOnlyPath
}

func TestEveryCommandIsListedInExistingPathCases(t *testing.T) {
	t.Parallel()
	const table = "existingPathCases in cmd/internal/e2e/safeguards/existing_path_unix_test.go"
	unused := maps.Clone(existingPathCases)

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		tc, ok := existingPathCaseOf(c)
		if createsAtPath(c) && !ok {
			t.Errorf("%s writes at a path: add it to %s", name, table)
		}
		if createsAtPath(c) || tc.skip == "" {
			delete(unused, name)
		}
	})

	assert.Empty(t, unused, "unused entries of %s", table)
}

// forEachExistingPathCase calls the try function for each command with a case, in a subtest with its own chroot.
func forEachExistingPathCase(t *testing.T, try func(o *operator, line string, tc existingPathCase)) {
	servers := clustertest.Start(t, 1)
	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		tc, ok := existingPathCaseOf(c)
		if !ok || tc.skip != "" {
			return
		}

		name := cli.CommandName(c)
		t.Run(name, func(t *testing.T) {
			o := newOperator(t, servers)
			require.NoError(t, os.Mkdir(o.home+"/conf", 0o700))
			o.writeFile("conf/workers", "5")
			defer o.run("quota rm /p/r", &dialog{}) // a quota would outlive the test, because it is stored outside the chroot

			try(o, name+" "+tc.args, tc)
			if t.Failed() {
				t.Log("if the command needs other arguments or setup, edit existingPathCases in cmd/internal/e2e/safeguards/existing_path_unix_test.go")
			}
		})
	})
}

// runAny runs a zooctl command line and returns the exit code. A command that starts child processes, such as "lock
// run", gets its own process. Other commands run inside the test process.
func (o *operator) runAny(line string, d *dialog) int {
	if strings.Contains(line, " -- ") || strings.HasPrefix(line, "barrier enter") {
		return o.runProcess(line, d)
	}
	return o.run(line, d)
}

func TestCommandsNeedNoCreatePermissionForExistingPath(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	forEachExistingPathCase(t, func(o *operator, line string, tc existingPathCase) {
		d := &dialog{}
		require.Zero(o.t, o.runAny(tc.setup, d), "exit code of %q:\n%s", tc.setup, &d.output)
		o.mustRun("acl set /p world:anyone:da")
		defer o.mustRun("acl set /p world:anyone") // lets the next test on a shared ensemble delete these znodes
		assert.Equal(o.t, tc.status, o.runAny(line, d), "exit code of %q without create permission on the parent:\n%s", line, &d.output)
	})
}

// When a command runs on an existing znode, it must either keep the znode's value or let "zooctl undo" restore that
// value. The test skips commands whose purpose is to replace the value.
func TestCommandsKeepExistingZnodeDataOrLetUndoRestoreIt(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	const value = "02:00-04:00"
	forEachExistingPathCase(t, func(o *operator, line string, tc existingPathCase) {
		if tc.replaces {
			return
		}

		o.create("/one/p/r", value)
		current := func() string {
			data, _, err := o.other.Get(o.t.Context(), "/one/p/r")
			if err != nil {
				return err.Error()
			}
			return string(data)
		}

		d := &dialog{}
		if o.runAny(line, d); current() != value {
			o.run("undo", d)
		}
		assert.Equal(o.t, value, current(), "value after %q and undo:\n%s", line, &d.output)
	})
}

// A barrier uses a child znode named "ready". In this test, the user already has a znode with that name.
func TestUndoRestoresUserZnodeDeletedByBarrierCommand(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	o.create("/one/kept/zooctl_keep__2147483647", "")

	for _, path := range []string{"/job", "/kept"} {
		o.create("/one"+path+"/ready", "since Monday")
		d := &dialog{}
		require.Zero(t, o.runAny("barrier run "+path+" -n 1 -- true", d), "exit code of barrier run %s:\n%s", path, &d.output)

		o.mustRun("undo")
		data, _, err := o.other.Get(t.Context(), "/one"+path+"/ready")
		require.NoError(t, err)
		assert.Equal(t, "since Monday", string(data), "value of %s/ready after undo", path)
	}
}

func TestCreateWithParentsIsAllOrNothing(t *testing.T) {
	t.Parallel()
	o := newOperator(t, clustertest.Start(t, 1))
	before := o.snapshot()

	for _, line := range []string{
		"create -p --acl world:anyone:r /a/b/c v", "create -p -s --acl world:anyone:r /a/b-", "create -p --default-acl world:anyone:r /a/b",
		"mkdir -p --default-acl world:anyone:r /a/b", "set --create --default-acl world:anyone:r /a/b v", "touch --default-acl world:anyone:r /a/b",
	} {
		o.expectExit(77, line, &dialog{})
		o.requireTree(before, line)
	}

	o.mustRun("create -p -c --acl world:anyone:cdr /a/b/c v")
	for _, path := range []string{"/one/a", "/one/a/b", "/one/a/b/c"} {
		acl, _, err := o.other.ACL(t.Context(), path)
		require.NoError(t, err)
		assert.Equal(t, []wire.ACL{{Scheme: "world", ID: "anyone", Perms: wire.PermCreate | wire.PermDelete | wire.PermRead}}, acl, "ACL of %s", path)
	}

	_, err := o.other.Create(t.Context(), "/one/a/b/c", nil, ops.CreateOptions{Parents: true, ACL: wire.WorldACL()})
	assert.ErrorIs(t, err, ops.ErrNodeExists, "creating the znode again")
}
