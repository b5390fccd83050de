package znode

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/internal/ops/acl"
	"github.com/zooctl/zooctl/internal/wire"
	"github.com/zooctl/zooctl/internal/zk/selector"
)

func newACLRm(a *cli.App) *cobra.Command {
	var aclOpts aclFlags
	cmd := &cobra.Command{
		Use:        "rm PATH SCHEME:ID…",
		SuggestFor: []string{"remove", "delete", "del", "revoke", "deny"},
		Short:      "Remove an identity from the ACL of a znode",
		Long: `Remove an identity from the ACL of a znode.

digest:bob matches all of bob's entries, regardless of password. zooctl reports on stderr any
identity that is not in the ACLs. The last entry of an ACL cannot be removed, because ZooKeeper
rejects an empty ACL.`,
		Example: `  zooctl acl rm /app world:anyone
  zooctl acl rm -r /app digest:bob`,
		Annotations: spec.Writes(spec.Pattern, spec.Word.OneOrMore(), spec.UsesMutationPipeline, spec.IfEmpty("no ACL would change"), spec.ChecksVersion),
		RunE: func(cmd *cobra.Command, args []string) error {
			ids, err := parseIdentities(a, cmd, "", args[1:])
			if err != nil {
				return err
			}
			return changeACLs(a, cmd, a.Shell.Paths(args[:1]), aclOpts, removeIdentitiesEdit(a.IO.Selectors(cmd), ids))
		},
	}

	aclOpts.register(cmd)

	return cmd
}

// removeIdentitiesEdit returns an edit that removes ids from an ACL. It records matches in tally, which later
// warns about identities that were never found.
func removeIdentitiesEdit(tally *selector.Tally, ids []aclparse.Identity) acl.Edit {
	var spellings []string
	hits := make([]*selector.Selector, len(ids))
	for i, id := range ids {
		spellings = append(spellings, id.StoredForms()...)
		hits[i] = tally.Add(fmt.Sprintf("warning: acl rm removes nothing for '%v', because none of the selected znodes has that identity in its ACL", id))
	}

	remove := acl.Remove(spellings)
	return func(old []wire.ACL) ([]wire.ACL, error) {
		for i, id := range ids {
			// An identity that causes an error, such as one with permissions appended, needs no warning as well.
			_, err := acl.Remove(id.StoredForms())(old)
			if err != nil || slices.ContainsFunc(old, id.Matches) {
				hits[i].Hit()
			}
		}
		return remove(old)
	}
}
