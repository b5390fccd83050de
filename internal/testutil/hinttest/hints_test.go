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
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

var endsScript = regexp.MustCompile(`^(-- |(\[\S+\] +)*(skip|stop)\b)`)

// followedInScript returns the steps that a script cannot pass without following.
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

// followed counts the tests of each step: the lines 'follow STEP' of scripts, and the calls of Follow and Values.
func followed(root string) map[string]int {
	tests := map[string]int{}
	count := func(step string) { tests[strings.TrimSuffix(step, ":1")]++ }
	for _, file := range must(filepath.Glob(filepath.Join(root, "testdata", "hints", "*.txtar"))) {
		for _, step := range followedInScript(string(must(os.ReadFile(file)))) {
			count(step)
		}
	}
	must(0, forEachGoFile(root, isTest, "hinttest.", func(f sourceFile) {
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

// unfollowed returns the steps without a test, and the numbers of hints, steps and tests.
func unfollowed(root string) (missing []string, summary string) {
	hints, tests := must(parseHintsBelow(root)), followed(root)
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

func TestEveryHintIsFollowed(t *testing.T) {
	t.Parallel()
	missing, summary := unfollowed(must(moduleRoot()))
	for _, step := range missing {
		t.Errorf("no test follows %[1]s: add 'follow %[1]s' to a script in testdata/hints", step)
	}
	t.Log(summary)
}

// adviceForm matches a command in a message: zooctl, one of its commands, or any program with a flag, after a quote.
func adviceForm(root string) *regexp.Regexp {
	var commands []string
	must(0, forEachGoFile(root, isProductionCode, "Use:", func(f sourceFile) {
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

// isHelp reports whether the strings in n describe commands, and are no advice about a problem.
func isHelp(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.KeyValueExpr:
		return slices.Contains(helpFields, fmt.Sprint(n.Key))
	case *ast.CallExpr:
		called, ok := n.Fun.(*ast.SelectorExpr)
		return ok && declaresFlag.MatchString(called.Sel.Name) && len(n.Args) > 2
	case *ast.BasicLit:
		return strings.HasPrefix(n.Value, "`") && strings.Contains(n.Value, "\n") // a paragraph
	}
	return false
}

// exempt returns the statements and declarations that have the comment "not advice: REASON".
func exempt(f sourceFile) map[ast.Node]bool {
	nodes := map[ast.Node]bool{}
	for n, comments := range ast.NewCommentMap(f.positions, f.File, f.Comments) {
		nodes[n] = slices.ContainsFunc(comments, func(c *ast.CommentGroup) bool { return strings.Contains(strings.ToLower(c.Text()), "not advice: ") })
	}
	return nodes
}

// freeAdvice returns the strings that name a command and are no constant of the type hints.Hint.
func freeAdvice(root string) (found []string) {
	form := adviceForm(root)
	isMessages := func(path string) bool { return isProductionCode(path) && !strings.HasPrefix(path, "cmd/help") }
	must(0, forEachGoFile(root, isMessages, "", func(f sourceFile) {
		exempted := exempt(f)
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

func TestNoFreeStringGivesAdvice(t *testing.T) {
	t.Parallel()
	for _, found := range freeAdvice(must(moduleRoot())) {
		t.Errorf("%s\n\tmake it a constant of the type hints.Hint; CONTRIBUTING.md says how", found)
	}
}

func TestTheChecksFindUntestedAdvice(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	must(0, os.MkdirAll(filepath.Join(root, "testdata", "hints"), 0o700))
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
		must(0, os.WriteFile(filepath.Join(root, name), []byte(text), 0o600))
	}
	if missing, _ := unfollowed(root); !slices.Equal(missing, []string{"p.skipped", "p.two:2"}) {
		t.Errorf("steps without a test: %q", missing)
	}
	if found := freeAdvice(root); len(found) != 4 {
		t.Errorf("free advice: %q", found)
	}
}

func TestAStepIsFoundOnlyWhereItsHintWasPrinted(t *testing.T) {
	t.Parallel()
	const hint = "`zooctl ls {path}` lists {what}, `zooctl cp {path} TO`"
	printed := `hint: 'zooctl --context p ls "/it's"' lists all, 'zooctl --context p cp '/a'\''$' TO'`
	step := must(find(hint, 2, printed))
	if line := must(step.FillPlaceholders("TO=/b")); line != `zooctl --context p cp '/a'\''$' /b` || step.Values["what"] != "all" {
		t.Errorf("the line is %s, and the values are %q", line, step.Values)
	}
	if line, err := step.FillPlaceholders(); err == nil {
		t.Errorf("%s passes for a whole command", line)
	}
	if step, err := find(hint, 1, strings.Replace(printed, "lists", "shows", 1)); err == nil {
		t.Errorf("found %s in another hint", step.Line)
	}
}
