package cmd

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/admin"
	"github.com/zooctl/zooctl/cmd/browse"
	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/cluster"
	"github.com/zooctl/zooctl/cmd/coord"
	"github.com/zooctl/zooctl/cmd/internal/line/catalog"
	"github.com/zooctl/zooctl/cmd/internal/line/habits"
	"github.com/zooctl/zooctl/cmd/repl"
	"github.com/zooctl/zooctl/cmd/work"
	"github.com/zooctl/zooctl/cmd/zkcli"
	"github.com/zooctl/zooctl/cmd/znode"
)

func allCommands() catalog.List {
	return slices.Concat(znode.Catalog, coord.Catalog, work.Catalog, cluster.Catalog, admin.Catalog, repl.Catalog, browse.Catalog, zkcli.Catalog)
}

// commandsFor returns the command that the line of a names. A line with another word in that place, such as
// help, an alias or a typing error, gets all commands.
func commandsFor(a *cli.App, global *pflag.FlagSet) catalog.List {
	name := commandWord(global, a.Line.Words)
	if zk, known := habits.ZkCli(name); known {
		name = zk.Ours()[0]
	}
	if name == "version" {
		return nil // every tree has it
	}
	all := allCommands()
	if i := slices.IndexFunc(all, func(e catalog.Entry) bool { return e.Name == name }); i >= 0 {
		return all[i : i+1]
	}
	return all
}

// commandWord returns the first word after the global flags. It returns "" after any other flag, and after
// joined letters, since cobra then has to guess whether a value follows.
func commandWord(global *pflag.FlagSet, words []string) string {
	for i := 0; i < len(words); i++ {
		var flag *pflag.Flag
		word, _, hasValue := strings.Cut(words[i], "=")
		switch {
		case !strings.HasPrefix(word, "-"):
			return words[i]
		case strings.HasPrefix(word, "--"):
			flag = global.Lookup(word[2:])
		case len(word) == 2:
			flag = global.ShorthandLookup(word[1:])
		}
		if flag == nil {
			return ""
		}
		if !hasValue && flag.NoOptDefVal == "" {
			i++
		}
	}
	return ""
}
