package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const module = "github.com/zooctl/zooctl/"

// foldersBelow says which other top-level folders the packages of a folder may import. This and
// the following lists are the layer rules of ARCHITECTURE.md.
var foldersBelow = map[string][]string{
	"cmd":          {"shell", "recipes", "localcluster", "ops", "internal"},
	"recipes":      {"ops", "internal"},
	"localcluster": {"ops", "internal"},
	"ops":          {"internal"},
	"shell":        {"internal"},
	"internal":     {},
}

var commandGroups = []string{
	"cmd/admin", "cmd/browse", "cmd/cluster", "cmd/coord", "cmd/repl", "cmd/work", "cmd/zkcli", "cmd/znode",
}

// isLogic reports whether a package of cmd is internal, and not about the command line itself.
func isLogic(pkg string) bool {
	return strings.Contains(pkg, "/internal/") && !within(pkg, "cmd/internal/cmdline")
}

// sharedLibraries may be imported by several packages.
var sharedLibraries = []string{
	"golang.org/x/sys", "golang.org/x/term", "golang.org/x/sync", "golang.org/x/time", "gopkg.in/yaml.v3",
	"github.com/spf13/cobra", "github.com/spf13/pflag", "github.com/gofrs/flock", "github.com/klauspost/compress",
}

func within(pkg string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(f string) bool { return pkg == f || strings.HasPrefix(pkg, f+"/") })
}

// topFolder returns the top-level folder whose rules hold for a package.
func topFolder(pkg string) string {
	if within(pkg, "internal/proxy") {
		return "localcluster"
	}
	folder, _, _ := strings.Cut(pkg, "/")
	return folder
}

func isTestHelper(pkg string) bool {
	return strings.HasSuffix(pkg, "test") || within(pkg, "scripts", "internal/testutil", "ops/wire/wiretest")
}

// brokenRule returns the rule that forbids an import, or "". Our packages are named without the module.
func brokenRule(pkg, imp string) string {
	from, to := topFolder(pkg), topFolder(imp)
	_, ours := foldersBelow[to]
	declares := imp == "cmd/cli" || within(imp, "github.com/spf13/cobra")
	switch {
	case ours && from != to && !slices.Contains(foldersBelow[from], to):
		return "imports point down"
	case within(imp, commandGroups...) && pkg != "cmd" && !within(imp, pkg) && !within(pkg, imp):
		return "only cmd imports the groups of commands"
	case declares && (from != "cmd" || isLogic(pkg)):
		return "logic knows no command line"
	case within(pkg, "localcluster/server") && ours && to != "internal" && !within(imp, "localcluster/server", "ops/wire"):
		return "the server shares only the protocol with the client"
	}
	return ""
}

// productImports returns the imports of every package that is not for tests alone.
func productImports(t *testing.T) map[string][]string {
	t.Helper()
	out, err := exec.Command(testkind.Program(t, "go"), "list", "-f", `{{.ImportPath}} {{join .Imports " "}}`, module+"...").Output()
	if err != nil {
		t.Fatal(err)
	}
	imports := map[string][]string{}
	for line := range strings.Lines(strings.ReplaceAll(string(out), module, "")) {
		if fields := strings.Fields(line); !isTestHelper(fields[0]) {
			imports[fields[0]] = fields[1:]
		}
	}
	if len(imports) < 10 {
		t.Fatalf("go list found only %d packages", len(imports))
	}
	return imports
}

func TestLayers(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()
	importer := map[string]string{}
	for pkg, imports := range productImports(t) {
		for _, imp := range imports {
			if rule := brokenRule(pkg, imp); rule != "" {
				t.Errorf("%s imports %s, but %s", pkg, imp, rule)
			}
			if !strings.Contains(topFolder(imp), ".") || within(imp, sharedLibraries...) {
				continue
			}
			if other, taken := importer[imp]; taken {
				t.Errorf("%s and %s import %s, but a library has one importer", pkg, other, imp)
			}
			importer[imp] = pkg
		}
	}
}

func TestLayerRulesRefuseWrongImports(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{"internal/zk/leasetime", "ops"},
		{"internal/zk/leasetime", "ops/wire"},
		{"ops", "recipes"},
		{"recipes/queue", "localcluster"},
		{"shell", "ops"},
		{"cmd/coord", "cmd/work"},
		{"cmd/internal/data/mutation", "cmd/cli"},
		{"cmd/internal/data/mutation", "github.com/spf13/cobra"},
		{"cmd/znode/internal/grep", "cmd/cli"},
		{"localcluster/server", "ops"},
		{"localcluster/server", "internal/proxy"},
		{"ops", "internal/proxy/traffic"},
	} {
		if brokenRule(c[0], c[1]) == "" {
			t.Errorf("no rule keeps %s from importing %s", c[0], c[1])
		}
	}
}

// A session that a command dials by itself lacks what App.Do and App.Keep see to.
func TestNoCommandDials(t *testing.T) {
	t.Parallel()
	for _, group := range commandGroups {
		files, _ := filepath.Glob(filepath.Join("..", group, "*.go"))
		if len(files) == 0 {
			t.Errorf("%s has no files", group)
		}
		for _, file := range files {
			if text, err := os.ReadFile(file); err != nil {
				t.Error(err)
			} else if !strings.HasSuffix(file, "_test.go") && strings.Contains(string(text), "ops.Dial(") {
				t.Errorf("%s calls ops.Dial", file)
			}
		}
	}
}
