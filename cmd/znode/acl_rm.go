package znode

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/line/spec"
	"github.com/zooctl/zooctl/ops/acl"
)

func newACLRm(a *cli.App) *cobra.Command {
	var which aclFlags
	cmd := &cobra.Command{
		Use:   "rm PATH SCHEME:ID…",
		Short: "Remove an identity from the ACL of a znode",
		Long: `Remove an identity from the ACL of a znode.

The last entry stays, because servers refuse an empty ACL.`,
		Example: `  zooctl acl rm /app world:anyone
  zooctl acl rm -r /app digest:bob`,
		Annotations: spec.Writes(spec.Pattern, spec.Word.OneOrMore(), spec.Gated, spec.IfEmpty("no ACL would change"), spec.ChecksVersion),
		RunE: func(cmd *cobra.Command, args []string) error {
			for _, id := range args[1:] {
				if !strings.Contains(id, ":") {
					return cli.UsageErrorf(cmd, "%q is not SCHEME:ID", id)
				}
			}
			return changeACLs(a, cmd, a.Paths(args[:1]), which, acl.Remove(args[1:]))
		},
	}
	which.add(cmd)
	return cmd
}
