package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/internal/zk/session"
)

type (
	// Ensemble identifies an ensemble by connection string, local cluster name or context name.
	Ensemble = target.Ensemble
	// Target is the ensemble of a command line, with its connection settings.
	Target = target.Target
)

// resolver returns an ensemble resolver configured from the invocation's flags and shell state.
func (s *Sessions) resolver() *target.Resolver {
	return &target.Resolver{
		Getenv:         s.shell.Getenv,
		Named:          s.line.Ensemble,
		Shell:          s.shell.Ensemble,
		Pinned:         s.shell.pinnedEnsemble,
		Flags:          append(slices.Clip(s.settings.outerFlags), s.line.boundFlags()),
		ConnectTimeout: target.Timeout{Value: time.Duration(s.settings.connectTimeout), Given: s.settings.IsSet["connect-timeout"]},
		SessionTimeout: target.Timeout{Value: time.Duration(s.settings.sessionTimeout), Given: s.settings.IsSet["session-timeout"]},
		ReadOnly:       s.settings.readOnly,
		Confirmed:      s.settings.Yes || s.line.writesConfirmed,
		PromptDir:      s.line.promptDir,
	}
}

// Target resolves the invocation's ensemble and caches the result.
func (s *Sessions) Target(ctx context.Context) (*Target, error) {
	if s.Resolved == nil {
		r := s.resolver()
		chosen, err := r.Choose()
		if err != nil {
			return nil, err
		}

		// A shell has checked the variables at its start.
		if !s.shell.InShell {
			if err := r.CheckConflict(); err != nil {
				return nil, err
			}
		}

		if s.Resolved, err = r.Resolve(ctx, chosen.Ensemble); err != nil {
			if chosen.Cluster != "" && chosen.Variable == "ZOOCTL_SERVERS" && !s.shell.reportedFailedEnv.Swap(true) {
				s.io.Notice("a failed cluster env command has selected cluster " + chosen.Cluster + "; unset ZOOCTL_SERVERS to undo that")
			}
			return nil, err
		}

		s.usesSavedContext, s.outages = chosen.SavedContext, &session.OutageLimiter{}
	}
	return s.Resolved, nil
}

// ChosenEnsemble returns the ensemble selected by flags, the shell, the environment or an earlier command
// such as 'context use'. It returns the zero value if none is selected.
func (s *Sessions) ChosenEnsemble() (Ensemble, error) {
	chosen, err := s.resolver().Choose()
	return chosen.Ensemble, err
}

// NamesEnsemble reports whether the command line itself selects the ensemble.
func (s *Sessions) NamesEnsemble() bool { return s.line.Ensemble.Count() > 0 }

// EnsembleConflict describes how the environment variables that select the ensemble contradict each other. It
// returns "" if they agree, or if a flag selects the ensemble.
func (s *Sessions) EnsembleConflict() string { return s.resolver().Conflict() }

// CheckEnsembleConflict returns a usage error if there is an [Sessions.EnsembleConflict].
func (s *Sessions) CheckEnsembleConflict() error { return s.resolver().CheckConflict() }

// NamedEnsemble resolves name as a stored context or, if there is no such context, as a local cluster.
func (s *Sessions) NamedEnsemble(name string) (Ensemble, error) {
	return s.resolver().NamedEnsemble(name)
}

// KeepEnsemble pins the current ensemble for subsequent commands, even if another process changes the
// default. restore undoes this.
func (s *Sessions) KeepEnsemble() (restore func()) {
	ensemble, before := s.shell.Ensemble, s.shell.pinnedEnsemble
	if pinned, named := s.resolver().PinChosen(); pinned != nil {
		s.shell.pinEnsemble(pinned)
		if named {
			// Authentication and TLS flags do not carry over to another ensemble after 'use'.
			s.line.authFlagsScope = pinned.Ensemble
		}
	}
	return func() { s.shell.Ensemble, s.shell.pinnedEnsemble = ensemble, before }
}

// UseEnsemble switches the shell's subsequent commands to e. If e names servers of a context that the shell has
// used, the shell keeps that context's safeguards and credentials.
func (s *Sessions) UseEnsemble(e Ensemble) {
	pinned, origin := s.resolver().PinAsMember(e)
	s.shell.pinEnsemble(pinned)

	if origin == nil || !s.shell.AtPrompt() || (!origin.ReadOnly && !origin.Protected) {
		return
	}

	safeguard := "protected"
	if origin.ReadOnly {
		safeguard = "read-only"
	}
	s.io.Notice(fmt.Sprintf("%s belongs to %s and stays %s", e.Servers, origin.Label(), safeguard))
}

func (s *ShellState) pinEnsemble(pinned *target.PinnedEnsemble) {
	pinned.Demo = s.Demo != nil && s.pinnedEnsemble == nil
	s.Ensemble, s.pinnedEnsemble = pinned.Ensemble, pinned
}

// isDemo reports whether servers is the connection string of this shell's demo cluster.
func (s *ShellState) isDemo(servers string) bool {
	return s.pinnedEnsemble != nil && s.pinnedEnsemble.Demo && s.pinnedEnsemble.Ensemble.Servers == servers
}

// ShellEnvironment returns the environment for a system shell command that should use ensemble t.
func (s *Sessions) ShellEnvironment(t *Target) []string { return s.resolver().ShellEnvironment(t) }
