package scripttest_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

var (
	// shellCall matches sh or bash with its options.
	shellCall = regexp.MustCompile(`[\s'"(=](?:ba)?sh((?: [-+]\w+)*) `)
	// severalSteps matches the name of a shell script, quoted code with several commands, or code in a variable.
	severalSteps = regexp.MustCompile(`^([\w./-]+\.(ba)?sh\b|'[^']*[;\n]|"[^"]*[;\n]|"\$)`)
)

// shellsWithoutErrexit returns the line numbers of calls such as "sh -c 'a; b'", which would ignore a failure of the
// first command. A call that passes -e, or opts out with +e, is not reported.
func shellsWithoutErrexit(script string) (lines []int) {
	for _, at := range shellCall.FindAllStringSubmatchIndex(script, -1) {
		if options := script[at[2]:at[3]]; !strings.Contains(options, "e") && severalSteps.MatchString(script[at[1]:]) {
			lines = append(lines, 1+strings.Count(script[:at[1]], "\n"))
		}
	}
	return lines
}

func TestLintReportsShellInvocationWithoutErrexitOption(t *testing.T) {
	for script, want := range map[string][]int{
		"exec sh a.sh":                     {1},
		"exec true\nexits 1 bash -x a.sh":  {2},
		"env EDITOR='sh edit.sh'":          {1},
		"exec sh -c 'a; b'":                {1},
		"exec sh -ec 'sh -c \"$job\"'":     {1},
		"zooctl lock /l -- sh -c '\na\nb'": {1},
		"exec sh -e a.sh":                  nil,
		"exec sh +e -c 'a; b'":             nil,
		"exec sh -c 'a && b'\nexec c":      nil,
	} {
		assert.Equal(t, want, shellsWithoutErrexit(script), "rejected lines of %q", script)
	}
}

// TestAllTxtarScriptsPassLintChecks checks that every txtar script has valid marker comments, such as "# servers: 3",
// and passes -e or +e to each shell that runs several commands.
func TestAllTxtarScriptsPassLintChecks(t *testing.T) {
	for _, dir := range []string{"cmd/testdata", "cmd/testdata/*", "cmd/internal/*/testdata/script", "testdata/hints"} {
		files := must.Get(filepath.Glob("../../" + dir + "/*.txtar"))(t)
		require.NotEmpty(t, files, "scripts in %s", dir)
		for _, file := range files {
			testkind.ScriptMarkers(t, file)
			for _, line := range shellsWithoutErrexit(string(must.Get(os.ReadFile(file))(t))) {
				t.Errorf("%s:%d: this shell ignores failed commands; add -e, or +e if the test depends on that", file, line)
			}
		}
	}
}

// 'make test-clickhouse' and 'make compat' run the scripts of all packages together, and identify them by name.
func TestScriptNamesAreUniqueAcrossPackages(t *testing.T) {
	seen := map[string]string{}
	for _, dir := range []string{"cmd", "cmd/internal/*"} {
		files := must.Get(filepath.Glob("../../" + dir + "/testdata/script/*.txtar"))(t)
		require.NotEmpty(t, files, "scripts in %s", dir)
		for _, file := range files {
			if other, ok := seen[filepath.Base(file)]; ok {
				t.Errorf("%s has the same name as %s, want a unique name", file, other)
			}
			seen[filepath.Base(file)] = file
		}
	}
}
