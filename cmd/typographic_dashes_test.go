package cmd

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

func TestEveryPathArgumentRejectsAFlagWithATypographicDash(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		for i, arg := range spec.Of(c).Args {
			if arg.Kind == spec.Word {
				continue
			}

			words := commandLineWithArg(c, i, "\u2014quiet")
			var stderr strings.Builder
			status, args, _ := resolveArguments(t, noEnsemble, &stderr, words)
			assert.Equal(t, exit.Usage, status, "exit code of %q", words)
			assert.Nil(t, args, "%q should be rejected before the command runs", words)
			assert.Contains(t, stderr.String(), "type --quiet for the flag", "stderr of %q", words)
		}
	})
}

func TestOnlyFlagsCountAsSpelledWithTypographicDashes(t *testing.T) {
	t.Parallel()
	env := inProcessEnv(t.TempDir())
	env["ZOOCTL_SERVERS"] = clustertest.Start(t, 1)

	for word, want := range map[string]string{
		"\u2014dry-run":       "--dry-run",
		"\u2013dry-run":       "--dry-run",
		"\u2013\u2013dry-run": "--dry-run",
		"\u2013-dry-run":      "--dry-run",
		"\u2011dry\u2011run":  "--dry-run",
		"\u2212f":             "-f",
		"\u2013rf":            "-rf",
		"\u2013ro":            "-ro",
		"\u2014version=3":     "--version",
		"\u2014context":       "--context",

		"\u2014":          "",
		"\u2013draft":     "",
		"\u2014dry-rnu":   "",
		"\u2014older":     "", // a flag of another command
		"\u2013for":       "", // -o takes a value
		"\u2013\u00e9":    "",
		"dry\u2013run":    "",
		"force":           "",
		"./\u2014dry-run": "",
		"/\u2014dry-run":  "",
	} {
		var stderr strings.Builder
		status, args, _ := resolveArguments(t, env, &stderr, []string{"rm", "/app", word})
		if want == "" {
			assert.Equal(t, exit.OK, status, "exit code of rm /app %s: %s", word, &stderr)
			assert.Len(t, args, 2, "arguments of rm /app %s", word)
			continue
		}

		assert.Equal(t, exit.Usage, status, "exit code of rm /app %s", word)
		assert.Contains(t, stderr.String(), "type "+want+" for the flag", "stderr of rm /app %s", word)
	}
}
