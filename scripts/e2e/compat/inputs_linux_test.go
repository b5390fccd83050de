package compat

import (
	"io/fs"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/scripts/internal/transcript"
)

// An input is a test case that runs with both a released zooctl binary and the current build. It holds either a script
// in testscript format or a list of bash commands.
type input struct {
	Name        string
	Script      string
	Commands    []string
	Examples    []string      // examples from the help text; each runs on the znodes and files that Commands left
	Always      []string      // names of command variants that are exempt from random sampling
	IdleTimeout time.Duration // how long a command may be idle before it is terminated
	Unreleased  bool          // the script was added or changed after the release
}

// unpackRelease extracts a release's source into a temporary directory and returns the directory.
func unpackRelease(t *testing.T, r release) string {
	t.Helper()
	dir := t.TempDir()
	output(t, root, "bash", "-o", "pipefail", "-c", `git archive "$0" | tar -x -C "$1"`, string(r), dir)
	return dir
}

// filesIn returns the contents of the files under dir whose relative path matches expression, keyed by that path.
func filesIn(t *testing.T, dir, expression string) map[string]string {
	t.Helper()
	files, wanted := map[string]string{}, regexp.MustCompile(expression)
	err := filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		if name := strings.TrimPrefix(path, dir+"/"); err == nil && wanted.MatchString(name) {
			files[name] = readFile(t, path)
		}
		return err
	})
	require.NoError(t, err)
	require.NotEmpty(t, files, "files in %s that match %s", dir, expression)
	return files
}

func byName(inputs []input) []input {
	slices.SortFunc(inputs, func(a, b input) int { return strings.Compare(a.Name, b.Name) })
	return inputs
}

// scriptsIn returns the test scripts of a source tree, keyed by file name.
func scriptsIn(t *testing.T, source string) map[string]string {
	t.Helper()
	scripts := map[string]string{}
	for path, text := range filesIn(t, source, `testdata/script/[^/]+\.txtar$`) {
		if scripts[filepath.Base(path)] != "" {
			t.Fatalf("two scripts have the name of %s", path)
		}
		scripts[filepath.Base(path)] = text
	}
	return scripts
}

func scriptsOf(t *testing.T, r release, source string) (all []input) {
	t.Helper()
	scripts := scriptsIn(t, source)
	applyExceptions(t, r, scripts)
	for _, name := range slices.Sorted(maps.Keys(scripts)) {
		all = append(all, input{Name: "scripts/" + strings.TrimSuffix(name, ".txtar"), Script: withoutStderr(scripts[name])})
	}
	return all
}

// idiomCommand matches one shell command, including its indented continuation lines, in the scripts idioms/*.sh.
var idiomCommand = regexp.MustCompile(`(?m)^[^#\s].*(\n[ \t].*)*`)

// alwaysDirective matches a line such as "# always: on a terminal" in a test script. Scripts are normally rerun under a
// few randomly chosen conditions. This line names a condition that must be tested every time.
var alwaysDirective = regexp.MustCompile(`(?m)^# always: (.+)`)

// idioms returns a test case for each shell script in the directory "idioms". The scripts contain typical user
// commands.
func idioms(t *testing.T) (all []input) {
	t.Helper()
	for name, text := range filesIn(t, "idioms", `\.sh$`) {
		in := input{
			Name: "idioms/" + strings.TrimSuffix(name, ".sh"), Commands: idiomCommand.FindAllString(text, -1), IdleTimeout: 30 * time.Second,
		}
		for _, found := range alwaysDirective.FindAllStringSubmatch(text, -1) {
			in.Always = append(in.Always, found[1])
		}
		all = append(all, in)
	}
	return byName(all)
}

const manualPages = `^(README|docs/.+)\.md$`

func transcriptsOf(t *testing.T, source string) (all []input) {
	t.Helper()
	for name, page := range filesIn(t, source, manualPages) {
		commands, err := transcript.Commands(page)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		if strings.Contains(strings.Join(commands, "\n"), "zooctl cluster") {
			commands = slices.Insert(commands, 0, "unset ZOOCTL_SERVERS; zooctl cluster up dev -n 1 --ports 2181")
		}
		if commands != nil {
			name = strings.ReplaceAll(strings.TrimPrefix(name, "docs/"), "/", "_")
			all = append(all, input{Name: "manual/" + strings.TrimSuffix(name, ".md"), Commands: commands, IdleTimeout: 2 * time.Second})
		}
	}
	return byName(all)
}

var (
	examplesOfPage = regexp.MustCompile("Example: +(?:`([^`]*)`|\"([^\\\\\n]*)\",)")
	exampleLine    = regexp.MustCompile(`(?m)^[ \t]*([^#\s].*)?\bzooctl\b.*`)
	exampleHosts   = regexp.MustCompile(`(-z|--servers) (zk[\w.]*|localhost)[\w.:,]*`)
)

// examplesOf extracts the example commands from the help texts in a release's source code. It returns one test case
// per Go file that has examples.
func examplesOf(t *testing.T, source string) (all []input) {
	t.Helper()
	fixture := readFile(t, "help_fixture.sh")
	for name, text := range filesIn(t, source+"/cmd", `\.go$`) {
		in := input{Name: "help/" + strings.ReplaceAll(strings.TrimSuffix(name, ".go"), "/", "_"), IdleTimeout: time.Minute}
		for _, page := range examplesOfPage.FindAllStringSubmatch(text, -1) {
			for _, line := range exampleLine.FindAllString(page[1]+page[2], -1) {
				in.Examples = append(in.Examples, exampleHosts.ReplaceAllString(strings.TrimSpace(line), "$1 $$ZOOCTL_SERVERS"))
			}
		}

		if in.Examples != nil && !strings.HasSuffix(name, "_test.go") {
			in.Commands = []string{"examples=" + quote(strings.Join(in.Examples, "\n")) + "\n" + fixture}
			all = append(all, in)
		}
	}
	return byName(all)
}
