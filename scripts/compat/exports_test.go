package compat

import (
	"flag"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the list of new exported names")

// TestNewExportsAreListed makes each new exported name a decision: after the next release it must
// work for ever.
func TestNewExportsAreListed(t *testing.T) {
	const list = "../../testdata/new-exports.txt"
	var released []string
	for _, r := range releases(t) {
		released = append(released, strings.Fields(readFile(t, r.file("names.txt")))...)
	}
	names := exec.Command("go", "run", "./scripts/compat/api")
	names.Dir = "../.."
	names.Stderr = t.Output()
	out, err := names.Output()
	if err != nil {
		t.Fatal(err)
	}
	added := without(strings.Fields(string(out)), released)
	if *rewrite {
		if err := os.WriteFile(list, []byte(strings.Join(append(added, ""), "\n")), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	listed := strings.Fields(readFile(t, list))
	for _, name := range without(added, listed) {
		t.Errorf("%s is a new exported name: unexport it, move it to an internal package, or run 'make exports'", name)
	}
	for _, name := range without(listed, added) {
		t.Errorf("%s is listed, but is not a new exported name: run 'make exports'", name)
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(some, name) })
}
