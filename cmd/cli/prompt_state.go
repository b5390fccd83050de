package cli

import "github.com/zooctl/zooctl/ops"

// PromptState is the information about the ensemble that a shell prompt displays.
type PromptState struct {
	Name         string // the cluster name, context name or first server
	Context      string // empty unless a context names the ensemble
	ReadOnly     bool   // write commands are rejected
	Protected    bool   // write commands need confirmation
	Disconnected bool   // the session is currently disconnected
}

// PromptState returns the current state without contacting a server, so the prompt never blocks on one.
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

// disconnected reports whether any of the shell's sessions is disconnected.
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
