package cli

import (
	"cmp"

	"github.com/zooctl/zooctl/ops"
)

// PromptState is the information about the ensemble that a shell prompt displays.
type PromptState struct {
	Name         string // the cluster name, context name or first server
	Context      string // the context name, or "" if the ensemble was not selected by context
	ReadOnly     bool   // write commands are rejected
	Protected    bool   // write commands need confirmation
	Disconnected bool   // the session is disconnected, or could not be opened

	Session *ops.Conn // the session last used with this ensemble, or nil
}

// PromptState returns the current state without contacting a server, so the prompt never blocks on one.
func (s *Sessions) PromptState() PromptState {
	state := PromptState{Name: "zooctl", ReadOnly: s.settings.readOnly}
	chosen, err := s.ChosenEnsemble()
	state.Session, state.Disconnected = s.shell.sessions.lastSessionWith(chosen)
	if state.Session != nil {
		state.Disconnected = !state.Session.Connected()
	}

	switch {
	case s.shell.isDemo(chosen.Servers):
		state.Name = "demo"
	case err != nil: // the next command reports the error
	case chosen.Cluster != "":
		state.Name = chosen.Cluster
	case chosen.Context != "":
		state.Name, state.Context = chosen.Context, chosen.Context
		if c, err := s.resolver().ContextNamed(chosen.Context); err == nil {
			state.ReadOnly, state.Protected = state.ReadOnly || c.ReadOnly, c.Protected
		}
	case chosen.Servers != "":
		state.Name = cmp.Or(briefServers(chosen.Servers), state.Name) // the next command reports errors
		if origin := s.resolver().Origin(chosen); origin != nil {
			state.ReadOnly, state.Protected = state.ReadOnly || origin.ReadOnly, origin.Protected
		}
	}

	return state
}

// briefServers shortens a connection string to its first server and its chroot. It returns "" if the string is invalid.
func briefServers(connectionString string) string {
	servers, chroot, err := ops.ParseServers(connectionString)
	if err != nil {
		return ""
	}
	return servers[0] + chroot
}
