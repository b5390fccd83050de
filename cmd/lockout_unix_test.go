//go:build linux || darwin

package cmd

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// lockouts has for each gated command the arguments with which it takes the permission a on /app/x from bob. The
// others have none, since they change no ACL. The tree stays deletable, because tests share an Apache ensemble.
var lockouts = map[string][]string{
	"acl set": {"-r /app world:anyone:dr digest:bob:@~/wrong", "/app/x world:anyone:r ip:10.0.0.0/8"},
	"acl add": {"/app/x digest:bob:@~/right:r"},
	"acl rm":  {"/app/x digest:bob"},
	"import":  {"~/closed.yaml /app --overwrite", "~/app.yaml --overwrite --map-acl digest:bob=digest:bob:@~/wrong"},
	"apply":   {"~/closed.yaml /app"},
	"cp":      {"@~/closed.yaml /app --overwrite"},
	"undo":    {""},
	"mv":      nil, // it refuses a target that differs
	"rm":      nil, "find": nil, "set": nil, "update": nil, "edit": nil, "txn": nil,
}

const asBob = " --auth digest:@~/bob"

func lockoutFixture(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	for name, text := range map[string]string{"bob": "bob:secret", "ann": "ann:secret", "right": "secret", "wrong": "secrte"} {
		o.file(name, text)
	}
	o.file("closed.yaml", "format: zooctl-export/1\nroot: /app\n---\npath: /app\n---\npath: /app/x\nacl: ['world:anyone:r']\n---\nend: 2\n")
	o.must("mkdir /app")
	o.must("create /app/x --acl world:anyone:r --acl digest:ann:@~/right")
	o.must("acl set /app/x world:anyone:r digest:bob:@~/right --auth digest:@~/ann") // what undo takes back
	o.must("export /app ~/app.yaml" + asBob)
	return o
}

func TestEveryLockoutIsAnnounced(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	each(Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		if _, listed := lockouts[name]; spec.Has(c, spec.UsesMutationPipeline) && !listed {
			t.Errorf("%s passes the gate: add it to lockouts", name)
		}
		for _, args := range lockouts[name] {
			t.Run(name, func(t *testing.T) { announcesLockout(lockoutFixture(t, servers), name+" "+args+asBob) })
		}
	})
}

func announcesLockout(o *operator, line string) {
	before := o.contents()
	run := func(line string, d *dialog, questions int) {
		o.t.Helper()
		o.run(line, d)
		if d.questions != questions || !strings.Contains(d.output.String(), "loses the permission a on /app") {
			o.t.Errorf("%s has asked %d times, and said:\n%s", line, d.questions, &d.output)
		}
	}
	run(line+" --dry-run", &dialog{}, 0)
	if rest, isApply := strings.CutPrefix(line, "apply "); isApply {
		run("plan "+rest, &dialog{}, 0)
	}
	run(line, &dialog{answer: "n", atPrompt: true}, 1)
	o.holds(before, "the previews and the refusal of "+line)
	script := &dialog{answer: "n"}         // on a terminal
	if strings.HasPrefix(line, "apply ") { // it asks on every terminal
		script.answer = ""
	}
	run(line, script, 0)
	o.expect(77, "acl set /app/x world:anyone"+asBob, &dialog{})
}

func TestMistypedPasswordForANewZnodeIsAnnounced(t *testing.T) {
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
		o.must("mkdir /open")
		o.must("export /open ~/open.yaml")
		for entry, warns := range map[string]bool{"digest:bob:@~/wrong": true, "digest:bob:@~/right": false, "digest:ann:@~/wrong": false} {
			line, d := strings.Replace(line, "%", entry, 1)+asBob, &dialog{}
			if status := o.run(line, d); status > 1 || strings.Contains(d.output.String(), "another password for bob") != warns {
				t.Errorf("%s: status %d\n%s", line, status, &d.output)
			}
			o.must("rm -f /new")
		}
	}
}

func TestACLThatKeepsTheSessionInIsSetInSilence(t *testing.T) {
	t.Parallel()
	o := lockoutFixture(t, clustertest.Start(t, 1))
	for _, entries := range []string{"digest:bob:@~/right:ra", "auth::ra", "world:anyone:ra", "ip:127.0.0.1:ra", "ip:127.0.0.0/8"} {
		d := &dialog{answer: "n", atPrompt: true}
		if o.expect(0, "acl set /app/x "+entries+asBob, d); d.output.Len() > 0 {
			t.Errorf("%s: %s", entries, &d.output)
		}
	}
}

func TestEntryAuthWithoutAnIdentityIsExplained(t *testing.T) {
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	before := o.contents()
	for _, line := range []string{
		"acl set /app auth::cdrwa", "create /new --acl auth::cdrwa", "import ~/app.yaml /new/deep --map-acl world:anyone=auth:",
		"apply ~/app.yaml --map-acl world:anyone=auth:",
	} {
		d := &dialog{}
		if o.expect(65, line, d); !strings.Contains(d.output.String(), "--auth") {
			t.Errorf("%s: %s", line, &d.output)
		}
		o.holds(before, line)
	}
}
