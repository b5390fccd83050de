package cmd

import (
	"path/filepath"
	"strings"
	"testing"
	"unicode"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// TestTree checks the help, the annotations and the script of every command.
func TestTree(t *testing.T) {
	t.Parallel()
	seen := 0
	each(Tree(), func(c *cobra.Command) {
		seen++
		t.Run(c.CommandPath(), func(t *testing.T) {
			if r := []rune(c.Short); len(r) == 0 || !unicode.IsUpper(r[0]) || strings.HasSuffix(c.Short, ".") {
				t.Errorf("Short = %q: want a capital first and no full stop last", c.Short)
			}
			if purpose := splitDescription(c.Long).purpose; !strings.HasSuffix(purpose, ".") || len(purpose) > 2*defaultHelpWidth {
				t.Error("Long must open with a paragraph of one or two lines on what the command is for")
			}
			if n := strings.Count(c.Example, "\n"); n < 1 {
				t.Error("Example must have two lines")
			}
			if !spec.DeclaresArgs(c) {
				t.Error("Annotations must come from spec.Reads, MayWrite, Writes or Local")
			}
			c.LocalFlags().VisitAll(func(f *pflag.Flag) {
				if name, _ := pflag.UnquoteUsage(f); !f.Hidden && (strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) || (name != "" && name == f.Value.Type())) {
					t.Errorf("--%s: the usage must name its value in backquotes, in ASCII: %q", f.Name, name)
				}
			})
			for _, code := range spec.Of(c).ExitCodes {
				if !known(code) {
					t.Errorf("exit code %d is in no table", code)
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
	if seen < 20 {
		t.Errorf("only %d commands were looked at", seen)
	}
}

func known(code int) bool {
	for _, c := range exit.Meanings {
		if c.Code == code {
			return true
		}
	}
	return false
}

// each calls f for every command that runs by itself.
func each(c *cobra.Command, f func(*cobra.Command)) {
	for _, sub := range c.Commands() {
		each(sub, f)
	}
	if c.HasParent() && c.Runnable() && !spec.Has(c, spec.Group) {
		f(c)
	}
}

// TestGlobalLetters keeps the letters of zkCli.sh free for the commands: no global
// flag uses another letter than these.
func TestGlobalLetters(t *testing.T) {
	t.Parallel()
	var letters string
	Tree().PersistentFlags().VisitAll(func(f *pflag.Flag) { letters += f.Shorthand })
	if letters != "oyz" && letters != "ozy" {
		t.Errorf("global letters are %q", letters)
	}
}
