//go:build unix

package suites

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// runGoZooKeeper runs the named tests of the go-zookeeper library, or all of its tests if no names are given. It uses a
// copy of the module, because the module cache is read-only.
func runGoZooKeeper(t *testing.T, d distribution, only []string) map[string]outcome {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), suiteTimeout)
	defer cancel()

	from, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/go-zookeeper/zk").Output()
	require.NoError(t, err)
	dir := t.TempDir()
	copyFiles(t, strings.TrimSpace(string(from)), dir)

	out, err := suiteCommand{ctx: ctx, dir: dir,
		env: append(d.env, "ZOOKEEPER_BIN_PATH="+d.bin, "ZK_VERSION="+d.version, "GOFLAGS="),
		// The timeout is just below suiteTimeout, so that 'go test' can report which test hangs.
		argv: []string{"go", "test", "-json", "-count=1", "-timeout=14m", "-run=" + goPattern(only), "."}}.run()

	got, problems := parseGoTestJSON(out)
	if !completed(err, 1) {
		t.Fatalf("go test: %v\n%s", err, tail(out))
	}
	for test, text := range problems {
		t.Logf("%s failed:\n%s", test, tail(text))
	}
	return got
}

// goPattern returns a "go test -run" pattern for the given test names. For the name of a subtest, the pattern matches
// the whole top-level test.
func goPattern(only []string) string {
	if len(only) == 0 {
		return "."
	}
	names := make([]string, len(only))
	for i, test := range only {
		names[i], _, _ = strings.Cut(test, "/")
	}
	return "^(" + strings.Join(names, "|") + ")$"
}

func copyFiles(t *testing.T, from, to string) {
	t.Helper()
	entries, err := os.ReadDir(from)
	require.NoError(t, err)

	for _, e := range entries {
		if e.IsDir() {
			continue // the subdirectories contain only examples
		}
		b, err := os.ReadFile(filepath.Join(from, e.Name()))
		if err == nil {
			err = os.WriteFile(filepath.Join(to, e.Name()), b, 0o600)
		}
		require.NoError(t, err)
	}
}

// parseGoTestJSON returns the outcome of each test in the output of 'go test -json', and the output of the failed
// tests. A failure outside any test is reported under the name "package".
func parseGoTestJSON(out string) (got map[string]outcome, problems map[string]string) {
	got, problems = map[string]outcome{}, map[string]string{}
	output := map[string]*strings.Builder{}
	for line := range strings.Lines(out) {
		var e struct{ Action, Test, Output string }
		if json.Unmarshal([]byte(line), &e) != nil {
			continue // skip the go command's own messages
		}

		if output[e.Test] == nil {
			output[e.Test] = &strings.Builder{}
		}
		switch e.Action {
		case "output":
			output[e.Test].WriteString(e.Output)
		case "pass", "fail", "skip":
			o := map[string]outcome{"pass": passes, "fail": fails, "skip": skipped}[e.Action]
			if e.Test != "" {
				got[e.Test] = o
			} else if o == fails && len(problems) == 0 {
				e.Test = "package"
				got[e.Test], output[e.Test] = o, output[""]
			}
			if o == fails && e.Test != "" {
				problems[e.Test] = output[e.Test].String()
			}
		}
	}
	return got, problems
}

func TestParseGoTestJSONReportsPassedFailedAndSkippedTests(t *testing.T) {
	got, problems := parseGoTestJSON(`{"Action":"run","Test":"A"}
{"Action":"output","Test":"A","Output":"why\n"}
{"Action":"fail","Test":"A"}
{"Action":"pass","Test":"B/c"}
{"Action":"skip","Test":"D"}
not JSON
{"Action":"fail"}
`)
	assert.Equal(t, map[string]outcome{"A": fails, "B/c": passes, "D": skipped}, got, "outcomes")
	assert.Equal(t, map[string]string{"A": "why\n"}, problems, "output of the failed tests")
	assert.Equal(t, "^(TestA|TestB)$", goPattern([]string{"TestA", "TestB/c"}), "-run pattern")

	got, _ = parseGoTestJSON(`{"Action":"fail"}`)
	assert.Equal(t, map[string]outcome{"package": fails}, got, "outcomes after a failure outside any test")
}
