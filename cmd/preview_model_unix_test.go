//go:build linux || darwin

package cmd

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

	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// previewLine is a line with a dry run. P and Q exist, N is any path, and ~/files has what lines write.
type previewLine struct {
	text   string
	given  string // lines that run before it, with ";" between them
	action string // of the rows that name none
	within string // the rows are the names of znodes below this one; the recipe's other znodes do not count
}

var previewLines = []previewLine{
	{text: "rm P Q", action: "delete"},
	{text: "rm -r P Q/*", action: "delete"},
	{text: "find / --name a* --delete", action: "delete"},
	{text: "acl add -r P ip:10.0.0.1:r", action: "change"},
	{text: "acl set -r P world:anyone", action: "change", given: "acl add P ip:10.0.0.2:r"},
	{text: "acl rm -r / ip:10.0.0.1", action: "change", given: "acl add P ip:10.0.0.1:r"},
	{text: "import ~/tree.json N --overwrite", given: "export Q ~/tree.json"},
	{text: "import ~/tree.json N --keep-existing", given: "export Q ~/tree.json"},
	{text: "apply ~/tree.json N --prune", given: "export Q ~/tree.json"},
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
	{text: "undo", given: "rm -r P"},
	{text: "undo", given: "cp P /newV/below"},
	{text: "queue clear /q", given: "queue push /q a;queue push /q b", action: "delete", within: "/q/entries"},
	{text: "queue dead /q --remove", given: "queue push /q a;queue work /q --tries 1 --until-empty -- false", action: "delete", within: "/q/dead"},
}

func TestEveryDryRunIsInTheModel(t *testing.T) {
	t.Parallel()
	each(Tree(), func(c *cobra.Command) {
		runs := func(line previewLine) bool {
			found, _, err := c.Root().Find(strings.Fields(line.text))
			return err == nil && found == c
		}
		if c.Flags().Lookup("dry-run") != nil && !slices.ContainsFunc(previewLines, runs) {
			t.Errorf("%s has --dry-run, and needs a line in previewLines", c.CommandPath())
		}
	})
}

// TestADryRunListsWhatTheRealRunChanges runs each line on random znodes and files. PREVIEW_SEED and PREVIEW_ROUNDS
// make other and longer runs.
func TestADryRunListsWhatTheRealRunChanges(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	rounds := 4
	if testkind.Nightly() {
		rounds = 40
	}
	m := newPreviewModel(t)
	changing := make(map[previewLine]bool)
	for round := range clustertest.EnvInt(t, "PREVIEW_ROUNDS", rounds) {
		for _, i := range m.random.Perm(len(previewLines)) {
			line := previewLines[i]
			if line.within != "" && round > 0 { // nothing in them is random
				continue
			}
			m.refill()
			m.disturb()
			text, listed, changed := m.compare(line, func() {})
			if !slices.Equal(listed, changed) {
				t.Fatalf("%s\nthe dry run lists %q\nthe real run does %q", text, listed, changed)
			}
			changing[line] = changing[line] || len(changed) > 0
		}
	}
	for _, line := range previewLines {
		if !changing[line] {
			t.Errorf("%s has never changed anything", line.text)
		}
	}
}

func TestTheModelSeesADeletionThatADryRunOmits(t *testing.T) {
	testkind.Embedded(t, "the kind of server makes no difference to it")
	t.Parallel()
	m := newPreviewModel(t)
	m.refill()
	m.create("/two/planted", "")
	m.file("files/planted", "")
	_, listed, changed := m.compare(previewLine{text: "cp / @~/files/copy/"}, func() {
		m.other.Delete(t.Context(), "/two/planted", ops.Any)
		os.Remove(filepath.Join(m.home, "files/planted"))
	})
	omitted := slices.DeleteFunc(changed, func(change string) bool { return slices.Contains(listed, change) })
	if want := []string{"delete /two/planted", "delete ~/files/planted"}; !slices.Equal(omitted, want) {
		t.Errorf("it sees %q", omitted)
	}
}

type previewModel struct{ *model }

func newPreviewModel(t *testing.T) previewModel {
	seed := clustertest.EnvInt(t, "PREVIEW_SEED", 1)
	m := previewModel{&model{operator: newOperator(t, clustertest.Start(t, 1)), random: rand.New(rand.NewPCG(uint64(seed), 0))}}
	if err := os.Mkdir(filepath.Join(m.home, "files"), 0o700); err != nil {
		t.Fatal(err)
	}
	return m
}

// disturb changes a value, and puts files and folders of a user among those of znodes.
func (m previewModel) disturb() {
	m.other.Set(m.t.Context(), "/one"+m.oneOf(m.existing()...), []byte(m.value()), ops.Any)
	for _, dir := range []string{"files/copy", "files/mirror"} {
		dir = filepath.Join(m.home, dir)
		if _, err := os.Stat(dir); err != nil {
			continue
		}
		name := dir + m.oneOf(m.anyPath(), m.anyPath()+"/.keep", "/README", "/.gitignore")
		os.MkdirAll(filepath.Dir(name), 0o700) // this and the next fail if a file is in the way
		switch m.random.IntN(3) {
		case 0:
			os.Mkdir(name, 0o700)
		case 1:
			os.WriteFile(name, []byte(m.value()), 0o600)
		}
	}
}

// state returns the content of each znode and file. The name of a folder ends with "/".
func (m previewModel) state() map[string]string {
	all := make(map[string]string)
	for path, c := range m.contents() {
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
	if err != nil {
		m.t.Fatal(err)
	}
	return all
}

// changesBetween returns lines such as "delete /one/a". A folder has one only if it is empty.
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

// compare runs a line dry and then really, and returns what the first lists and the second changes. plant runs with
// the second.
func (m previewModel) compare(line previewLine, plant func()) (text string, listed, changed []string) {
	m.values++
	fill := strings.NewReplacer("P", m.oneOf(m.existing()...), "Q", m.oneOf(m.existing()...), "N", m.anyPath(), "V", fmt.Sprint(m.values)).Replace
	for given := range strings.SplitSeq(fill(line.given), ";") {
		if strings.Contains(given, " -- ") {
			m.runProcess(given, &dialog{})
		} else if given != "" {
			m.must(given)
		}
	}
	text = fill(line.text)
	before, dry, wet := m.state(), &dialog{}, &dialog{}
	status := m.run(text+" --dry-run -o json --quiet", dry)
	if changes := changesBetween(before, m.state()); len(changes) > 0 {
		m.t.Fatalf("%s --dry-run does %q", text, changes)
	}
	refused := status > exit.No && line.action == ""
	if got := m.run(text, wet); refused && got != status {
		m.t.Fatalf("%s: status %d, but %d in the dry run\n%s", text, got, status, &wet.output)
	}
	plant()
	changed = changesBetween(before, m.state())
	if !refused {
		listed = m.listed(line, text, dry.output.String())
	}
	changed = slices.DeleteFunc(changed, func(change string) bool {
		action, name, _ := strings.Cut(change, " ")
		inNewFolder := slices.ContainsFunc(listed, func(row string) bool {
			return strings.HasSuffix(row, "/") && action == "create" && change != row && strings.HasPrefix(change, row)
		})
		isRecord := strings.HasPrefix(text, "mirror") && strings.Contains(name, "/.zooctl-")
		return inNewFolder || isRecord || (line.within != "" && ops.Parent(name) != "/one"+line.within)
	})
	after := m.state()
	listed = slices.DeleteFunc(listed, func(row string) bool { // a folder of cp stands for its files
		action, name, _ := strings.Cut(row, " ")
		_, existed := before[name]
		_, exists := after[name]
		isTop := strings.HasSuffix(name, "/") && strings.Count(name, "/") == 3
		return isTop && exists && existed == (action == "change") && (!existed || len(changed) > 0)
	})
	if line.within != "" {
		m.must("rm -r /q")
	}
	slices.Sort(listed)
	slices.Sort(changed)
	return text, listed, changed
}

// listed turns the JSON of a dry run into lines as of changesBetween.
func (m previewModel) listed(line previewLine, text, output string) (lines []string) {
	type row struct{ Action, Path, File, Name, Error string }
	var rows []row
	for dec := json.NewDecoder(strings.NewReader(output)); dec.More(); {
		var value json.RawMessage
		if err := dec.Decode(&value); err != nil {
			m.t.Fatalf("%s: %v in %s", text, err, output)
		}
		if value[0] != '[' {
			value = []byte("[" + string(value) + "]")
		}
		var some []row
		if err := json.Unmarshal(value, &some); err != nil {
			m.t.Fatalf("%s: %v in %s", text, err, output)
		}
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
