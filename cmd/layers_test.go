package cmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testinput"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const module = "github.com/zooctl/zooctl/"

// allowedImports maps each top-level directory to the other top-level directories that its packages may import.
// Together with the lists below, it encodes the layer rules in ARCHITECTURE.md.
var allowedImports = map[string][]string{
	"cmd":          {"shell", "recipes", "localcluster", "ops", "internal"},
	"recipes":      {"ops", "internal"},
	"localcluster": {"ops", "internal"},
	"ops":          {"internal"},
	"shell":        {"internal"},
	"internal":     {},
}

var commandGroups = []string{
	"cmd/internal/admin", "cmd/internal/browse", "cmd/internal/cluster", "cmd/internal/coord",
	"cmd/internal/repl", "cmd/internal/work", "cmd/internal/zkcli", "cmd/internal/znode",
}

// isLogic reports whether pkg is an internal package that must not depend on command-line parsing.
func isLogic(pkg string) bool {
	if within(pkg, commandGroups...) {
		return !slices.Contains(commandGroups, pkg)
	}
	return strings.Contains(pkg, "/internal/") && pkg != "cmd/internal/cli" && !within(pkg, "cmd/internal/cmdline")
}

// sharedLibraries lists the third-party libraries that several of our packages may import. Every other third-party
// package must have a single importer.
var sharedLibraries = []string{
	"golang.org/x/sys", "golang.org/x/term", "golang.org/x/sync", "gopkg.in/yaml.v3",
	"github.com/spf13/cobra", "github.com/spf13/pflag", "github.com/gofrs/flock", "github.com/klauspost/compress",
}

func within(pkg string, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(f string) bool { return pkg == f || strings.HasPrefix(pkg, f+"/") })
}

// layerOf returns the top-level directory whose import rules apply to pkg.
func layerOf(pkg string) string {
	switch {
	case within(pkg, "internal/proxy", "internal/server", "internal/chaos"):
		return "localcluster"
	case within(pkg, "internal/ops", "internal/wire"):
		return "ops"
	case within(pkg, "internal/recipes"):
		return "recipes"
	}

	dir, _, _ := strings.Cut(pkg, "/")
	return dir
}

func isTestHelper(pkg string) bool {
	return strings.HasSuffix(pkg, "test") || within(pkg, "scripts", "internal/testutil", "internal/wire/wiretest")
}

// brokenRule returns the rule that forbids pkg to import imp, or "" if the import is allowed. Packages of this module
// are named without the module prefix.
func brokenRule(pkg, imp string) string {
	from, to := layerOf(pkg), layerOf(imp)
	_, ours := allowedImports[to]
	declares := imp == "cmd/internal/cli" || within(imp, "github.com/spf13/cobra")

	switch {
	case ours && from != to && !slices.Contains(allowedImports[from], to):
		return "a package may import only lower layers"
	case within(imp, commandGroups...) && pkg != "cmd" && !within(imp, pkg) && !within(pkg, imp):
		return "only cmd may import the command groups"
	case declares && (from != "cmd" || isLogic(pkg)):
		return "logic packages must not depend on the command line"
	case within(pkg, "internal/server") && ours && to != "internal" && !within(imp, "internal/server", "internal/wire"):
		return "the server shares only the protocol with the client"
	}
	return ""
}

// productImports returns the imports of every package except test helpers.
func productImports(t *testing.T) map[string][]string {
	t.Helper()
	testinput.Packages(t)
	out, err := exec.Command(testkind.Program(t, "go"), "list", "-buildvcs=false", "-f", `{{.ImportPath}} {{join .Imports " "}}`, module+"...").Output()
	require.NoError(t, err)
	imports := map[string][]string{}
	for line := range strings.Lines(strings.ReplaceAll(string(out), module, "")) {
		if fields := strings.Fields(line); !isTestHelper(fields[0]) {
			imports[fields[0]] = fields[1:]
		}
	}
	require.GreaterOrEqual(t, len(imports), 10, "number of packages found by go list")
	return imports
}

// The tests of other projects import these packages, and must keep their environment.
func TestPublicPackagesDoNotIsolateTheEnvironment(t *testing.T) {
	testinput.Packages(t)
	list := exec.Command(testkind.Program(t, "go"), "list", "-buildvcs=false", "-deps", "./zooctl", "../localcluster/...", "../ops/...", "../shell/...")
	out, err := list.Output()
	require.NoError(t, err, "go list")

	assert.NotContains(t, string(out), "/testenv\n", "dependencies of the public packages")
}

func TestLayersImportOnlyAllowedPackages(t *testing.T) {
	testkind.SkipIfShort(t)
	t.Parallel()

	importer := map[string]string{}
	unused := slices.Clone(sharedLibraries)
	for pkg, imports := range productImports(t) {
		for _, imp := range imports {
			if rule := brokenRule(pkg, imp); rule != "" {
				t.Errorf("%s imports %s, but %s", pkg, imp, rule)
			}

			if !strings.Contains(layerOf(imp), ".") {
				continue
			}
			if other, taken := importer[imp]; taken {
				assert.True(t, within(imp, sharedLibraries...), "%s and %s both import %s, want only one importer", pkg, other, imp)
				unused = slices.DeleteFunc(unused, func(library string) bool { return within(imp, library) })
			}
			importer[imp] = pkg
		}
	}

	assert.Empty(t, unused, "unused exceptions in sharedLibraries")
}

func TestLayerRulesRejectForbiddenImports(t *testing.T) {
	t.Parallel()
	for _, c := range [][2]string{
		{"internal/zk/leasetime", "ops"},
		{"internal/zk/leasetime", "internal/wire"},
		{"ops", "recipes"},
		{"recipes/queue", "localcluster"},
		{"shell", "ops"},
		{"cmd/internal/coord", "cmd/internal/work"},
		{"cmd/internal/data/mutation", "cmd/internal/cli"},
		{"cmd/internal/data/mutation", "github.com/spf13/cobra"},
		{"cmd/internal/znode/internal/grep", "cmd/internal/cli"},
		{"internal/server", "ops"},
		{"internal/server", "internal/proxy"},
		{"ops", "internal/proxy/traffic"},
	} {
		if brokenRule(c[0], c[1]) == "" {
			t.Errorf("no rule keeps %s from importing %s", c[0], c[1])
		}
	}
}

// Commands must connect through Sessions.Do or Sessions.Keep, which apply the timeouts and manage the session.
func TestCommandsDoNotCallDialDirectly(t *testing.T) {
	t.Parallel()
	for _, group := range commandGroups {
		files, _ := filepath.Glob(filepath.Join("..", group, "*.go"))
		assert.NotEmpty(t, files, "Go files in %s", group)
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") && strings.Contains(string(must.Get(os.ReadFile(file))(t)), "ops.Dial(") {
				t.Errorf("%s calls ops.Dial, want Sessions.Do or Sessions.Keep", file)
			}
		}
	}
}
