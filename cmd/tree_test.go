package cmd

import (
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestTreeHasHelpAndTestScriptForEveryCommand checks that every command has well-formed help, annotations and a test
// script.
func TestTreeHasHelpAndTestScriptForEveryCommand(t *testing.T) {
	t.Parallel()
	seen := 0
	forEachCommand(Tree(), func(c *cobra.Command) {
		seen++
		t.Run(c.CommandPath(), func(t *testing.T) {
			assert.Regexp(t, `^\p{Lu}`, c.Short, "Short must start with a capital letter")
			assert.NotRegexp(t, `\.$`, c.Short, "Short must not end with a full stop")
			purpose := splitDescription(c.Long).purpose
			assert.Regexp(t, `\.$`, purpose, "Long must start with a sentence that states the command's purpose")
			assert.LessOrEqual(t, len(purpose), 2*defaultHelpWidth, "the first paragraph of Long must fit on two lines")
			assert.Contains(t, c.Example, "\n", "Example must have at least two lines")
			if !spec.DeclaresArgs(c) {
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
			name := strings.ReplaceAll(cli.CommandName(c), " ", "_")
			ofRoot, _ := filepath.Glob("testdata/script/" + name + ".txtar")
			ofGroups, _ := filepath.Glob("*/testdata/script/" + name + ".txtar")
			if scripts := append(ofRoot, ofGroups...); len(scripts) == 0 {
				t.Errorf("no script tests this command: its package needs testdata/script/%s.txtar", name)
			} else if testkind.IsSlowScript(t, scripts[0]) {
				t.Errorf("%s must be in the fast tier, which covers every command", scripts[0])
			}
		})
	})
	assert.GreaterOrEqual(t, seen, 20, "number of commands checked")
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
