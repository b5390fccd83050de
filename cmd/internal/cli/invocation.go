package cli

import (
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
)

// Invocation describes the command line being run.
type Invocation struct {
	shell *ShellState

	startedAt time.Time
	Words     []string
	parsed    token.Line // Words, tokenized
	cmd       *cobra.Command
	Ensemble  Ensemble // the ensemble selected by flags

	flags           *pflag.FlagSet // the global flags; nil until parsed
	authFlagsScope  Ensemble       // if set, authentication and TLS flags apply only to this ensemble
	writesConfirmed bool           // the user has confirmed the command's writes
}

// boundFlags returns the connection flags that this invocation was given, such as --auth, with the ensemble that they
// belong to. The commands of a shell inherit these flags. If the shell was started for a named ensemble, the flags are
// bound to it, so that its credentials are not sent to another ensemble after 'use'. Unbound flags apply to every
// ensemble.
func (in *Invocation) boundFlags() target.BoundFlags {
	return target.BoundFlags{Settings: explicitConnectionFlags(in.flags), For: in.authFlagsScope}
}

// Parsed returns the tokenized command line. Most commands need only cobra's parsed flags.
func (in *Invocation) Parsed() token.Line { return in.parsed }
