package cli

import (
	"cmp"
	"context"
	"maps"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/watches"
	"github.com/zooctl/zooctl/ops"
)

// ZkCliFlag registers a zkCli.sh flag on cmd when running in a shell. The flag is hidden because the same
// help text is used outside the shell.
func ZkCliFlag(a *App, cmd *cobra.Command, value *bool, name, letter string) {
	if a.Shell.InShell {
		cmd.Flags().BoolVarP(value, name, letter, false, "")
		cmd.Flags().Lookup(name).Hidden = true
	}
}

// sessionsWith returns the shell's sessions with ensemble t, by cache key. There can be several, one for each
// combination of connection settings.
func (s *ShellState) sessionsWith(t *Target) map[string]*ops.Conn {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := maps.Clone(s.conns)
	maps.DeleteFunc(all, func(key string, _ *ops.Conn) bool { return !target.IsKeyOf(t, key) })
	return all
}

// EndSession closes the shell's sessions with the current ensemble and discards their watches and added
// identities.
func EndSession(ctx context.Context, a *App) (err error) {
	a.Shell.Watches.Remove(func(k watches.Key) bool { return k.Ensemble == a.Shell.Ensemble })

	t, err := a.Target(ctx)
	if err != nil {
		return err
	}
	credentialsOf(a).ForgetAdded(t)

	for key, conn := range a.Shell.sessionsWith(t) {
		a.Shell.storeConn(key, nil)

		detecting, cancel := context.WithTimeout(ctx, 2*time.Second)
		conn.DetectServers(detecting) // so that Close does not expect a reply from ClickHouse Keeper
		cancel()
		err = cmp.Or(err, conn.Close())
	}
	return err
}

// AddIdentity adds an identity to the shell's current and future sessions with the current ensemble. See
// [target.Credentials.Identity] for the format of secret.
func AddIdentity(a *App, cmd *cobra.Command, scheme, secret string) error {
	ctx, credentials := cmd.Context(), credentialsOf(a)
	t, err := a.Target(ctx)
	if err != nil {
		return err
	}

	id, err := credentials.Identity(ctx, scheme, secret)
	if err != nil {
		return err
	}

	// A server closes a session whose authentication fails, so try the identity on a separate session first.
	withIt := func(c *ops.Config) { c.Auth = append(c.Auth, id) }
	if err := a.DoApart(ctx, withIt, func(ctx context.Context, conn *ops.Conn) error { return conn.Sync(ctx, "/") }); err != nil {
		return err
	}

	credentials.Add(t, id)
	ctx, cancel := a.WithTimeout(ctx)
	defer cancel()
	for _, conn := range a.Shell.sessionsWith(t) {
		if !isSessionLost(conn) {
			err = cmp.Or(err, conn.AddAuth(ctx, id))
		}
	}
	return err
}
