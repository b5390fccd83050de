package compat

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"
)

// TestProgram compiles a program that uses every name that the release exports.
func TestProgram(t *testing.T) { eachRelease(t, checkProgram) }

func checkProgram(t *testing.T, r release) {
	if out, err := exec.Command("go", "build", "-o", os.DevNull, r.file("program")).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}

// TestAPI has apidiff compare what the packages export with what those of the release did.
// api-allowed.txt has the lines of its report that break no program, and says why.
func TestAPI(t *testing.T) { eachRelease(t, checkAPI) }

func checkAPI(t *testing.T, r release) {
	old := t.TempDir()
	archive, err := txtar.ParseFile(r.file("api.txtar"))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		text, err := os.ReadFile(filepath.Join("../..", name))
		if err != nil {
			t.Fatal(err)
		}
		archive.Files = append(archive.Files, txtar.File{Name: name, Data: text})
	}
	for _, file := range archive.Files {
		name := filepath.Join(old, file.Name)
		if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, file.Data, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const module = "github.com/zooctl/zooctl"
	exports := filepath.Join(old, "exports")
	apidiff(t, old, "-m", "-w", exports, module)
	report := lines(apidiff(t, "../..", "-m", "-incompatible", exports, module))
	text, err := os.ReadFile(r.file("api-allowed.txt"))
	if err != nil {
		t.Fatal(err)
	}
	allowed := lines(string(text))
	for _, line := range report {
		if !slices.Contains(allowed, line) {
			t.Errorf("a program that worked with the release may not compile: %s", line)
		}
	}
	for _, line := range allowed {
		if !slices.Contains(report, line) {
			t.Errorf("api-allowed.txt allows what apidiff does not report: %s", line)
		}
	}
}

// lines returns those of text that are changes, not headings or remarks.
func lines(text string) []string {
	return slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return !strings.HasPrefix(line, "- ") })
}

func apidiff(t *testing.T, dir string, args ...string) string {
	t.Helper()
	program, err := filepath.Abs("../../.cache/bin/apidiff")
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(program, args...)
	var failure strings.Builder
	c.Dir, c.Stderr = dir, &failure
	out, err := c.Output()
	if err != nil {
		t.Fatalf("apidiff %s: %v\n%s", strings.Join(args, " "), err, failure.String())
	}
	return string(out)
}
