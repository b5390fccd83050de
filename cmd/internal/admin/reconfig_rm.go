package admin

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/ops/members"
)

func newReconfigRm(a *cli.App) *cobra.Command {
	return reconfigCommand(a, &cobra.Command{
		Use:        "rm ID…",
		SuggestFor: []string{"remove", "delete"},
		Short:      "Remove servers from the ensemble",
		Long: `Remove servers from a running ensemble by ID. Run 'config' to see the IDs.

A removed server no longer votes, but keeps running until you stop it.`,
		Example: `  zooctl config
  zooctl reconfig rm 4`,
		Annotations: spec.Writes(spec.Word.OneOrMore()),
	}, removeMember)
}

func removeMember(change *members.Change, arg string) error {
	id, err := strconv.ParseInt(arg, 10, 64)
	if err != nil || id < 0 {
		return fmt.Errorf("%q is not a server ID; specify a number, such as 4", arg)
	}
	change.Remove(id)
	return nil
}
