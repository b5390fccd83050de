package locationflags

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/seed"
	"github.com/zooctl/zooctl/localcluster"
)

// AddSeedFlags registers --seed and --at on cmd.
func AddSeedFlags(cmd *cobra.Command) {
	spec.SourceVar(cmd.Flags(), new(string), "seed", "", "load the initial znodes from `LOCATION`")
	AddAtFlag(cmd)
}

// HasSeed reports whether --seed was given.
func HasSeed(cmd *cobra.Command) bool { return cmd.Flags().Changed("seed") }

// OpenSeed calls [seed.Open] on the value of --seed. Without the flag it returns an empty seed.
func OpenSeed(ctx context.Context, a *cli.App, cmd *cobra.Command, wanted *localcluster.Spec) (*seed.Seed, error) {
	name, _ := cmd.Flags().GetString("seed") // AddSeedFlags has defined it
	switch {
	case !HasSeed(cmd) && cmd.Flags().Changed("at"):
		return nil, cli.UsageErrorf(cmd, "--at requires --seed disk:DIR")
	case !HasSeed(cmd):
		return &seed.Seed{}, nil
	case name == "":
		return nil, cli.UsageErrorf(cmd, "--seed is empty: expected a file, a directory, CONTEXT:/PATH or disk:DIR")
	}
	return seed.Open(ctx, Env(a, cmd), name, wanted)
}
