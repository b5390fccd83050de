package cli

import "github.com/zooctl/zooctl/ops"

// PromptState is what the prompt of a shell tells about its ensemble.
type PromptState struct {
	Name         string // of the cluster or context, or the first server
	Context      string // empty unless a context names the ensemble
	ReadOnly     bool   // commands that write are refused
	Protected    bool   // commands that write need a yes
	Disconnected bool   // the session has no server at the moment
}

// PromptState asks no server: a prompt must not wait for one.
func (a *App) PromptState() PromptState {
	s := PromptState{Name: "zooctl", ReadOnly: a.readOnly, Disconnected: a.Shell.disconnected()}
	chosen, err := a.ChosenEnsemble()
	switch {
	case a.Shell.isDemo(chosen.Servers):
		s.Name = "demo"
	case err != nil: // the next command reports it
	case chosen.Cluster != "":
		s.Name = chosen.Cluster
	case chosen.Context != "":
		s.Name, s.Context = chosen.Context, chosen.Context
		if c, err := resolverOf(a).ContextNamed(chosen.Context); err == nil {
			s.ReadOnly, s.Protected = s.ReadOnly || c.ReadOnly, c.Protected
		}
	case chosen.Servers != "":
		if servers, chroot, err := ops.ParseServers(chosen.Servers); err == nil { // the next command reports errors
			s.Name = servers[0] + chroot
		}
	}
	return s
}

// disconnected reports whether a session of the shell has no server.
func (s *ShellState) disconnected() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, conn := range s.conns {
		if !conn.Connected() {
			return true
		}
	}
	return false
}
