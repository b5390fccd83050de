package cli

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/ops"
)

// ContextOfFlags builds a stored context from cmd's flags. File names are made absolute, since the context
// may be used from other directories.
func (s *Sessions) ContextOfFlags(cmd *cobra.Command) (config.Context, error) {
	flags := cmd.Flags()
	if !flags.Changed("servers") {
		return config.Context{}, UsageErrorf(cmd, "--servers is required")
	}
	servers, chroot, err := ops.ParseServers(s.line.Ensemble.Servers)
	if err != nil {
		return config.Context{}, UsageErrorf(cmd, "--servers %s: %v", target.RedactServers(s.line.Ensemble.Servers), err)
	}

	c := config.Context{Servers: servers, Chroot: chroot, ReadOnly: flags.Changed("read-only") && s.settings.readOnly}
	if flags.Changed("session-timeout") {
		c.SessionTimeout = config.Duration(s.settings.sessionTimeout)
	}
	if flags.Changed("connect-timeout") {
		c.ConnectTimeout = config.Duration(s.settings.connectTimeout)
	}

	err = explicitConnectionFlags(flags).StoreIn(&c)
	return c, err
}
