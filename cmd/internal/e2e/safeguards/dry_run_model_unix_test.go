//go:build linux || darwin

package safeguards_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// dryRunCase is a zooctl command line to run with and without --dry-run. In the command line, P and Q are replaced with
// the paths of existing znodes, and N with a random path. Commands write their local files to ~/files.
type dryRunCase struct {
	text   string
	setup  string // command lines to run first, separated by ";"
	action string // the kind of change, such as "delete", if the dry run's output does not state it
	within string // if set, only changes to the children of this znode are compared
}

var dryRunCases = []dryRunCase{
	{text: "rm P Q", action: "delete"},
	{text: "rm -r P Q/*", action: "delete"},
	{text: "find / --name a* --delete", action: "delete"},
	{text: "acl add -r P ip:10.0.0.1:r", action: "change"},
	{text: "acl set -r P world:anyone", action: "change", setup: "acl add P ip:10.0.0.2:r"},
	{text: "acl rm -r / ip:10.0.0.1", action: "change", setup: "acl add P ip:10.0.0.1:r"},
	{text: "import ~/tree.json N --overwrite", setup: "export Q ~/tree.json"},
	{text: "import ~/tree.json N --keep-existing", setup: "export Q ~/tree.json"},
	{text: "apply ~/tree.json N --prune", setup: "export Q ~/tree.json"},
	{text: "cp P N"},
	{text: "cp P N --overwrite"},
	{text: "cp / @~/files/copy/ --overwrite"},
	{text: "cp / @~/files/mirror/ --overwrite"},
	{text: "cp P @~/files/copy.yaml --overwrite"},
	{text: "mv P N"},
	{text: "mv P two:N"},
	{text: "mv P @~/files/movedV/"},
	{text: "mirror / ~/files/mirror --once"},
	{text: "mirror / ~/files/mirror --once --delete-extra"},
	{text: "mirror / ~/files/copy --once"},
	{text: "undo", setup: "rm -r P"},
	{text: "undo", setup: "cp P /newV/below"},
	{text: "queue clear /q", setup: "queue push /q a;queue push /q b", action: "delete", within: "/q/entries"},
	{text: "queue dead /q --remove", setup: "queue push /q a;queue work /q --tries 1 --until-empty -- false", action: "delete", within: "/q/dead"},
}

func TestEveryCommandIsListedInDryRunCases(t *testing.T) {
	t.Parallel()
	cmdtest.ForEachCommand(cmd.Tree(), func(c *cobra.Command) {
		runs := func(line dryRunCase) bool {
			found, _, err := c.Root().Find(strings.Fields(line.text))
			return err == nil && found == c
		}
		if c.Flags().Lookup("dry-run") != nil && !slices.ContainsFunc(dryRunCases, runs) {
			t.Errorf("%s has --dry-run: add it to dryRunCases in cmd/internal/e2e/safeguards/dry_run_model_unix_test.go", cli.CommandName(c))
		}
	})
}

// TestDryRunListsSameChangesAsRealRun runs each command with and without --dry-run on random znodes and files. Set
// DRY_RUN_SEED and DRY_RUN_ROUNDS to vary or lengthen the run.
func TestDryRunListsSameChangesAsRealRun(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	rounds := 4
	if testkind.Nightly() {
		rounds = 40
	}

	m := newDryRunModel(t)
	changing := make(map[dryRunCase]bool)
	for round := range testzk.EnvInt(t, "DRY_RUN_ROUNDS", rounds) {
		for _, i := range m.random.Perm(len(dryRunCases)) {
			line := dryRunCases[i]
			if line.within != "" && round > 0 { // the queue commands use no random paths, so one round is enough
				continue
			}

			m.refill()
			m.addRandomChanges()
			text, listed, changed := m.compare(line, func() {})
			if !slices.Equal(listed, changed) {
				t.Fatalf("%s: the dry run listed %q, want the changes of the real run, %q", text, listed, changed)
			}
			changing[line] = changing[line] || len(changed) > 0
		}
	}

	for _, line := range dryRunCases {
		if !changing[line] {
			t.Errorf("%q changed nothing in any round, want at least one change", line.text)
		}
	}
}

// This test checks the helper that compares a dry run with a real run. The helper must notice deletions that the dry
// run did not list.
func TestComparisonWithRealRunFindsChangesThatDryRunOmitted(t *testing.T) {
	testkind.Embedded(t, "the result does not depend on the server implementation")
	t.Parallel()

	m := newDryRunModel(t)
	m.refill()
	m.create("/two/planted", "")
	m.writeFile("files/planted", "")

	_, listed, changed := m.compare(dryRunCase{text: "cp / @~/files/copy/"}, func() {
		m.other.Delete(t.Context(), "/two/planted", ops.Any)
		os.Remove(filepath.Join(m.home, "files/planted"))
	})

	omitted := slices.DeleteFunc(changed, func(change string) bool { return slices.Contains(listed, change) })
	assert.Equal(t, []string{"delete /two/planted", "delete ~/files/planted"}, omitted, "changes that the dry run did not list")
}

type dryRunModel struct{ *model }

func newDryRunModel(t *testing.T) dryRunModel {
	seed := testzk.EnvInt(t, "DRY_RUN_SEED", 1)
	m := dryRunModel{&model{operator: newOperator(t, clustertest.Start(t, 1)), random: rand.New(rand.NewPCG(uint64(seed), 0))}}
	require.NoError(t, os.Mkdir(filepath.Join(m.home, "files"), 0o700))
	return m
}

// addRandomChanges changes one znode's value, and adds random files or subdirectories to the output directories of
// "zooctl cp" and "zooctl mirror".
func (m dryRunModel) addRandomChanges() {
	m.other.Set(m.t.Context(), "/one"+m.oneOf(m.existing()...), []byte(m.value()), ops.Any)

	for _, dir := range []string{"files/copy", "files/mirror"} {
		dir = filepath.Join(m.home, dir)
		if _, err := os.Stat(dir); err != nil {
			continue
		}

		name := dir + m.oneOf(m.anyPath(), m.anyPath()+"/.keep", "/README", "/.gitignore")
		os.MkdirAll(filepath.Dir(name), 0o700) // errors are ignored, because the random path may collide with an existing file
		switch m.random.IntN(3) {
		case 0:
			os.Mkdir(name, 0o700)
		case 1:
			os.WriteFile(name, []byte(m.value()), 0o600)
		}
	}
}

// state returns the contents of each znode and file. Directory names end with "/".
func (m dryRunModel) state() map[string]string {
	all := make(map[string]string)
	for path, c := range m.snapshot() {
		all[path] = fmt.Sprint(c)
	}

	err := filepath.WalkDir(filepath.Join(m.home, "files"), func(name string, e fs.DirEntry, err error) error {
		if short := "~" + strings.TrimPrefix(name, m.home); err == nil && e.IsDir() {
			all[short+"/"] = ""
		} else if err == nil {
			text, _ := os.ReadFile(name)
			all[short] = string(text)
		}
		return err
	})
	require.NoError(m.t, err)
	return all
}

// changesBetween describes each difference between before and after with a string such as "delete /one/a". For a
// non-empty directory, it lists only the changes to the directory's contents.
func changesBetween(before, after map[string]string) (changes []string) {
	add := func(action, name string, state map[string]string) {
		isBelow := func(other string) bool { return other != name && strings.HasPrefix(other, name) }
		if !strings.HasSuffix(name, "/") || !slices.ContainsFunc(slices.Collect(maps.Keys(state)), isBelow) {
			changes = append(changes, action+" "+name)
		}
	}

	for name, old := range before {
		if now, stays := after[name]; !stays {
			add("delete", name, before)
		} else if now != old {
			add("change", name, before)
		}
	}
	for name := range after {
		if _, existed := before[name]; !existed {
			add("create", name, after)
		}
	}
	return changes
}

// compare runs a command with and then without --dry-run. It returns the changes that the dry run listed and the
// changes that the real run made. It calls afterRun right after the real run.
func (m dryRunModel) compare(line dryRunCase, afterRun func()) (text string, listed, changed []string) {
	m.values++
	fill := strings.NewReplacer("P", m.oneOf(m.existing()...), "Q", m.oneOf(m.existing()...), "N", m.anyPath(), "V", fmt.Sprint(m.values)).Replace
	m.writeFile("tree.json", "") // an export without children would not replace the previous one
	for setup := range strings.SplitSeq(fill(line.setup), ";") {
		if strings.Contains(setup, " -- ") {
			m.runProcess(setup, &dialog{})
		} else if setup != "" {
			m.mustRun(setup)
		}
	}

	text = fill(line.text)
	before, dry, realRun := m.state(), &dialog{}, &dialog{}
	status := m.run(text+" --dry-run -o json --quiet", dry)
	require.Empty(m.t, changesBetween(before, m.state()), "changes made by %s --dry-run", text)

	refused := status > exit.No && line.action == ""
	if got := m.run(text, realRun); refused && got != status {
		m.t.Fatalf("%q exited with %d, want %d as in the dry run:\n%s", text, got, status, &realRun.output)
	}

	afterRun()
	changed = changesBetween(before, m.state())
	if !refused {
		listed = m.listed(line, text, dry.output.String())
	}

	changed = slices.DeleteFunc(changed, func(change string) bool {
		action, name, _ := strings.Cut(change, " ")
		inNewDir := slices.ContainsFunc(listed, func(row string) bool {
			return strings.HasSuffix(row, "/") && action == "create" && change != row && strings.HasPrefix(change, row)
		})
		isRecord := strings.HasPrefix(text, "mirror") && strings.Contains(name, "/.zooctl-")
		return inNewDir || isRecord || (line.within != "" && ops.Parent(name) != "/one"+line.within)
	})

	after := m.state()
	listed = slices.DeleteFunc(listed, func(row string) bool { // drop the rows in which cp names its target directory rather than a file
		action, name, _ := strings.Cut(row, " ")
		_, existed := before[name]
		_, exists := after[name]
		isTop := strings.HasSuffix(name, "/") && strings.Count(name, "/") == 3
		return isTop && exists && existed == (action == "change") && (!existed || len(changed) > 0)
	})

	if line.within != "" {
		m.mustRun("rm -r /q")
	}

	slices.Sort(listed)
	slices.Sort(changed)
	return text, listed, changed
}

// listed converts the JSON output of a dry run to strings such as "delete /one/a".
func (m dryRunModel) listed(line dryRunCase, text, output string) (lines []string) {
	type row struct{ Action, Path, File, Name, Error string }
	var rows []row
	for dec := json.NewDecoder(strings.NewReader(output)); dec.More(); {
		var value json.RawMessage
		require.NoError(m.t, dec.Decode(&value), "decoding the output of %q:\n%s", text, output)
		if value[0] != '[' {
			value = []byte("[" + string(value) + "]")
		}
		var some []row
		require.NoError(m.t, json.Unmarshal(value, &some), "decoding the rows printed by %q:\n%s", text, output)
		rows = append(rows, some...)
	}

	for _, r := range rows {
		action, name := cmp.Or(strings.Replace(r.Action, "replace", "change", 1), line.action), "/one"+strings.TrimSuffix(r.Path, "/")
		switch {
		case r.Error != "":
			continue
		case line.within != "":
			name = "/one" + line.within + "/" + r.Name
		case r.File != "":
			name = strings.Fields(text)[2] + "/" + r.File
		case strings.HasPrefix(r.Path, "@"):
			name = "~" + strings.TrimPrefix(r.Path, "@"+m.home)
		case strings.Contains(text, " two:") && action != "delete":
			name = "/two" + r.Path
		}
		lines = append(lines, action+" "+name)
	}
	return lines
}
