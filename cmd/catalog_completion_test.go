package cmd

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
)

func TestTabCompletionDoesNotInitializeUnrelatedSubcommands(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"get", "cat", "cd", "lock"} {
		a := cli.New(nil, nil, nil, func(string) string { return "" }, newRoot)
		a.Shell.InShell, a.Shell.Interactive = true, true
		a.Line.Words = []string{cobra.ShellCompRequestCmd, name, "/a"}
		root := newRoot(a)
		for word, want := range map[string]bool{name: true, "du": false} {
			found, _, _ := root.Find([]string{word})
			assert.Equal(t, want, found != root, "whether completing %s builds %s", name, word)
		}
	}
}
