package znode

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/ops/wire"
)

// parseACL reads entries of an access control list, and hashes the passwords of digest identities.
func parseACL(ctx context.Context, a *cli.App, cmd *cobra.Command, lists []string) ([]wire.ACL, error) {
	var entries []wire.ACL
	for _, list := range lists {
		for _, text := range target.SplitACL(list) {
			e, err := ops.ParseACL(text)
			if err != nil {
				return nil, cli.UsageErrorf(cmd, "%v", err)
			}
			if e.Scheme == "digest" {
				if e.ID, err = digestID(ctx, a, cmd, e.ID); err != nil {
					return nil, err
				}
			}
			entries = append(entries, e)
		}
	}
	return entries, nil
}

// digestID returns the id of a digest identity: id itself if it has the hash already, or else with that of
// the password that it names.
func digestID(ctx context.Context, a *cli.App, cmd *cobra.Command, id string) (string, error) {
	user, secret, _ := strings.Cut(id, ":")
	switch {
	case target.IsHash(secret):
		return id, nil
	case user == "":
		return "", cli.UsageErrorf(cmd, "digest: the user is missing")
	case secret != "" && !strings.HasPrefix(secret, "@") && !strings.HasPrefix(secret, "env:"):
		return "", &cli.Failure{Op: cli.CommandName(cmd), Err: &cli.UsageError{
			Reason: "a password has no place on a command line", Hint: "give digest:" + user + ":@FILE, digest:" + user + ":env:VAR, or digest:" + user + " alone to be asked for it",
		}}
	}
	password, err := a.Password(ctx, user, secret)
	return ops.DigestID(user, password), err
}
