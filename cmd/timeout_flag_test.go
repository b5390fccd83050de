package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
)

func TestTimeoutLimitsWaitOnlyAfterCommandName(t *testing.T) {
	t.Parallel()
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		if !spec.HasWaitFlag(c) {
			return
		}

		name := cli.CommandName(c)
		wait := func(format string) string {
			return guess.Read(c.Root(), strings.Fields(strings.Replace(format, "CMD", name, 1))).Value("wait")
		}
		limit := "5s"
		if slices.Contains([]string{"health", "queue pop", "queue push"}, name) {
			limit = "" // these wait only with -w
		}

		for line, want := range map[string]string{
			"CMD --timeout 5s":              limit,
			"CMD --timeout=5s":              limit,
			"--timeout 1s CMD --timeout 5s": limit,
			"--timeout 5s CMD":              "",
			"CMD --timeout 0":               "",
			"CMD --timeout 0s":              "",
			"CMD --timeout 5s -w 1m":        "1m",
		} {
			assert.Equal(t, want, wait(line), "-w of %q for %s", line, name)
		}
	})
}
