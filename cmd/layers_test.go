package cmd

import (
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testkind"
)

const module = "github.com/zooctl/zooctl/"

// importRule is a row of the table of imports in ARCHITECTURE.md.
type importRule struct {
	pkg            string
	may, libraries []string
	mayImportAll   bool
}

// importRules reads the table.
func importRules(t *testing.T) []importRule {
	t.Helper()
	text, err := os.ReadFile("../ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, ok := strings.Cut(string(text), "<!-- layers -->\n")
	table, _, end := strings.Cut(rest, "<!-- end -->")
	if !ok || !end {
		t.Fatal("ARCHITECTURE.md has no table of imports")
	}
	words := func(cell string) []string {
		return strings.FieldsFunc(cell, func(r rune) bool { return r == '`' || r == ' ' || r == '–' })
	}
	var all []importRule
	for line := range strings.Lines(table) {
		cells := strings.Split(line, "|")
		if len(cells) != 5 || !strings.Contains(cells[1], "`") {
			continue // the heading
		}
		r := importRule{pkg: words(cells[1])[0], may: words(cells[2]), libraries: words(cells[3])}
		r.mayImportAll = slices.Equal(r.may, []string{"*"})
		all = append(all, r)
	}
	return all
}

func matches(pattern, name string) bool {
	ok, err := path.Match(pattern, name)
	return err == nil && ok
}

// TestLayers compares the imports of every package with the table in ARCHITECTURE.md: no other
// package of ours, and no library that another package holds alone.
func TestLayers(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	all := importRules(t)
	out, err := exec.Command("go", "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, module+"...").Output()
	if err != nil {
		t.Fatal(err)
	}
	seen := 0
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		name := strings.TrimPrefix(fields[0], module)
		i := slices.IndexFunc(all, func(r importRule) bool { return matches(r.pkg, name) })
		if i < 0 {
			t.Errorf("%s is in no row of the table of imports", name)
			continue
		}
		seen++
		for _, imp := range fields[1:] {
			all[i].check(t, name, imp, all)
		}
	}
	if seen < 10 {
		t.Errorf("only %d packages were looked at", seen)
	}
}

// allows reports whether the packages of the row may import a package of ours.
func (r importRule) allows(pkg string) bool {
	switch {
	case r.mayImportAll, strings.HasPrefix(pkg, "internal/"):
		return true
	case strings.Contains(pkg, "/internal/"):
		return len(r.may) > 0 // the compiler keeps other top-level folders out
	}
	return slices.ContainsFunc(r.may, func(p string) bool { return matches(p, pkg) })
}

func (r importRule) check(t *testing.T, name, imp string, all []importRule) {
	t.Helper()
	if ours, ok := strings.CutPrefix(imp, module); ok {
		if !r.allows(ours) {
			t.Errorf("%s may not import %s", name, ours)
		}
		return
	}
	for _, other := range all {
		for _, lib := range other.libraries {
			if imp != lib && !strings.HasPrefix(imp, lib+"/") {
				continue
			}
			if other.pkg != r.pkg && !slices.Contains(r.libraries, lib) && !r.mayImportAll {
				t.Errorf("%s may not import %s: only %s does", name, imp, other.pkg)
			}
		}
	}
}
