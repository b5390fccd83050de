package cmd

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
)

// runLine runs a line in this process, and returns its exit code and all that it printed.
func runLine(t *testing.T, env map[string]string, words ...string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	var out, errs bytes.Buffer
	a := cli.New(cli.NoInput, &out, &errs, func(name string) string { return env[name] }, newRoot)
	defer a.Shell.Close()
	status := a.Run(ctx, words)
	if ctx.Err() != nil {
		t.Errorf("%q did not return by itself", words)
	}
	return status, out.String() + errs.String()
}

// placeholders are the words of usage lines and of the help of flags that promise a kind.
var placeholders = map[string][]spec.Kind{
	"PATH": {spec.Znode, spec.Pattern},
	"F":    {spec.File}, "FILE": {spec.File, spec.Source}, "DIR": {spec.File}, "LOCATION": {spec.Source},
	"FROM": {spec.Location}, "TO": {spec.Location}, "A": {spec.Location}, "B": {spec.Location},
}

func fitsPlaceholder(kind spec.Kind, placeholder string) bool {
	name, _, _ := strings.Cut(strings.Trim(placeholder, "[]…"), "|")
	if kinds, ok := placeholders[name]; ok {
		return slices.Contains(kinds, kind)
	}
	return kind == spec.Word
}

func TestHelpAgreesWithTheDeclaration(t *testing.T) {
	t.Parallel()
	each(Tree(), func(c *cobra.Command) {
		declared := spec.Of(c)
		for i, word := range strings.Fields(c.Use)[1:] {
			if strings.HasPrefix(strings.TrimPrefix(word, "["), "-") {
				break
			}
			if kind := declared.KindAt(i); !fitsPlaceholder(kind, word) {
				t.Errorf("%s: %s is declared as %c", c.CommandPath(), word, kind)
			}
		}
		if strings.Contains(c.Use, "-- CMD") != spec.Has(c, spec.Program) {
			t.Errorf("%s: the usage line and spec.Program disagree", c.CommandPath())
		}
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if name, _ := pflag.UnquoteUsage(f); f.Value.Type() == "string" && !fitsPlaceholder(spec.KindOf(f), name) {
				t.Errorf("%s: --%s %s needs spec.FileVar or spec.ZnodeVar, or another placeholder", c.CommandPath(), f.Name, name)
			}
		})
	})
}

func TestEverySettingOfAnEnsembleHasAFlag(t *testing.T) {
	t.Parallel()
	flags := Tree().PersistentFlags()
	for _, name := range target.SettingFlags() {
		if flags.Lookup(name) == nil {
			t.Errorf("there is no flag --%s", name)
		}
	}
}

func TestEveryCommandRefusesAWrongNumberOfArguments(t *testing.T) {
	t.Parallel()
	env := map[string]string{"HOME": t.TempDir(), "AppData": t.TempDir(), "LocalAppData": t.TempDir(), "ZOOCTL_CONTEXT": "none"}
	each(Tree(), func(c *cobra.Command) {
		if c.Args != nil || spec.Has(c, spec.Program|spec.ShellOnly) {
			return
		}
		least, most := spec.Of(c).ArgRange()
		counts := []int{least - 1}
		if most < math.MaxInt {
			counts = append(counts, most+1)
		}
		for _, n := range counts {
			if n < 0 {
				continue
			}
			words := append(strings.Fields(cli.CommandName(c)), slices.Repeat([]string{"/x"}, n)...)
			if status, out := runLine(t, env, words...); status != exit.Usage || !strings.Contains(out, "argument") {
				t.Errorf("%q: exit %d: %s", words, status, out)
			}
		}
	})
}

func TestEveryFlagCompletesItsChoices(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	seen := 0
	each(Tree(), func(c *cobra.Command) {
		c.Flags().VisitAll(func(f *pflag.Flag) {
			choices := spec.ChoicesOf(f)
			if name, _ := pflag.UnquoteUsage(f); choices == nil && (slices.Contains([]string{"LAYOUT", "ENGINE", "FORMAT", "STATES"}, name) || (strings.Contains(name, "|") && name == strings.ToLower(name))) {
				t.Errorf("%s: --%s %s needs spec.Choices", c.CommandPath(), f.Name, name)
			}
			if choices == nil {
				return
			}
			seen++
			for _, tail := range [][]string{{"--" + f.Name, ""}, {"--" + f.Name + "="}} {
				words := slices.Concat([]string{"__complete"}, strings.Fields(cli.CommandName(c)), tail)
				_, out := runLine(t, nil, words...)
				if offered, _, _ := strings.Cut(out, "\n:"); offered != strings.Join(choices, "\n") {
					t.Errorf("%q offers %q, want %q", words, offered, choices)
				}
			}
		})
	})
	if seen < 20 {
		t.Errorf("only %d flags have choices", seen)
	}
	if _, out := runLine(t, nil, "__complete", "pool", "ls", "/p", "--state", "ready,de"); !strings.HasPrefix(out, "ready,dead\n:") {
		t.Errorf("the second word of a list completes to %q", out)
	}
}
