package cmd

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/admin"
	"github.com/zooctl/zooctl/cmd/browse"
	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/cluster"
	"github.com/zooctl/zooctl/cmd/coord"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/catalog"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/zkcompat"
	"github.com/zooctl/zooctl/cmd/repl"
	"github.com/zooctl/zooctl/cmd/work"
	"github.com/zooctl/zooctl/cmd/zkcli"
	"github.com/zooctl/zooctl/cmd/znode"
)

// builtinCatalog lists the commands of this package, except help, which newRoot always adds.
var builtinCatalog = catalog.List{{Name: "completion", New: newCompletion}, {Name: "version", New: newVersion}}

func allCommands() catalog.List {
	return slices.Concat(znode.Catalog, coord.Catalog, work.Catalog, cluster.Catalog, admin.Catalog, repl.Catalog, browse.Catalog, zkcli.Catalog, builtinCatalog)
}

// commandsFor returns the top-level commands to build for the current command line. If the line starts with a
// command's exact name, only that command is needed. For any other word, such as help, an alias or a typo, it
// returns all commands.
func commandsFor(a *cli.App, root *cobra.Command) catalog.List {
	all := allCommands()
	at := token.CommandWordIndex(root, a.Line.Words)
	if at < 0 || guess.NeedsOtherCommands(a.Line.Words[at:]) {
		return all
	}
	name := zkcompat.NativeWords(a.Line.Words[at])[0]
	if i := slices.IndexFunc(all, func(e catalog.Entry) bool { return e.Name == name }); i >= 0 {
		return all[i : i+1]
	}
	return all
}
