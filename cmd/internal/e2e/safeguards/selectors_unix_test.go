//go:build linux || darwin

package safeguards_test

import (
	"maps"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// selectorCase is a test case for a flag or argument that selects znodes or ACL entries, such as --ignore. The hits
// field lists values that match something, and the misses field lists values that match nothing. Each value in turn
// replaces the % in the args field.
type selectorCase struct{ args, hits, misses string }

// selectorCases holds the test cases for flags and arguments that select znodes or ACL entries. The key is "COMMAND
// --FLAG" for a flag, and "COMMAND" for a positional argument.
var selectorCases = map[string][]selectorCase{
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

// exemptSelectors lists the flags that need not warn if their pattern matches nothing, each with the reason.
var exemptSelectors = map[string]string{
	"find --name":         "an empty search result shows that nothing matched",
	"find --iname":        "same as --name",
	"find --path":         "same as --name",
	"proxy --fault":       "the proxy itself reports rules that never fired",
	"doctor --explain":    "an unknown rule is rejected",
	"cluster run --sweep": "a rule that matches no request is an error: see cluster_sweep.txtar",
}

var selectorWords = regexp.MustCompile(`PATTERN|SCHEME:ID|RULE|leave out|ignore differences`)

func selectorFixture(t *testing.T, servers string) *operator {
	t.Helper()
	o := newOperator(t, servers)
	o.writeFile("password", "secret")

	o.create("/one/app/config", `{"n":1}`)
	o.create("/one/app/locks/a", "")
	o.mustRun("acl add /app/config digest:bob:@~/password:r")
	o.mustRun("export /app ~/app.yaml")
	o.mustRun("import ~/app.yaml /stage")
	o.create("/one/stage/extra", "")
	return o
}

// selectorsOf returns the keys of the arguments and flags of c that select znodes or ACL entries.
func selectorsOf(c *cobra.Command) (keys []string) {
	name := cli.CommandName(c)
	if selectorWords.MatchString(c.Use) && !strings.Contains(c.Use, "--") {
		keys = append(keys, name)
	}

	c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) {
		if selectorWords.MatchString(f.Usage) {
			keys = append(keys, name+" --"+f.Name)
		}
	})
	return keys
}

func TestEveryCommandIsListedInSelectorCases(t *testing.T) {
	t.Parallel()
	const file = "cmd/internal/e2e/safeguards/selectors_unix_test.go"
	unusedCases, unusedExemptions := maps.Clone(selectorCases), maps.Clone(exemptSelectors)

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		for _, key := range selectorsOf(c) {
			switch {
			case selectorCases[key] != nil:
				delete(unusedCases, key)
			case exemptSelectors[key] != "":
				delete(unusedExemptions, key)
			default:
				t.Errorf("%s takes a selector: add it to selectorCases in %s", key, file)
			}
		}
	})

	assert.Empty(t, unusedCases, "unused entries of selectorCases in %s", file)
	assert.Empty(t, unusedExemptions, "unused entries of exemptSelectors in %s", file)
}

func TestCommandsWarnIfZnodeOrACLPatternMatchesNothing(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	noMatchWarning := regexp.MustCompile(`(?m)^zooctl: .*(matches no|cannot match anything|s nothing for|no entry of).*$`)

	for key, cases := range selectorCases {
		name, _, _ := strings.Cut(key, " --")
		o := selectorFixture(t, servers)
		for _, tc := range cases {
			try := func(value string) (line, warning string) {
				line, d := name+" "+strings.Replace(tc.args, "%", value, 1), &dialog{}
				assert.LessOrEqual(t, o.run(line, d), 1, "exit code of %q:\n%s", line, &d.output)
				return line, noMatchWarning.FindString(d.output.String())
			}

			for value := range strings.FieldsSeq(tc.hits) {
				line, warning := try(value)
				assert.Empty(t, warning, "warning printed by %q", line)
			}
			for value := range strings.FieldsSeq(tc.misses) {
				line, warning := try(value)
				assert.Contains(t, warning, value, "warning printed by %q", line)
			}
		}
	}
}

func TestIgnorePatternCanNameEitherSourceOrDestinationPath(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	o := selectorFixture(t, clustertest.Start(t, 1))
	o.mustRun("rm /stage/extra")
	o.mustRun("mv /stage/locks/a /stage/locks/b")
	before := o.snapshot()

	for _, spelling := range []string{"/app/locks", "/stage/locks", "/*/locks/", "/**/app/locks/*"} {
		for _, line := range []string{
			"diff @~/app.yaml /stage", "plan ~/app.yaml /stage --prune", "apply ~/app.yaml /stage --prune", "apply :/app /stage --prune",
			"cp /app /stage --overwrite", "cp @~/app.yaml /stage --overwrite",
		} {
			o.mustRun(line + " --ignore " + spelling)
			o.requireTree(before, line+" --ignore "+spelling)
		}
	}

	o.mustRun("cp /app /tmp/app --ignore /**/tmp")
	o.mustRun("diff /app /tmp/app")
}

// When the destination is /stage, "--ignore /extra" does not match /stage/extra. "apply --prune" must fail instead of
// deleting the znode that the user meant to keep.
func TestPruneRejectsIgnorePatternThatLacksDestinationPrefix(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	o := selectorFixture(t, clustertest.Start(t, 1))
	o.create("/one/stage/extra/lock", "")
	before := o.snapshot()

	for _, line := range []string{"apply --ignore /extra", "apply --ignore /ex*/", "apply --ignore /*/lock", "plan --ignore /extra", "apply --dry-run --ignore /extra"} {
		d := &dialog{}
		o.expectExit(64, line+" ~/app.yaml /stage --prune", d)
		o.requireTree(before, line)

		meant := regexp.MustCompile(`--ignore '?([^ ']+)'? keeps the znode`).FindStringSubmatch(d.output.String())
		require.NotNil(t, meant, "%q should suggest a corrected pattern:\n%s", line, &d.output)
		o.mustRun("apply ~/app.yaml /stage --prune --ignore " + meant[1])
		o.requireTree(before, "the hint of "+line)
	}

	o.mustRun("apply ~/app.yaml /stage --prune --ignore /other/extra") // a pattern for an unrelated tree is accepted
	o.expectExit(1, "exists /stage/extra", &dialog{})
}

// The test covers the --map-acl flag of the "import", "cp" and "apply" commands.
func TestWorldACLCanBeReplacedWhileCopyingZnodes(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	o := selectorFixture(t, clustertest.Start(t, 1))
	o.writeFile("ann", "ann:secret")
	defer o.mustRun("acl set -r / world:anyone --auth digest:@~/ann") // lets the next test on a shared ensemble delete these znodes
	o.mustRun("cp /app @~/dir/")

	for target, line := range map[string]string{
		"/a": "import ~/app.yaml", "/b": "import ~/dir", "/c": "cp /app", "/d": "apply ~/dir", "/stage": "apply ~/app.yaml",
	} {
		line += " " + target + " --map-acl world:anyone=auth:"
		o.mustRun(line + " --auth digest:@~/ann")
		o.expectExit(77, "set "+target+"/locks/a stranger", &dialog{})
		o.mustRun("set " + target + "/locks/a ann --auth digest:@~/ann")
	}

	// When "zooctl apply" reads from a local directory, it leaves the ACLs of existing znodes unchanged. The command
	// must warn about world-writable /app, but not about /d, whose ACL is already restricted.
	o.checkMentions("apply ~/dir /app --map-acl world:anyone=auth: --auth digest:@~/ann", "keeps its own", true)
	o.checkMentions("apply ~/dir /d --map-acl world:anyone=auth: --auth digest:@~/ann", "keeps its own", false)
}

// aclEntryCases maps each flag or command that accepts an ACL entry to sample arguments. The test replaces % with an
// ACL entry. An empty string marks a flag that writes no ACL. Commands that only read need no entry.
var aclEntryCases = map[string]string{
	"acl set":          "/new world:anyone:a %",
	"acl add":          "/new %",
	"create --acl":     "/new/config --acl %",
	" --default-acl":   "create /new/config --default-acl %",
	"import --map-acl": "~/app.yaml /new --overwrite --map-acl digest:bob=%",
	"cp --map-acl":     "/app /new --overwrite --map-acl digest:bob=%",
	"apply --map-acl":  "~/app.yaml /new --map-acl digest:bob=%",
	"find --acl":       "",
}

func TestEveryCommandIsListedInACLEntryCases(t *testing.T) {
	t.Parallel()
	const table = "aclEntryCases in cmd/internal/e2e/safeguards/selectors_unix_test.go"
	takesEntry := regexp.MustCompile(`ENTRY|OLD=NEW`)
	unused := maps.Clone(aclEntryCases)

	check := func(key, usage string) {
		if !takesEntry.MatchString(usage) {
			return
		}
		if _, listed := aclEntryCases[key]; !listed {
			t.Errorf("%s takes an ACL entry: add it to %s", key, table)
		}
		delete(unused, key)
	}

	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		if spec.Of(c).Access != spec.AccessRead {
			check(cli.CommandName(c), c.Use)
			c.LocalNonPersistentFlags().VisitAll(func(f *pflag.Flag) { check(cli.CommandName(c)+" --"+f.Name, f.Usage) })
		}
	})

	for key, args := range unused {
		assert.NotEmpty(t, args, "%s is an unused exception of %s", key, table)
	}
}

func TestACLEntriesRejectPlaintextPasswordInPlaceOfHash(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	for key, args := range aclEntryCases {
		if args == "" {
			continue
		}

		name, _, _ := strings.Cut(key, " --")
		o := selectorFixture(t, servers)
		o.mustRun("mkdir /new")
		before, line := o.snapshot(), name+" "+args

		for _, entry := range []string{"digest:ann:hunter2", "world:rwcda", "ip:localhost"} {
			d := &dialog{}
			status := o.run(strings.Replace(line, "%", entry, 1), d)
			assert.Contains(t, []int{64, 65}, status, "exit code of %q with %s:\n%s", line, entry, &d.output)
			assert.NotContains(t, d.output.String(), "hunter2", "output of %q with %s", line, entry)
			o.requireTree(before, line)
		}

		o.mustRun(strings.Replace(line, "%", "digest:ann:@~/password", 1))
		o.writeFile("ann", "ann:secret")
		d := &dialog{}
		o.expectExit(0, "find /new --acl digest:ann:@~/password:r --auth digest:@~/ann", d)
		assert.Regexp(t, "^/new", d.output.String(), "znodes whose ACL has the password's hash after %q", line)
	}
}
