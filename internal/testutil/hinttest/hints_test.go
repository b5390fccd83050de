package hinttest

import (
	"fmt"
	"go/ast"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
)

var endsScript = regexp.MustCompile(`^(-- |(\[\S+\] +)*(skip|stop)\b)`)

// followedInScript returns the NAME of each 'follow NAME' line in a test script, except for lines with a condition such
// as [linux]. A 'follow' line runs a command that a zooctl message has suggested.
func followedInScript(script string) (steps []string) {
	for line := range strings.Lines(script) {
		words := strings.Fields(line)
		if endsScript.MatchString(line) && !strings.HasPrefix(line, "[apache] skip") {
			break
		}
		if len(words) > 1 && words[0] == "follow" {
			steps = append(steps, words[1])
		}
	}
	return steps
}

// countStepTests counts the tests for each command that zooctl's messages suggest to the user. Test scripts run such a
// command with a 'follow NAME' line, and Go tests call hinttest.Follow or hinttest.Values. Each line or call counts as
// one test.
func countStepTests(t *testing.T, root string) map[string]int {
	tests := map[string]int{}
	count := func(step string) { tests[strings.TrimSuffix(step, ":1")]++ }
	for _, file := range must.Get(filepath.Glob(filepath.Join(root, "testdata", "hints", "*.txtar")))(t) {
		for _, step := range followedInScript(string(must.Get(os.ReadFile(file))(t))) {
			count(step)
		}
	}

	require.NoError(t, forEachGoFile(os.DirFS(root), isTest, "hinttest.", func(f sourceFile) {
		for n := range ast.Preorder(f.File) {
			if call, ok := n.(*ast.CallExpr); ok && (isSelector(call.Fun, "hinttest", "Follow") || isSelector(call.Fun, "hinttest", "Values")) {
				if step, ok := constantText(call.Args[1]); ok {
					count(step)
				}
			}
		}
	}))
	return tests
}

// untestedSteps finds the commands that zooctl's messages suggest to the user, and returns the names of those without a
// test. The second result is a summary for the test log.
func untestedSteps(t *testing.T, root string) (missing []string, summary string) {
	hints, tests := must.Get(parseHints(os.DirFS(root), isProductionCode))(t), countStepTests(t, root)
	allSteps, allTests := 0, 0
	for _, name := range slices.Sorted(maps.Keys(hints)) {
		for i := range stepCount(hints[name]) {
			step := strings.TrimSuffix(fmt.Sprint(name, ":", i+1), ":1")
			if tests[step] == 0 {
				missing = append(missing, step)
			}
			allSteps++
			allTests += tests[step]
		}
	}
	return missing, fmt.Sprintf("%d hints with %d steps; tests follow %d of the steps, %d times in all", len(hints), allSteps, allSteps-len(missing), allTests)
}

func TestEveryCommandSuggestedInAMessageHasATest(t *testing.T) {
	t.Parallel()
	missing, summary := untestedSteps(t, must.Get(moduleRoot())(t))
	for _, step := range missing {
		t.Errorf("no test follows %[1]s: add 'follow %[1]s' to a script in testdata/hints", step)
	}
	t.Log(summary)
}

// commandPattern returns a regular expression that finds command lines in messages. It matches a zooctl invocation, a
// quoted zooctl subcommand, or a quoted program name followed by a flag.
func commandPattern(t *testing.T, root string) *regexp.Regexp {
	var commands []string
	require.NoError(t, forEachGoFile(os.DirFS(root), isProductionCode, "Use:", func(f sourceFile) {
		for n := range ast.Preorder(f.File) {
			if field, ok := n.(*ast.KeyValueExpr); ok && fmt.Sprint(field.Key) == "Use" {
				if use, _ := constantText(field.Value); use != "" {
					commands = append(commands, regexp.QuoteMeta(strings.Fields(use)[0]))
				}
			}
		}
	}))

	names := "(" + strings.Join(commands, "|") + ")"
	return regexp.MustCompile("(^|[ (])['`](zooctl|" + names + "|[a-z-]+ [a-z]* ?-+[a-z0-9]+|chmod|chown)([ '`]|$)" + `|(^|run |: |")zooctl (-|%|` + names + `( |$))|with "[a-z]+ `)
}

var (
	helpFields   = []string{"Use", "Short", "Long", "Example"}
	declaresFlag = regexp.MustCompile(`^(.*VarP?F?|(Bool|String|Int|Duration|StringArray)P?)$`)
)

// isHelp reports whether the syntax node n contains the help text of a CLI command.
func isHelp(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		return slices.Contains(helpFields, fmt.Sprint(n.Key))
	case *ast.CallExpr:
		called, ok := n.Fun.(*ast.SelectorExpr)
		return ok && declaresFlag.MatchString(called.Sel.Name) && len(n.Args) > 2
	case *ast.BasicLit:
		return strings.HasPrefix(n.Value, "`") && strings.Contains(n.Value, "\n") // a multi-line raw string
	}
	return false
}

// exemptNodes returns the statements and declarations in f that have the comment "not advice: REASON". That comment
// declares that a string mentions a command without suggesting that the user run it.
func exemptNodes(f sourceFile) map[ast.Node]bool {
	nodes := map[ast.Node]bool{}
	for n, comments := range ast.NewCommentMap(f.positions, f.File, f.Comments) {
		nodes[n] = slices.ContainsFunc(comments, func(c *ast.CommentGroup) bool { return strings.Contains(strings.ToLower(c.Text()), "not advice: ") })
	}
	return nodes
}

// undeclaredHints returns the string literals below root that mention a command line but are not declared as constants
// of type hints.Hint.
func undeclaredHints(t *testing.T, root string) (found []string) {
	form := commandPattern(t, root)
	isMessages := func(path string) bool { return isProductionCode(path) && !strings.HasPrefix(path, "cmd/help") }

	require.NoError(t, forEachGoFile(os.DirFS(root), isMessages, "", func(f sourceFile) {
		exempted := exemptNodes(f)
		ast.Inspect(f.File, func(n ast.Node) bool {
			if _, _, typed := parseHintConstant(n); typed || isHelp(n) || exempted[n] {
				return false
			}
			text, isText := constantText(n)
			if isText && form.MatchString(text) {
				found = append(found, fmt.Sprintf("%s:%d: %s", f.path, f.positions.Position(n.Pos()).Line, text))
			}
			return !isText
		})
	}))
	return found
}

func TestMessagesThatSuggestCommandsAreConstantsOfTypeHint(t *testing.T) {
	t.Parallel()
	for _, found := range undeclaredHints(t, must.Get(moduleRoot())(t)) {
		t.Errorf("%s\n\tmake it a constant of the type hints.Hint; CONTRIBUTING.md says how", found)
	}
}

// If a message suggests a command to the user, the message must be a named constant and the command must have a test.
// The linter must report violations of both rules.
func TestLinterFindsUntestedCommandSuggestions(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(root, "testdata", "hints"), 0o700))
	for name, text := range map[string]string{
		"testdata/hints/a.txtar": "follow p.two\n[linux] follow p.two:2\nskip\nfollow p.skipped\n",
		"p_test.go":              `package p; func f() { hinttest.Follow(t, "p.inGo", out) }`,
		"p.go": "package p\nconst two hints.Hint = \"`zooctl ls` or `zooctl rm`\"\n" + `
			const skipped hints.Hint = "remove {file}"
			const inGo hints.Hint = "remove {file}"
			var c = Command{Use: "rm PATH", Long: "as 'zooctl rm' does"}
			var a, b, d, e = "try 'zooctl " + name + "'", "'rm -r' does it", "zooctl rm " + path, "run 'keytool -list'"
			var fine = "the server's 'end' is zooctl's"
			var title = "zooctl rm" // not advice: a title
			var last int`,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}

	missing, _ := untestedSteps(t, root)
	assert.Equal(t, []string{"p.skipped", "p.two:2"}, missing, "steps without a test")
	assert.Len(t, undeclaredHints(t, root), 4, "undeclared hints")
}

// The test finds a suggested command in zooctl's output by matching the output against the message's template. Output
// that does not match the template must cause an error.
func TestSuggestedCommandIsExtractedFromErrorOutput(t *testing.T) {
	t.Parallel()
	const hint = "`zooctl ls {path}` lists {what}, `zooctl cp {path} TO`"
	printed := `hint: 'zooctl --context p ls "/it's"' lists all, 'zooctl --context p cp '/a'\''$' TO'`

	step := must.Get(find(hint, 2, printed))(t)
	assert.Equal(t, `zooctl --context p cp '/a'\''$' /b`, must.Get(step.FillPlaceholders("TO=/b"))(t), "second command of the hint")
	assert.Equal(t, "all", step.Values["what"], "second command of the hint")

	line, err := step.FillPlaceholders()
	assert.Error(t, err, "FillPlaceholders without a value returned %q", line)

	_, err = find(hint, 1, strings.Replace(printed, "lists", "shows", 1))
	assert.Error(t, err, "find in the text of a different hint")
}
