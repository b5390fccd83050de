package cmd

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const commandNameExpr = `(\b(cmd|c|sub|parent|Parent\(\))\.(Name\(\)|CommandPath\(\)|Use\b)|CommandName\([\w.]+\))`

// forbiddenPatterns lists regular expressions that zooctl's source code must not match. Each entry has an example of
// the forbidden code, advice on what to write instead, and the exempt files.
var forbiddenPatterns = []struct {
	pattern, sample, instead string
	allowed                  []string
}{
	{commandNameExpr + ` [!=]= "`, `if cmd.Name() == "push" {`, "declare it in the command's file", nil},
	{`switch .*` + commandNameExpr, `switch name := c.Name(); {`, "declare it in the command's file", nil},
	{`(Contains\(.+, |\w\[)` + commandNameExpr, `slices.Contains(names, CommandName(c))`, "declare it in the command's file", nil},
	{`yaml\.(NewEncoder|Marshal)\(`, `enc := yaml.NewEncoder(w)`, "call yamltext.Marshal", nil},
	{`NoOptDefVal [!=]=`, `if f.NoOptDefVal == "" {`, "call token.TakesValue", []string{"internal/cmdline/token/token.go"}},
	{`Line\.Words`, `words := a.Line.Words`, "ask cobra, or Invocation.Parsed", []string{"catalog.go", "internal/cli/parse_line.go", "internal/cli/complete.go", "internal/cli/usage.go"}},
}

func TestCommandSourceFilesMatchNoForbiddenRegexp(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	sources := map[string]string{}
	err := fs.WalkDir(os.DirFS("."), ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		sources[path] = string(text)
		return err
	})
	require.NoError(t, err)
	require.GreaterOrEqual(t, len(sources), 100, "number of source files read")

	for _, s := range forbiddenPatterns {
		pattern := regexp.MustCompile(s.pattern)
		assert.Regexp(t, pattern, s.sample, "the pattern should match its own sample")
		for _, path := range s.allowed {
			assert.True(t, pattern.MatchString(sources[path]), "unused exception: cmd/%s does not match %s", path, pattern)
		}

		for path, text := range sources {
			if found := pattern.FindString(text); found != "" && !slices.Contains(s.allowed, path) {
				t.Errorf("cmd/%s contains %q; %s instead", path, found, s.instead)
			}
		}
	}
}

func TestCommandsReferOnlyToHelpTopicsThatExist(t *testing.T) {
	t.Parallel()

	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		for _, name := range spec.Of(c).Topics {
			if !slices.ContainsFunc(topics, func(t topic) bool { return t.name == name }) {
				t.Errorf("%s: the topic %q is not in cmd/help_topics.go", sourceOf(c.CommandPath()), name)
			}
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}

	check(Tree())
}
