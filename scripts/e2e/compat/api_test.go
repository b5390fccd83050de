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

func TestAPIIsBackwardCompatibleWithNewestRelease(t *testing.T) {
	testkind.Target(t, "compat")
	t.Parallel()
	old := releasedModule(t)
	api := filepath.Join(t.TempDir(), "api")
	output(t, root, "go", "build", "-o", api, "./scripts/e2e/compat/api")

	t.Run("every released name compiles", func(t *testing.T) {
		output(t, root, "go", "build", writeFile(t, filepath.Join(t.TempDir(), "uses.go"), output(t, old, api, "uses")))
	})

	t.Run("apidiff finds no incompatible change", func(t *testing.T) { checkTypes(t, old) })

	t.Run("internal types keep their reachable members", func(t *testing.T) {
		if report := output(t, root, api, "compare", old); report != "" {
			t.Errorf("a program that worked with the release may not compile:\n%s", report)
		}
	})

	t.Run("new names are listed", func(t *testing.T) {
		checkNewNames(t, without(strings.Fields(output(t, root, api, "names")), strings.Fields(output(t, old, api, "names"))))
	})
}

// releasedModule writes the release's recorded API declarations to a temporary Go module, and returns its directory.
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

// checkTypes runs apidiff to compare the current Go API with the released API in the directory old. The incompatible
// changes must be exactly those listed in api-allowed.txt.
func checkTypes(t *testing.T, old string) {
	const module = "github.com/zooctl/zooctl"
	apidiff, exports := absolute(t, root+"/.cache/bin/apidiff"), filepath.Join(t.TempDir(), "exports")
	output(t, old, apidiff, "-m", "-w", exports, module)
	report := reportedChanges(output(t, root, apidiff, "-m", "-incompatible", exports, module))
	allowed := reportedChanges(readFile(t, records+"/api-allowed.txt"))
	for _, line := range without(report, allowed) {
		t.Errorf("a program that worked with the release may not compile: %s", line)
	}
	for _, line := range without(allowed, report) {
		t.Errorf("api-allowed.txt has an unused entry: %s", line)
	}
}

// reportedChanges returns the entries of an apidiff report, without headings and comments.
func reportedChanges(report string) []string {
	return slices.DeleteFunc(strings.Split(report, "\n"), func(line string) bool { return !strings.HasPrefix(line, "- ") })
}

// checkNewNames checks that new-exports.txt lists exactly the Go identifiers that have been exported since the last
// release. This catches accidental exports, which cannot be removed once they are released.
func checkNewNames(t *testing.T, added []string) {
	const list = root + "/testdata/new-exports.txt"
	if *rewrite {
		writeFile(t, list, strings.Join(append(added, ""), "\n"))
	}
	listed := strings.Fields(readFile(t, list))
	for _, name := range without(added, listed) {
		t.Errorf("%s is a new exported name: unexport it, move it to an internal package, or run 'make exports' to list it in testdata/new-exports.txt", name)
	}
	for _, name := range without(listed, added) {
		t.Errorf("%s is listed, but is not a new exported name: run 'make exports'", name)
	}
}

func without(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(some, name) })
}
