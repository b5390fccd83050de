package cmd

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"gopkg.in/yaml.v3"

	"github.com/zooctl/zooctl/cmd/cli"
)

// TestDocsHaveThePlatforms checks the table of platforms against the builds of a release, and against the commands
// that need what only Unix has. scripts/platforms shows that Windows refuses such commands.
func TestDocsHaveThePlatforms(t *testing.T) {
	t.Parallel()
	var leased, held []string
	each(Tree(), func(c *cobra.Command) {
		if hasFlag("on-suspend")(c) {
			leased = append(leased, "`"+cli.CommandName(c)+"`")
		}
		if hasFlag("pid")(c) {
			held = append(held, "`"+cli.CommandName(c)+"`")
		}
	})
	built := builtProcessors(t)
	var b strings.Builder
	b.WriteString("| | Linux | macOS | Windows |\n|---|---|---|---|\n")
	fmt.Fprintf(&b, "| CPU architectures | %s | %s | %s |\n", strings.Join(built["linux"], ", "), strings.Join(built["darwin"], ", "), strings.Join(built["windows"], ", "))
	fmt.Fprintf(&b, "| Running a command with %s | yes | [yes, but child processes are tracked only by process group](jobs.md#limits) | no (use WSL) |\n", strings.Join(leased, ", "))
	fmt.Fprintf(&b, "| The `--pid` flag of %s | yes | yes | no (use WSL) |\n", strings.Join(held, ", "))
	b.WriteString("| Everything else, including the interactive shell, local clusters, the proxy and test fixtures | yes | yes | yes |\n")
	checkGenerated(t, "../docs/reference/platforms.md", b.String())
}

// builtProcessors returns the processors that a release is built for, by system.
func builtProcessors(t *testing.T) map[string][]string {
	t.Helper()
	text, err := os.ReadFile("../.goreleaser.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var release struct{ Builds []struct{ Targets []string } }
	if err := yaml.Unmarshal(text, &release); err != nil || len(release.Builds) == 0 {
		t.Fatalf("a release has no builds: %v", err)
	}
	built := make(map[string][]string)
	for _, target := range release.Builds[0].Targets {
		system, processor, _ := strings.Cut(target, "_")
		built[system] = append(built[system], processor)
	}
	return built
}
