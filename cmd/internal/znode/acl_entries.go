package znode

import (
	"context"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/aclparse"
	"github.com/zooctl/zooctl/internal/wire"
)

// parseACL reads entries of an access control list, and hashes the passwords of digest identities.
func parseACL(ctx context.Context, a *cli.App, cmd *cobra.Command, lists []string) ([]wire.ACL, error) {
	entries, err := aclparse.ParseLists(lists, passwordReader(ctx, a), a.IO.ErrorWarning)
	if err != nil {
		return nil, aclParseFailure(cmd, "", err)
	}
	return entries, nil
}

// passwordReadError wraps a failure to read a password, which already carries an exit code and hint.
type passwordReadError struct{ error }

func passwordReader(ctx context.Context, a *cli.App) aclparse.PasswordFunc {
	return func(user, where string) (string, error) {
		password, err := a.Sessions.Password(ctx, user, where)
		if err != nil {
			return "", passwordReadError{err}
		}
		return password, nil
	}
}

// aclParseFailure adds an exit code and hint to an error from package aclparse. label is an optional message
// prefix, such as a flag name.
func aclParseFailure(cmd *cobra.Command, label string, err error) error {
	if unread, ok := errors.AsType[passwordReadError](err); ok {
		return unread.error
	}
	if typed, ok := errors.AsType[*aclparse.PasswordError](err); ok {
		return &cli.Failure{Op: cli.CommandName(cmd), Err: &cli.UsageError{Reason: label + typed.Error(), Hint: typed.Hint()}}
	}
	if errors.Is(err, aclparse.ErrInvalidEntry) {
		return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
	}
	return cli.UsageErrorf(cmd, "%s%v", label, err)
}

// parseIdentities parses SCHEME:ID arguments. label is an optional prefix for errors, such as a flag name.
func parseIdentities(a *cli.App, cmd *cobra.Command, label string, words []string) ([]aclparse.Identity, error) {
	var all []aclparse.Identity
	for _, word := range words {
		if !strings.Contains(word, ":") {
			return nil, cli.UsageErrorf(cmd, "%s%q is not SCHEME:ID, such as sasl:alice or world:anyone", label, word)
		}
		all = append(all, aclparse.ParseIdentity(word, passwordReader(cmd.Context(), a)))
	}
	return all, nil
}

// addMapACLFlag registers --map-acl. Parse its values with [parseACLMap].
func addMapACLFlag(cmd *cobra.Command, maps *[]string) {
	cmd.Flags().StringArrayVar(maps, "map-acl", nil, "`OLD=NEW`: replace the identity OLD with NEW in all ACLs; both are SCHEME:ID, as in 'acl rm' and 'acl set'; \"auth:\" means your --auth identity; may be repeated")
}

// parseACLMap parses the --map-acl values and returns a function that applies them to an ACL. It returns nil
// if there are none.
func parseACLMap(a *cli.App, cmd *cobra.Command, maps []string) (func([]wire.ACL) []wire.ACL, error) {
	if len(maps) == 0 {
		return nil, nil
	}
	var m aclparse.Map
	for _, text := range maps {
		if err := m.Add(text, passwordReader(cmd.Context(), a), a.IO.Selectors(cmd)); err != nil {
			return nil, aclParseFailure(cmd, "--map-acl: ", err)
		}
	}
	return m.Apply, nil
}
