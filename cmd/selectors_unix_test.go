//go:build linux || darwin

package cmd

import (
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// selectorUse is a line with a selector in place of %, and values for it.
type selectorUse struct{ args, hits, misses string }

// selectorUses has the selectors of each command by their flag, or by "" for arguments.
var selectorUses = map[string][]selectorUse{
	"diff --ignore": {
		{"/app /stage --ignore %", "/app/locks /stage/locks /**/locks .n", "/locks /app/lock /app/{a,b} .m"},
		{"@~/app.yaml /stage --ignore %", "/app/locks /stage/locks", "/locks /stage/lock"},
	},
	"plan --ignore": {
		{"~/app.yaml /stage --ignore %", "/app/locks /stage/locks /stage/extra /app/extra", "/locks /app/lock"},
		{":/app /stage --prune --ignore %", "/app/locks /stage/locks /app/extra", "/other /stage/lock"},
	},
	"apply --ignore": {{"~/app.yaml /stage --ignore %", "/app/locks /stage/extra", "/locks /app/lock"}},
	"cp --ignore": {
		{"/app /copy --overwrite --ignore %", "/app/locks /copy/locks", "/locks /app/lock"},
		{"@~/app.yaml @~/copy.yaml --overwrite --ignore %", "/app/locks", "/locks /app/lock"},
	},
	"export --ignore": {{"/app --ignore %", "/app/locks /**/a", "/locks /app/lock"}},
	"watch --ignore":  {{"-r /app --for 1ms --ignore %", "/app/later locks", "/locks"}},

	"import --map-acl": {{"~/app.yaml /new --dry-run --map-acl %=ip:127.0.0.1", "world:anyone digest:bob digest:bob:@~/password", "digest:bo ip:10.0.0.9"}},
	"cp --map-acl":     {{"/app /copy --overwrite --map-acl %=digest:ann:@~/password", "digest:bob", "digest:bobb"}},
	"plan --map-acl":   {{"~/app.yaml /stage --map-acl %=world:anyone", "digest:bob", "sasl:bob"}},
	"apply --map-acl":  {{"~/app.yaml /stage --map-acl %=world:anyone", "digest:bob", "sasl:bob"}},
	"acl why --as":     {{"/app/config --as %", "digest:bob digest:bob:@~/password", "digest:bobb"}},
	"acl rm":           {{"-r /app --dry-run %", "digest:bob digest:bob:@~/password", "digest:bo"}, {"-r /app %", "digest:bob", "digest:bob auth:"}},
}

// otherSelectors are not counted, for a reason.
var otherSelectors = map[string]string{
	"find --name":         "a condition of a search shows in its answer",
	"find --iname":        "the same",
	"find --path":         "the same",
	"proxy --fault":       "the proxy counts requests, and names a rule without one",
	"doctor --explain":    "an unknown rule is refused",
	"cluster run --sweep": "a rule that matches no request is an error: see cluster_sweep.txtar",
}

var selectorWords = regexp.MustCompile(`PATTERN|SCHEME:ID|RULE|leave out|ignore differences`)

func selectorFixture(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	o.file("password", "secret")
	o.create("/one/app/config", `{"n":1}`)
	o.create("/one/app/locks/a", "")
	o.must("acl add /app/config digest:bob:@~/password:r")
	o.must("export /app ~/app.yaml")
	o.must("import ~/app.yaml /stage")
	o.create("/one/stage/extra", "")
	return o
}

func TestEverySelectorIsNamedIfItMatchesNothing(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	named := regexp.MustCompile(`(?m)^zooctl: .*(matches no|cannot match anything|s nothing for|no entry of).*$`)
	each(Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		var keys []string
		if selectorWords.MatchString(c.Use) && !strings.Contains(c.Use, "--") {
			keys = append(keys, name)
		}
		c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
			if selectorWords.MatchString(f.Usage) {
				keys = append(keys, name+" --"+f.Name)
			}
		})
		for _, key := range keys {
			if selectorUses[key] == nil {
				if otherSelectors[key] == "" {
					t.Errorf("%s takes a selector: add it to selectorUses", key)
				}
				continue
			}
			o := selectorFixture(t, servers)
			for _, use := range selectorUses[key] {
				try := func(value string) (line, warning string) {
					line, d := name+" "+strings.Replace(use.args, "%", value, 1), &dialog{}
					if status := o.run(line, d); status > 1 {
						t.Errorf("%s: status %d\n%s", line, status, &d.output)
					}
					return line, named.FindString(d.output.String())
				}
				for value := range strings.FieldsSeq(use.hits) {
					if line, warning := try(value); warning != "" {
						t.Errorf("%s: %s", line, warning)
					}
				}
				for value := range strings.FieldsSeq(use.misses) {
					if line, warning := try(value); !strings.Contains(warning, value) {
						t.Errorf("%s does not name %s", line, value)
					}
				}
			}
		}
	})
}

func TestIgnoreNamesTheSameZnodesInEitherTree(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	o.must("rm /stage/extra")
	o.must("mv /stage/locks/a /stage/locks/b")
	before := o.contents()
	for _, spelling := range []string{"/app/locks", "/stage/locks", "/*/locks/", "/**/app/locks/*"} {
		for _, line := range []string{
			"diff @~/app.yaml /stage", "plan ~/app.yaml /stage --prune", "apply ~/app.yaml /stage --prune", "apply :/app /stage --prune",
			"cp /app /stage --overwrite", "cp @~/app.yaml /stage --overwrite",
		} {
			o.must(line + " --ignore " + spelling)
			o.holds(before, line+" --ignore "+spelling)
		}
	}
	o.must("cp /app /tmp/app --ignore /**/tmp")
	o.must("diff /app /tmp/app")
}

func TestPruneStopsAtWhatAPatternWasMeantToSpare(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	o.create("/one/stage/extra/lock", "")
	before := o.contents()
	for _, line := range []string{"apply --ignore /extra", "apply --ignore /ex*/", "apply --ignore /*/lock", "plan --ignore /extra", "apply --dry-run --ignore /extra"} {
		d := &dialog{}
		o.expect(64, line+" ~/app.yaml /stage --prune", d)
		o.holds(before, line)
		meant := regexp.MustCompile(`--ignore '?([^ ']+)'? keeps the znode`).FindStringSubmatch(d.output.String())
		if meant == nil {
			t.Fatalf("%s has no hint:\n%s", line, &d.output)
		}
		o.must("apply ~/app.yaml /stage --prune --ignore " + meant[1])
		o.holds(before, "the hint of "+line)
	}
	o.must("apply ~/app.yaml /stage --prune --ignore /other/extra") // a list for several trees
	o.expect(1, "exists /stage/extra", &dialog{})
}

func TestMapClosesOpenZnodesOfEverySource(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	o := selectorFixture(t, clustertest.Start(t, 1))
	o.file("ann", "ann:secret")
	defer o.must("acl set -r / world:anyone --auth digest:@~/ann") // tests share an Apache ensemble, and the next one deletes this tree
	o.must("cp /app @~/folder/")
	for target, line := range map[string]string{
		"/a": "import ~/app.yaml", "/b": "import ~/folder", "/c": "cp /app", "/d": "apply ~/folder", "/stage": "apply ~/app.yaml",
	} {
		line += " " + target + " --map-acl world:anyone=auth:"
		o.must(line + " --auth digest:@~/ann")
		o.expect(77, "set "+target+"/locks/a stranger", &dialog{})
		o.must("set " + target + "/locks/a ann --auth digest:@~/ann")
	}
	d := &dialog{}
	o.expect(0, "apply ~/folder /app --map-acl world:anyone=auth: --auth digest:@~/ann", d)
	if !strings.Contains(d.output.String(), "keeps its own") {
		t.Errorf("znodes stay open in silence:\n%s", &d.output)
	}
	d = &dialog{}
	o.expect(0, "apply ~/folder /d --map-acl world:anyone=auth: --auth digest:@~/ann", d)
	if strings.Contains(d.output.String(), "keeps its own") {
		t.Errorf("a warning of znodes that the first run has closed:\n%s", &d.output)
	}
}

// entryUses has a line for each place at which a user gives an ACL entry, in place of %.
var entryUses = map[string]string{
	"acl set":          "/new world:anyone:a %",
	"acl add":          "/new %",
	"create --acl":     "/new/config --acl %",
	" --default-acl":   "create /new/config --default-acl %",
	"import --map-acl": "~/app.yaml /new --overwrite --map-acl digest:bob=%",
	"cp --map-acl":     "/app /new --overwrite --map-acl digest:bob=%",
	"apply --map-acl":  "~/app.yaml /new --map-acl digest:bob=%",
	"plan --map-acl":   "", // it writes nothing
	"find --acl":       "",
}

func TestNoCommandStoresAPasswordAsAHash(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	takesEntry := regexp.MustCompile(`ENTRY|OLD=NEW`)
	each(Tree(), func(c *cobra.Command) {
		check := func(key, usage string) {
			if _, listed := entryUses[key]; takesEntry.MatchString(usage) && !listed {
				t.Errorf("%s takes an ACL entry: add it to entryUses", key)
			}
		}
		check(cli.CommandName(c), c.Use)
		c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) { check(cli.CommandName(c)+" --"+f.Name, f.Usage) })
	})
	for key, args := range entryUses {
		if args == "" {
			continue
		}
		name, _, _ := strings.Cut(key, " --")
		o := selectorFixture(t, servers)
		o.must("mkdir /new")
		before, line := o.contents(), name+" "+args
		for _, entry := range []string{"digest:ann:hunter2", "world:rwcda", "ip:localhost"} {
			d := &dialog{}
			if status := o.run(strings.Replace(line, "%", entry, 1), d); status < 64 || status > 65 || strings.Contains(d.output.String(), "hunter2") {
				t.Errorf("%s with %s: status %d\n%s", line, entry, status, &d.output)
			}
			o.holds(before, line)
		}
		o.must(strings.Replace(line, "%", "digest:ann:@~/password", 1))
		o.file("ann", "ann:secret")
		d := &dialog{}
		o.expect(0, "find /new --acl digest:ann:@~/password:r --auth digest:@~/ann", d)
		if !strings.HasPrefix(d.output.String(), "/new") {
			t.Errorf("%s has not stored the hash of the password:\n%s", line, &d.output)
		}
	}
}
