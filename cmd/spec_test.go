package cmd

import (
	"bytes"
	"context"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// inProcessEnv returns the environment for commands that run in the test process. These tests cannot use
// package cmdtest, because it imports this package.
func inProcessEnv(home string) map[string]string {
	return map[string]string{"HOME": home, "AppData": home, "LocalAppData": home, "ZOOCTL_CONNECT_TIMEOUT": testwait.Timeout.String()}
}

// runLine runs a command line in this process and returns its exit code and combined output.
func runLine(t *testing.T, env map[string]string, words ...string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	var out, errs bytes.Buffer
	a := cli.New(cli.NoInput, &out, &errs, func(name string) string { return env[name] }, newRoot)
	defer a.Shell.Close()

	status := a.Run(ctx, words)
	assert.NoError(t, ctx.Err(), "%q should return before the timeout", words)
	return status, out.String() + errs.String()
}

// placeholders maps each placeholder in the help text to the argument kinds that it may represent.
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

func TestPlaceholdersInHelpTextMatchArgumentTypes(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		declared := spec.Of(c)
		for i, word := range strings.Fields(c.Use)[1:] {
			if strings.HasPrefix(strings.TrimPrefix(word, "["), "-") {
				break
			}
			if kind := declared.KindAt(i); !fitsPlaceholder(kind, word) {
				t.Errorf("%s: the placeholder %s does not match the declared argument kind %c", c.CommandPath(), word, kind)
			}
		}

		assert.Equal(t, spec.Has(c, spec.Program), strings.Contains(c.Use, "-- CMD"),
			"the usage of %s should contain '-- CMD' exactly if it declares spec.Program", c.CommandPath())
		c.Flags().VisitAll(func(f *pflag.Flag) {
			if name, _ := pflag.UnquoteUsage(f); f.Value.Type() == "string" && !fitsPlaceholder(spec.KindOf(f), name) {
				t.Errorf("%s: --%s %s needs spec.FileVar or spec.ZnodeVar, or another placeholder", c.CommandPath(), f.Name, name)
			}
		})
	})
}

func TestEveryConnectionSettingHasFlag(t *testing.T) {
	t.Parallel()
	flags := Tree().PersistentFlags()
	for _, name := range target.SettingFlags() {
		assert.NotNil(t, flags.Lookup(name), "global flag --%s", name)
	}
}

func TestEveryCommandRejectsWrongArgumentCount(t *testing.T) {
	t.Parallel()
	env := inProcessEnv(t.TempDir())
	env["ZOOCTL_CONTEXT"] = "none"

	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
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
			line := append(strings.Fields(cli.CommandName(c)), slices.Repeat([]string{"/x"}, n)...)
			status, out := runLine(t, env, line...)
			assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
			assert.Contains(t, out, "argument", "output of %q", line)
		}
	})
}

func TestCompletionOffersAllowedValuesOfEveryFlag(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	seen := 0
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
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

	assert.GreaterOrEqual(t, seen, 20, "number of flags with a fixed set of values")

	_, out := runLine(t, nil, "__complete", "pool", "ls", "/p", "--state", "ready,de")
	assert.Regexp(t, "^ready,dead\n:", out, "completion of the second item in a comma-separated list")
}
