package cmd

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

const nameOfCommand = `(\b(cmd|c|sub|parent|Parent\(\))\.(Name\(\)|CommandPath\(\)|Use\b)|CommandName\([\w.]+\))`

// shortcuts are code that bypasses the declarations of commands, with a sample and the files that may have it.
var shortcuts = []struct {
	pattern, sample, instead string
	allowed                  []string
}{
	{nameOfCommand + ` [!=]= "`, `if cmd.Name() == "push" {`, "declare it in the command's file", nil},
	{`switch .*` + nameOfCommand, `switch name := c.Name(); {`, "declare it in the command's file", nil},
	{`(Contains\(.+, |\w\[)` + nameOfCommand, `slices.Contains(names, CommandName(c))`, "declare it in the command's file", nil},
	{`yaml\.(NewEncoder|Marshal)\(`, `enc := yaml.NewEncoder(w)`, "call yamltext.Marshal", nil},
	{`NoOptDefVal [!=]=`, `if f.NoOptDefVal == "" {`, "call token.TakesValue", []string{"internal/cmdline/token/token.go"}},
	{`Line\.Words`, `words := a.Line.Words`, "ask cobra, or token.LineOf", []string{"catalog.go", "cli/parse_line.go", "cli/complete.go", "cli/usage.go"}},
}

func TestNoCodeBranchesOnNamesOrReadsTheRawLine(t *testing.T) {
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
	if err != nil || len(sources) < 100 {
		t.Fatalf("%d files were read: %v", len(sources), err)
	}
	for _, s := range shortcuts {
		pattern := regexp.MustCompile(s.pattern)
		if !pattern.MatchString(s.sample) {
			t.Errorf("%s does not find %s", s.pattern, s.sample)
		}
		for path, text := range sources {
			if found := pattern.FindString(text); found != "" && !slices.Contains(s.allowed, path) {
				t.Errorf("cmd/%s has %s: %s", path, found, s.instead)
			}
		}
	}
}

func TestDeclaredTopicsExist(t *testing.T) {
	t.Parallel()
	var check func(*cobra.Command)
	check = func(c *cobra.Command) {
		for _, name := range spec.Of(c).Topics {
			if !slices.ContainsFunc(topics, func(t topic) bool { return t.name == name }) {
				t.Errorf("%s refers to the topic %q, which does not exist", c.CommandPath(), name)
			}
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}
	check(Tree())
}
