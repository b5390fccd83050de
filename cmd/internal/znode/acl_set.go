package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/internal/wire"
)

func newACLSet(a *cli.App) *cobra.Command {
	return setUpACLCommand(a, &cobra.Command{
		Use:   "set PATH ENTRY…",
		Short: "Replace the ACL of a znode",
		Long: `Replace the whole ACL of a znode.

'zooctl help acl' explains ENTRY. One argument may hold several entries, separated by commas or
newlines, so you can pass the output of 'acl get'.`,
		Example: `  zooctl acl set /app world:anyone:r auth::cdrwa
  zooctl acl set -r /app digest:bob:@password`,
		Annotations: spec.Writes(spec.Pattern, spec.Word.OneOrMore(), spec.UsesMutationPipeline, spec.IfEmpty("no ACL would change"), spec.ChecksVersion),
	}, acl.Replace)
}

// setUpACLCommand sets up the flags and RunE of a command that changes ACLs. edit receives the entries from the
// command line.
func setUpACLCommand(a *cli.App, cmd *cobra.Command, edit func([]wire.ACL) acl.Edit) *cobra.Command {
	var aclOpts aclFlags
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		entries, err := parseACL(cmd.Context(), a, cmd, args[1:])
		if err != nil {
			return err
		}
		return changeACLs(a, cmd, a.Shell.Paths(args[:1]), aclOpts, edit(entries))
	}
	aclOpts.register(cmd)
	return cmd
}
