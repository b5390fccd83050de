package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func treeFor(line string) *cobra.Command {
	a := cli.New(nil, nil, nil, func(string) string { return "" }, newRoot)
	a.Line.Words = strings.Fields(line)
	return newRoot(a)
}

func hasCommand(root *cobra.Command, name string) bool {
	return slices.ContainsFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == name })
}

func TestLazyLoadingOfCommandsDoesNotChangeUsageText(t *testing.T) {
	t.Parallel()
	whole := treeFor("")
	for _, e := range allCommands() {
		alone, _, _ := treeFor(e.Name).Find([]string{e.Name})
		inWhole, _, _ := whole.Find([]string{e.Name})
		if assert.Equal(t, e.Name, alone.Name(), "name of the command built from the catalog entry") {
			assert.Equal(t, inWhole.UsageString(), alone.UsageString(), "usage of %s when it is built alone", e.Name)
		}
	}
}

func TestStartupConstructsOnlyTheInvokedSubcommand(t *testing.T) {
	t.Parallel()
	for line, only := range map[string]string{
		"get /a": "get", "-z du get /a": "get", "--servers=du -y --quiet get /a": "get", "--context du lock run /l -- du": "lock",
		"deleteall /a": "rm", "version": "version",
		"help get": "", "gte /a": "", "cat /a": "", "__complete get": "", "--help get": "", "-yz get ls": "ls", "-w 5 lock run": "lock", "--id get lock run": "lock", "-- get": "", "-z get": "",
	} {
		root := treeFor(line)
		assert.Equal(t, only == "", hasCommand(root, "du"), "whether %q builds the full command tree", line)
		if only != "" {
			assert.True(t, hasCommand(root, only), "%q should build the command %s", line, only)
		}
	}
}
