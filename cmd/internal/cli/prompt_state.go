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
func (a *App) PromptState() PromptState {
	s := PromptState{Name: "zooctl", ReadOnly: a.readOnly}
	chosen, err := a.ChosenEnsemble()
	s.Session, s.Disconnected = a.Shell.lastSessionWith(chosen)
	if s.Session != nil {
		s.Disconnected = !s.Session.Connected()
	}

	switch {
	case a.Shell.isDemo(chosen.Servers):
		s.Name = "demo"
	case err != nil: // the next command reports the error
	case chosen.Cluster != "":
		s.Name = chosen.Cluster
	case chosen.Context != "":
		s.Name, s.Context = chosen.Context, chosen.Context
		if c, err := resolverOf(a).ContextNamed(chosen.Context); err == nil {
			s.ReadOnly, s.Protected = s.ReadOnly || c.ReadOnly, c.Protected
		}
	case chosen.Servers != "":
		s.Name = cmp.Or(briefServers(chosen.Servers), s.Name) // the next command reports errors
		if origin := resolverOf(a).Origin(chosen); origin != nil {
			s.ReadOnly, s.Protected = s.ReadOnly || origin.ReadOnly, origin.Protected
		}
	}

	return s
}

// briefServers shortens a connection string to its first server and its chroot. It returns "" if the string is invalid.
func briefServers(connectionString string) string {
	servers, chroot, err := ops.ParseServers(connectionString)
	if err != nil {
		return ""
	}
	return servers[0] + chroot
}

// recordSessionKey records which session a command uses for ensemble e. The prompt cannot compute the key itself,
// because resolving a local cluster may block.
func (s *ShellState) recordSessionKey(e Ensemble, key string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sessionKeys == nil {
		s.sessionKeys = map[Ensemble]string{}
	}
	s.sessionKeys[e] = key
}

func (s *ShellState) recordDial(key string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.dialFailed == nil {
		s.dialFailed = map[string]bool{}
	}
	s.dialFailed[key] = err != nil
}

func (s *ShellState) lastSessionWith(e Ensemble) (conn *ops.Conn, dialFailed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	key := s.sessionKeys[e]
	return s.conns[key], s.dialFailed[key]
}
