// Package locationflags declares --at and --seed, and adapts a cli.App to the interfaces of package location.
package locationflags

import (
	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/data/location"
	"github.com/zooctl/zooctl/cmd/internal/data/mutation"
	"github.com/zooctl/zooctl/internal/sys/input"
)

// AddAtFlag registers --at, which applies to each of cmd's disk: locations.
func AddAtFlag(cmd *cobra.Command) {
	cmd.Flags().Var(new(location.At), "at", "read a disk: location as of `ZXID|TIME`; \"before-delete\" selects the state before the last recursive delete")
}

// Env returns the environment for opening cmd's location arguments. Call it after flag parsing.
func Env(a *cli.App, cmd *cobra.Command) *location.Env {
	e := &location.Env{
		Names:    appAdapter{a, cmd},
		Home:     appAdapter{a, cmd},
		Command:  cli.CommandName(cmd),
		In:       input.Reader(cmd.Context(), a.In),
		StateDir: a.Dirs().State,
		Notice:   func(message string) { a.Notice(a.Addressed(message)) },
		Warn:     a.Warn,
		Progress: func(phase string, total int) mutation.Bar { return a.Progress(phase, total) },

		HasIgnoreFlag: cmd.Flags().Lookup("ignore") != nil,
		HasStableFlag: cmd.Flags().Lookup("stable") != nil,
	}
	if flag := cmd.Flags().Lookup("at"); flag != nil {
		e.At = flag.Value.(*location.At).Point.Point
	}
	return e
}

// appAdapter exposes a command and its ensemble to package location.
type appAdapter struct {
	*cli.App

	cmd *cobra.Command
}

func (a appAdapter) Gate() (*mutation.Gate, error) { return a.App.Gate(a.cmd) }

func (a appAdapter) CheckGuards() error {
	_, err := a.OpenGate(a.cmd)
	return err
}

func (a appAdapter) InContext(name string) location.Ensemble {
	return appAdapter{a.App.InContext(name), a.cmd}
}

func (a appAdapter) OnServers(servers string) location.Ensemble {
	other := a.Nested(a.Streams())
	other.Line.Ensemble, other.Line.Target = cli.Ensemble{Servers: servers}, nil
	return appAdapter{other, a.cmd}
}

func (a appAdapter) IsEnsemble(name string) bool {
	_, err := a.NamedEnsemble(name)
	return err == nil
}
