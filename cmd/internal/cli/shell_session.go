package cli

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/ops"
)

// ZkCliFlag registers a zkCli.sh flag on cmd when running in a shell. The flag is hidden because the same
// help text is used outside the shell.
func (s *ShellState) ZkCliFlag(cmd *cobra.Command, value *bool, name, letter string) {
	if s.InShell {
		cmd.Flags().BoolVarP(value, name, letter, false, "")
		cmd.Flags().Lookup(name).Hidden = true
	}
}

// EndSession closes the shell's sessions with the current ensemble and discards their watches and added
// identities.
func (s *Sessions) EndSession(ctx context.Context) (err error) {
	s.shell.Watches.Remove(func(k watches.Key) bool { return k.Ensemble == s.shell.Ensemble })

	t, err := s.Target(ctx)
	if err != nil {
		return err
	}
	s.credentials().ForgetAdded(t)

	for key, conn := range s.shell.sessions.sessionsWith(t) {
		s.shell.sessions.storeConn(key, nil)

		detecting, cancel := context.WithTimeout(ctx, 2*time.Second)
		_ = conn.DetectServers(detecting) // so that Close does not expect a reply from ClickHouse Keeper
		cancel()
		err = cmp.Or(err, conn.Close())
	}
	return err
}

// AddIdentity adds an identity to the shell's current and future sessions with the current ensemble. See
// [target.Credentials.Identity] for the format of secret.
func (s *Sessions) AddIdentity(cmd *cobra.Command, scheme, secret string) error {
	ctx, credentials := cmd.Context(), s.credentials()
	t, err := s.Target(ctx)
	if err != nil {
		return err
	}

	id, err := credentials.Identity(ctx, scheme, secret)
	if err != nil {
		return err
	}

	// A server closes a session whose authentication fails, so try the identity on a separate session first.
	withIt := func(c *ops.Config) { c.Auth = append(c.Auth, id) }
	if err := s.DoApart(ctx, withIt, func(ctx context.Context, conn *ops.Conn) error { return conn.Sync(ctx, "/") }); err != nil {
		return err
	}

	credentials.Add(t, id)
	ctx, cancel := s.WithTimeout(ctx)
	defer cancel()
	for _, conn := range s.shell.sessions.sessionsWith(t) {
		if !isSessionLost(conn) {
			err = cmp.Or(err, conn.AddAuth(ctx, id))
		}
	}
	return err
}
