package znode

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/ops/acl"
)

func newACLAdd(a *cli.App) *cobra.Command {
	return setUpACLCommand(a, &cobra.Command{
		Use:        "add PATH ENTRY…",
		SuggestFor: []string{"grant", "allow"},
		Short:      "Add entries to the ACL of a znode",
		Long: `Add entries to the ACL of a znode, and keep the other entries.

A new entry replaces any existing entry for the same identity. See 'zooctl help acl' for the ENTRY
syntax.

An auth entry is only added and replaces nothing, so it cannot reduce your permissions. To replace
your own entry, specify your identity, as in digest:USER:@FILE:ra, or use 'acl set'.`,
		Example: `  zooctl acl add /app ip:10.0.0.0/8:r
  zooctl acl add -r /app digest:bob:@password:rw`,
		Annotations: spec.Writes(spec.Pattern, spec.Word.OneOrMore(), spec.UsesMutationPipeline, spec.IfEmpty("no ACL would change"), spec.ChecksVersion),
	}, acl.Add)
}
