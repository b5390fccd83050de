package cmd

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

func TestEveryCommandHasWellFormedHelp(t *testing.T) {
	t.Parallel()

	seen := 0
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		seen++
		assert.Regexp(t, `^\p{Lu}`, c.Short, "Short must start with a capital letter")
		assert.NotRegexp(t, `\.$`, c.Short, "Short must not end with a full stop")

		purpose := splitDescription(c.Long).purpose
		assert.Regexp(t, `\.$`, purpose, "Long must start with a sentence that states the command's purpose")
		assert.LessOrEqual(t, len(purpose), 2*defaultHelpWidth, "the first paragraph of Long must fit on two lines")
		assert.Contains(t, c.Example, "\n", "Example must have at least two lines")

		if spec.Of(c).Access == spec.AccessNone {
			t.Error("Annotations must come from spec.Reads, MayWrite, Writes or Local")
		}

		c.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if name, _ := pflag.UnquoteUsage(f); !f.Hidden && (strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) || (name != "" && name == f.Value.Type())) {
				t.Errorf("--%s: the usage must name its value in backquotes, in ASCII: %q", f.Name, name)
			}
		})

		for _, code := range spec.Of(c).ExitCodes {
			if !isDocumentedExitCode(code) {
				t.Errorf("the declared exit code %d is missing from exit.Meanings", code)
			}
		}
	})

	assert.GreaterOrEqual(t, seen, 20, "number of commands checked")
}

func TestEveryCommandHasATestScript(t *testing.T) {
	t.Parallel()

	forEachCommand(Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		script := "testdata/script/" + strings.ReplaceAll(name, " ", "_") + ".txtar"

		switch file := findInPackages(script); {
		case file == "":
			t.Errorf("%s has no test script: create %s", name, path.Join(path.Dir(sourceOf(name)), script))
		case testkind.IsSlowScript(t, "../"+file):
			t.Errorf("%s must be in the fast tier, which covers every command", file)
		}
	})
}

// 'make check-command' sets ZOOCTL_TEST_COMMAND. The other tests cannot see a command that is not in the tree.
func TestCommandUnderCheckIsRegistered(t *testing.T) {
	t.Parallel()
	name := cmp.Or(os.Getenv("ZOOCTL_TEST_COMMAND"), "lock run")

	c, _, _ := Tree().Find(strings.Fields(name))
	switch {
	case c.HasParent() && cli.CommandName(c) == name:
	case c.HasParent() && c.HasSubCommands():
		t.Errorf("%q is not a command: check the name, or register it in %s", name, sourceOf(c.CommandPath()))
	default:
		t.Errorf("%q is not a command: check the name, or register it in the Catalog of its package", name)
	}
}

// checkEachCommand runs check in a subtest for every command. A failed subtest names the command's source file.
func checkEachCommand(t *testing.T, check func(*testing.T, *cobra.Command)) {
	t.Helper()

	forEachCommand(Tree(), func(c *cobra.Command) {
		name := cli.CommandName(c)
		t.Run(name, func(t *testing.T) {
			check(t, c)
			if t.Failed() {
				t.Logf("edit %s", sourceOf(name))
			}
		})
	})
}

// sourceOf returns the file that declares a command or a help topic, relative to the repository.
func sourceOf(name string) string {
	name = strings.TrimPrefix(name, "zooctl ")
	if slices.ContainsFunc(topics, func(t topic) bool { return t.name == name }) {
		return "cmd/help_topics.go"
	}

	// Some small subcommands are in their parent's file.
	parent, _, _ := strings.Cut(name, " ")
	return cmp.Or(findInPackages(strings.ReplaceAll(name, " ", "_")+".go"), findInPackages(parent+".go"), "the file of "+name)
}

// findInPackages looks for a file in the packages that have test scripts. It returns the path relative to the
// repository, or "".
func findInPackages(file string) string {
	scriptDirs, _ := filepath.Glob("internal/*/testdata/script")
	for _, scripts := range append(scriptDirs, "testdata/script") {
		name := path.Join(filepath.ToSlash(scripts), "../..", file)
		if _, err := os.Stat(name); err == nil {
			return "cmd/" + name
		}
	}
	return ""
}

func isDocumentedExitCode(code int) bool {
	for _, c := range exit.Meanings {
		if c.Code == code {
			return true
		}
	}
	return false
}

// forEachCommand calls f for every runnable command under c, except those that only group subcommands.
func forEachCommand(c *cobra.Command, f func(*cobra.Command)) {
	for _, sub := range c.Commands() {
		forEachCommand(sub, f)
	}
	if c.HasParent() && c.Runnable() && !spec.Has(c, spec.Group) {
		f(c)
	}
}

// TestOnlyThreeGlobalFlagsHaveShorthands checks that -o, -y and -z are the only global one-letter flags. Individual
// commands need the other letters for compatibility with zkCli.sh.
func TestOnlyThreeGlobalFlagsHaveShorthands(t *testing.T) {
	t.Parallel()
	var letters string
	Tree().PersistentFlags().VisitAll(func(f *pflag.Flag) { letters += f.Shorthand })
	assert.Contains(t, []string{"oyz", "ozy"}, letters, "shorthands of the global flags")
}
