package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
)

func treeFor(line string) *cobra.Command {
	a := cli.New(nil, nil, nil, func(string) string { return "" }, newRoot)
	a.Line.Words = strings.Fields(line)
	return newRoot(&a)
}

func hasCommand(root *cobra.Command, name string) bool {
	return slices.ContainsFunc(root.Commands(), func(c *cobra.Command) bool { return c.Name() == name })
}

func TestCommandBuiltAloneIsThatOfTheWholeTree(t *testing.T) {
	t.Parallel()
	whole := treeFor("")
	for _, e := range allCommands() {
		alone, _, _ := treeFor(e.Name).Find([]string{e.Name})
		inWhole, _, _ := whole.Find([]string{e.Name})
		if alone.Name() != e.Name {
			t.Errorf("the catalog's %q builds no command of that name", e.Name)
		} else if got, want := alone.UsageString(), inWhole.UsageString(); got != want {
			t.Errorf("%s alone:\n%s\nin the whole tree:\n%s", e.Name, got, want)
		}
	}
}

func TestLineBuildsOnlyTheCommandThatItNames(t *testing.T) {
	t.Parallel()
	for line, only := range map[string]string{
		"get /a": "get", "-z du get /a": "get", "--servers=du -y --quiet get /a": "get", "--context du lock run /l -- du": "lock",
		"deleteall /a": "rm", "version": "version",
		"help get": "", "gte /a": "", "cat /a": "", "__complete get": "", "--help get": "", "-yz get ls": "ls", "-w 5 lock run": "lock", "--id get lock run": "lock", "-- get": "", "-z get": "",
	} {
		root := treeFor(line)
		if hasCommand(root, "du") != (only == "") || (only != "" && !hasCommand(root, only)) {
			t.Errorf("%s: the tree has %d commands, want only %q", line, len(root.Commands()), only)
		}
	}
}
