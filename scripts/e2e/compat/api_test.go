package compat

import (
	"flag"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/txtar"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

var rewrite = flag.Bool("rewrite", false, "rewrite the list of new exported names")

// TestAPI compares what the packages export with what those of the newest release did.
func TestAPI(t *testing.T) {
	testkind.Target(t, "compat")
	t.Parallel()
	old := releasedModule(t)
	api := filepath.Join(t.TempDir(), "api")
	output(t, root, "go", "build", "-o", api, "./scripts/e2e/compat/api")

	t.Run("every released name compiles", func(t *testing.T) {
		output(t, root, "go", "build", writeFile(t, filepath.Join(t.TempDir(), "uses.go"), output(t, old, api, "uses")))
	})
	t.Run("apidiff finds no break", func(t *testing.T) { checkTypes(t, old) })
	t.Run("internal types keep their reachable members", func(t *testing.T) {
		if report := output(t, root, api, "compare", old); report != "" {
			t.Errorf("a program that worked with the release may not compile:\n%s", report)
		}
	})
	t.Run("new names are listed", func(t *testing.T) {
		checkNewNames(t, without(strings.Fields(output(t, root, api, "names")), strings.Fields(output(t, old, api, "names"))))
	})
}

// releasedModule returns a folder with the recorded declarations as a module.
func releasedModule(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for _, file := range txtar.Parse([]byte(readFile(t, records+"/api.txtar"))).Files {
		writeFile(t, filepath.Join(dir, file.Name), string(file.Data))
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		writeFile(t, filepath.Join(dir, name), readFile(t, filepath.Join(root, name)))
	}
	return dir
}

// checkTypes runs apidiff. api-allowed.txt has the lines of its report that break no program, and says why.
func checkTypes(t *testing.T, old string) {
	const module = "github.com/zooctl/zooctl"
	apidiff, exports := absolute(t, root+"/.cache/bin/apidiff"), filepath.Join(t.TempDir(), "exports")
	output(t, old, apidiff, "-m", "-w", exports, module)
	report := changes(output(t, root, apidiff, "-m", "-incompatible", exports, module))
	allowed := changes(readFile(t, records+"/api-allowed.txt"))
	for _, line := range without(report, allowed) {
		t.Errorf("a program that worked with the release may not compile: %s", line)
	}
	for _, line := range without(allowed, report) {
		t.Errorf("api-allowed.txt allows what apidiff does not report: %s", line)
	}
}

// changes returns the lines of a report without its headings and remarks.
func changes(report string) []string {
	return slices.DeleteFunc(strings.Split(report, "\n"), func(line string) bool { return !strings.HasPrefix(line, "- ") })
}

// checkNewNames makes each new exported name a decision: after the next release it must work for ever.
func checkNewNames(t *testing.T, added []string) {
	const list = root + "/testdata/new-exports.txt"
	if *rewrite {
		writeFile(t, list, strings.Join(append(added, ""), "\n"))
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
