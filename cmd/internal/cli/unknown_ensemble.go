package cli

import (
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/argument"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
)

// checkUnknownEnsembles questions NAME:/PATH and HOST:PORT/PATH arguments that are being treated as relative
// paths. Otherwise a write would silently go to the wrong ensemble, and a read that tolerates missing znodes
// would hide the mistake.
func (c *argumentChecker) checkUnknownEnsembles(cmd *cobra.Command) (err error) {
	declared := spec.Of(cmd)
	loadsTree := spec.Has(cmd, spec.ReadsInput) && (declared.KindAt(0) == spec.Source || declared.KindAt(0) == spec.File)
	writes := declared.Access != spec.AccessLocal && declared.Access != spec.AccessRead && !spec.OnlyReads(cmd)

	for i, arg := range ownArguments(cmd) {
		prefix, path, found := argument.CutEnsemble(arg)
		switch {
		case err != nil, !found, target.RedactServers(prefix) != prefix: // a warning would repeat a password
		case !declared.KindAt(i).IsZnode(), strings.Contains(prefix, "*"), c.shell.Background:
		case (loadsTree || writes) && c.shell.Dir == "/" && !strings.HasSuffix(prefix, ":"):
			err = c.checkAddressAsTarget(cmd, prefix, path, loadsTree)
		case declared.Access == spec.AccessRead && c.sessions.isMissing(cmd, c.shell.Path(prefix)):
			err = c.reportMissingPrefix(cmd, prefix, arg)
		}
	}
	return err
}

// checkAddressAsTarget warns about a write to HOST:PORT/PATH. Service registries have such names, so it rejects
// the write only for a command that loads a tree, and only if the znode /HOST:PORT is not known to exist.
func (c *argumentChecker) checkAddressAsTarget(cmd *cobra.Command, address, path string, loadsTree bool) error {
	arg := address + path
	reason := arg + " is the znode " + c.shell.Path(arg) + " in the current ensemble, not a path on the server " + address
	hint := "to use that server, write -z " + address + " " + path + "; if you mean the znode, write ./" + arg
	if loadsTree {
		if exists, _ := c.sessions.znodeExists(cmd, c.shell.Path(address)); !exists {
			return &Failure{Op: CommandName(cmd), Err: &UsageError{Reason: reason, Hint: hint}}
		}
	}
	c.io.ErrorWarning(Label(CommandName(cmd), "") + reason + "; " + hint)
	return nil
}

// reportMissingPrefix warns about a read whose prefix is neither a context nor a znode.
func (c *argumentChecker) reportMissingPrefix(cmd *cobra.Command, prefix, arg string) error {
	reason := "there is no context (saved connection) for the prefix '" + prefix + "', so zooctl treats the whole argument as the znode " + c.shell.Path(arg)
	if gone, _ := cmd.Flags().GetBool("gone"); gone { // false also if the command lacks the flag
		return UsageErrorf(cmd, "%s; correct the context name, or specify the absolute path if you want --gone to wait for that znode", reason)
	}
	c.io.ErrorWarning(Label(CommandName(cmd), "") + reason + ", which does not exist")
	return nil
}

// isMissing reports whether the servers confirm that path does not exist.
func (s *Sessions) isMissing(cmd *cobra.Command, path string) bool {
	exists, err := s.znodeExists(cmd, path)
	return err == nil && !exists // the command itself will report an error or wait for the servers
}

func (s *Sessions) znodeExists(cmd *cobra.Command, path string) (bool, error) {
	ctx, cancel := s.WithTimeout(cmd.Context())
	defer cancel()
	conn, err := s.Conn(ctx)
	if err != nil {
		return false, err
	}
	_, exists, err := conn.Exists(ctx, path)
	return exists, err
}
