package cmd

import (
	"slices"
	"sync"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/admin"
	"github.com/zooctl/zooctl/cmd/internal/browse"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cluster"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/internal/coord"
	"github.com/zooctl/zooctl/cmd/internal/repl"
	"github.com/zooctl/zooctl/cmd/internal/work"
	"github.com/zooctl/zooctl/cmd/internal/zkcli"
	"github.com/zooctl/zooctl/cmd/internal/znode"
)

// builtinCatalog lists the commands of this package, except help, which newRoot always adds.
var builtinCatalog = catalog.List{{Name: "completion", New: newCompletion}, {Name: "version", New: newVersion}}

func allCommands() catalog.List {
	return slices.Concat(znode.Catalog, coord.Catalog, work.Catalog, cluster.Catalog, admin.Catalog, repl.Catalog, browse.Catalog, zkcli.Catalog, builtinCatalog)
}

// completionIndex maps each alias and simple shell built-in to the commands that are needed to complete its
// arguments. It saves the shell from building all commands for every key.
var completionIndex = sync.OnceValue(func() map[string]catalog.List {
	a := cli.New(nil, nil, nil, func(string) string { return "" }, nil)
	index := map[string]catalog.List{}
	for _, entry := range allCommands() {
		for _, alias := range entry.New(a).Aliases {
			index[alias] = catalog.List{entry}
		}
	}

	for _, builtin := range repl.ShellCommands(a) {
		if builtin.ValidArgsFunction == nil { // a custom function may look up other commands
			index[builtin.Name()] = nil
		}
	}

	return index
})

// commandsFor returns the top-level commands to build for the current command line. If the line starts with a
// command's exact name, only that command is needed. For any other word, such as help, an alias or a typo, it
// returns all commands.
func commandsFor(a *cli.App, root *cobra.Command) catalog.List {
	all := allCommands()
	words := a.Line.Words
	completing := len(words) > 1 && words[0] == cobra.ShellCompRequestCmd
	if completing {
		words = words[1 : len(words)-1] // the last word is incomplete
	}

	at := token.CommandWordIndex(root, words)
	if at < 0 || guess.NeedsOtherCommands(words[at:]) {
		return all
	}

	name := zkcompat.NativeWords(words[at])[0]
	if completing && a.Shell.Interactive {
		if needed, ok := completionIndex()[name]; ok {
			return needed
		}
	}

	if i := slices.IndexFunc(all, func(e catalog.Entry) bool { return e.Name == name }); i >= 0 {
		return all[i : i+1]
	}
	return all
}
