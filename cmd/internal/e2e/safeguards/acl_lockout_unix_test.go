//go:build linux || darwin

package safeguards_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// lockouts maps each command that modifies znodes to arguments that make user bob lose his admin permission on /app/x.
// The value is nil if the command cannot change an ACL. The znodes must remain deletable, so that the test can clean up
// a shared ensemble.
var lockouts = map[string][]string{
	"acl set": {"-r /app world:anyone:dr digest:ann:@~/right", "/app/x world:anyone:r ip:10.0.0.0/8"},
	"acl add": {"/app/x digest:bob:@~/right:r"},
	"acl rm":  {"/app/x digest:bob"},
	"import":  {"~/closed.yaml /app --overwrite", "~/app.yaml --overwrite --map-acl digest:bob=digest:ann:@~/right"},
	"apply":   {"~/closed.yaml /app"},
	"cp":      {"@~/closed.yaml /app --overwrite"},
	"undo":    {""},
	"mv":      nil, // mv cannot change an ACL, because it never overwrites a znode that differs from the source
	"rm":      nil, "find": nil, "set": nil, "update": nil, "edit": nil, "txn": nil,
}

const asBob = " --auth digest:@~/bob"

func lockoutFixture(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	for name, text := range map[string]string{"bob": "bob:secret", "ann": "ann:secret", "right": "secret", "wrong": "secrte"} {
		o.writeFile(name, text)
	}
	o.writeFile("closed.yaml", "format: zooctl-export/1\nroot: /app\n---\npath: /app\n---\npath: /app/x\nacl: ['world:anyone:r']\n---\nend: 2\n")

	o.mustRun("mkdir /app")
	o.mustRun("create /app/x --acl world:anyone:r --acl digest:ann:@~/right")
	o.mustRun("acl set /app/x world:anyone:r digest:bob:@~/right --auth digest:@~/ann") // undoing this command removes the user bob from the ACL
	o.mustRun("export /app ~/app.yaml" + asBob)
	return o
}

func TestEveryCommandIsListedInLockouts(t *testing.T) {
	t.Parallel()
	const table = "lockouts in cmd/internal/e2e/safeguards/acl_lockout_unix_test.go"
	unused := maps.Clone(lockouts)

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		if !spec.Has(c, spec.UsesMutationPipeline) {
			return
		}

		name := cli.CommandName(c)
		if _, listed := lockouts[name]; !listed {
			t.Errorf("%s uses the mutation pipeline: add it to %s", name, table)
		}
		delete(unused, name)
	})

	assert.Empty(t, unused, "unused entries of %s", table)
}

func TestCommandsWarnBeforeRemovingOwnAdminPermission(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for name, all := range lockouts {
		for _, args := range all {
			t.Run(name, func(t *testing.T) { checkLockoutWarning(lockoutFixture(t, servers), name+" "+args+asBob) })
		}
	}
}

func checkLockoutWarning(o *operator, line string) {
	before := o.snapshot()
	run := func(line string, d *dialog, questions int) {
		o.t.Helper()
		o.run(line, d)
		assert.Equal(o.t, questions, d.questions, "number of confirmation prompts for %q", line)
		assert.Contains(o.t, d.output.String(), "loses the permission a on /app", "output of %q", line)
	}

	run(line+" --dry-run", &dialog{}, 0)
	if rest, isApply := strings.CutPrefix(line, "apply "); isApply {
		run("plan "+rest, &dialog{}, 0)
	}

	run(line, &dialog{answer: "n", atPrompt: true}, 1)
	o.requireTree(before, "the dry runs and the declined run of "+line)

	script := &dialog{answer: "n"}         // simulates a script that runs on a terminal
	if strings.HasPrefix(line, "apply ") { // apply always prompts if it has a terminal
		script.answer = ""
	}
	run(line, script, 0)
	o.expectExit(77, "acl set /app/x world:anyone"+asBob, &dialog{})
}

func TestMistypedPasswordInNewACLIsRejected(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for _, line := range []string{
		"create /new --acl %",
		"create /new --default-acl %",
		"cp /open /new --map-acl world:anyone=%",
		"cp /open /new --ignore acl --default-acl %",
		"import ~/open.yaml /new --map-acl world:anyone=%",
		"apply ~/open.yaml /new --map-acl world:anyone=%",
		"plan ~/open.yaml /new --map-acl world:anyone=%",
	} {
		o := lockoutFixture(t, servers)
		o.mustRun("mkdir /open")
		o.mustRun("export /open ~/open.yaml")

		for entry, rejected := range map[string]bool{"digest:bob:@~/wrong": true, "digest:bob:@~/right": false, "digest:ann:@~/wrong": false} {
			line, d := strings.Replace(line, "%", entry, 1)+asBob, &dialog{}
			status := o.run(line, d)
			assert.Equal(t, rejected, status == 77, "whether %q exits with 77; the code is %d:\n%s", line, status, &d.output)
			assert.Equal(t, rejected, strings.Contains(d.output.String(), "another password for bob"), "whether %q names the password:\n%s", line, &d.output)
			if !rejected {
				assert.LessOrEqual(t, status, 1, "exit code of %q:\n%s", line, &d.output)
			}
			o.mustRun("rm -f /new")
		}
	}
}

func TestSettingACLDoesNotWarnIfUserKeepsAdminPermission(t *testing.T) {
	t.Parallel()
	o := lockoutFixture(t, clustertest.Start(t, 1))
	for _, entries := range []string{"digest:bob:@~/right:ra", "auth::ra", "world:anyone:ra", "ip:127.0.0.1:ra", "ip:127.0.0.0/8"} {
		d := &dialog{answer: "n", atPrompt: true}
		o.expectExit(0, "acl set /app/x "+entries+asBob, d)
		assert.Empty(t, d.output.String(), "output of acl set with %s", entries)
	}
}

func TestSettingAuthACLWithoutCredentialsFailsAndSuggestsAuthFlag(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	before := o.snapshot()
	for _, line := range []string{
		"acl set /app auth::cdrwa", "create /new --acl auth::cdrwa", "import ~/app.yaml /new/deep --map-acl world:anyone=auth:",
		"apply ~/app.yaml --map-acl world:anyone=auth:",
	} {
		assert.Contains(t, o.outputOf(65, line), "--auth", "output of %q", line)
		o.requireTree(before, line)
	}
}
