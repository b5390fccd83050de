package cli

import (
	"cmp"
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

// resolverOf returns an ensemble resolver configured from the invocation's flags and shell state.
func resolverOf(a *App) *target.Resolver {
	return &target.Resolver{
		Getenv:         a.Shell.Getenv,
		Named:          a.Line.Ensemble,
		Shell:          a.Shell.Ensemble,
		Pinned:         a.Shell.pinnedEnsemble,
		Flags:          append(slices.Clip(a.outerFlags), a.Line.boundFlags()),
		ConnectTimeout: target.Timeout{Value: time.Duration(a.connectTimeout), Given: a.IsSet["connect-timeout"]},
		SessionTimeout: target.Timeout{Value: time.Duration(a.sessionTimeout), Given: a.IsSet["session-timeout"]},
		ReadOnly:       a.readOnly,
		Confirmed:      a.Yes || a.Line.writesConfirmed,
		PromptDir:      a.promptDir,
	}
}

// boundFlags returns the connection flags that this invocation was given, such as --auth, with the ensemble that they
// belong to. The commands of a shell inherit these flags. If the shell was started for a named ensemble, the flags are
// bound to it, so that its credentials are not sent to another ensemble after 'use'. Unbound flags apply to every
// ensemble.
func (in *invocation) boundFlags() target.BoundFlags {
	return target.BoundFlags{Settings: explicitConnectionFlags(in.flags), For: in.authFlagsScope}
}

// Target resolves the invocation's ensemble and caches the result.
func (a *App) Target(ctx context.Context) (*Target, error) {
	if a.Line.Target == nil {
		r := resolverOf(a)
		chosen, err := r.Choose()
		if err != nil {
			return nil, err
		}

		// A shell has checked the variables at its start.
		if !a.Shell.InShell {
			if err := r.CheckConflict(); err != nil {
				return nil, err
			}
		}

		if a.Line.Target, err = r.Resolve(ctx, chosen.Ensemble); err != nil {
			if chosen.Cluster != "" && chosen.Variable == "ZOOCTL_SERVERS" && !a.Shell.reportedFailedEnv.Swap(true) {
				a.Notice("a failed cluster env command has selected cluster " + chosen.Cluster + "; unset ZOOCTL_SERVERS to undo that")
			}
			return nil, err
		}

		a.Line.usesSavedContext, a.Line.outages = chosen.SavedContext, &session.OutageLimiter{}
	}
	return a.Line.Target, nil
}

// ChosenEnsemble returns the ensemble selected by flags, the shell, the environment or an earlier command
// such as 'context use'. It returns the zero value if none is selected.
func (a *App) ChosenEnsemble() (Ensemble, error) {
	chosen, err := resolverOf(a).Choose()
	return chosen.Ensemble, err
}

// EnsembleConflict describes how the environment variables that select the ensemble contradict each other. It
// returns "" if they agree, or if a flag selects the ensemble.
func (a *App) EnsembleConflict() string { return resolverOf(a).Conflict() }

// CheckEnsembleConflict returns a usage error if there is an [App.EnsembleConflict].
func (a *App) CheckEnsembleConflict() error { return resolverOf(a).CheckConflict() }

// NamedEnsemble resolves name as a stored context or, if there is no such context, as a local cluster.
func (a *App) NamedEnsemble(name string) (Ensemble, error) { return resolverOf(a).NamedEnsemble(name) }

// KeepEnsemble pins the current ensemble for subsequent commands, even if another process changes the
// default. restore undoes this.
func (a *App) KeepEnsemble() (restore func()) {
	ensemble, before := a.Shell.Ensemble, a.Shell.pinnedEnsemble
	if pinned, named := resolverOf(a).PinChosen(); pinned != nil {
		a.Shell.pinEnsemble(pinned)
		if named {
			// Authentication and TLS flags do not carry over to another ensemble after 'use'.
			a.Line.authFlagsScope = pinned.Ensemble
		}
	}
	return func() { a.Shell.Ensemble, a.Shell.pinnedEnsemble = ensemble, before }
}

// UseEnsemble switches the shell's subsequent commands to e. If e names servers of a context that the shell has
// used, the shell keeps that context's safeguards and credentials.
func (a *App) UseEnsemble(e Ensemble) {
	pinned, origin := resolverOf(a).PinAsMember(e)
	a.Shell.pinEnsemble(pinned)

	if origin == nil || !a.atPrompt() || (!origin.ReadOnly && !origin.Protected) {
		return
	}

	safeguard := "protected"
	if origin.ReadOnly {
		safeguard = "read-only"
	}
	a.Notice(fmt.Sprintf("%s belongs to %s and stays %s", e.Servers, origin.Label(), safeguard))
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
func (a *App) ShellEnvironment(t *Target) []string { return resolverOf(a).ShellEnvironment(t) }

// InContext returns a copy of a that targets the named context. If the command line selected an ensemble
// explicitly, its authentication and TLS flags keep applying only to that ensemble.
func (a *App) InContext(name string) *App {
	other := onEnsemble(a, Ensemble{Context: name})
	other.Line.authFlagsScope = cmp.Or(a.Line.authFlagsScope, a.Line.Ensemble)
	return other
}

func onEnsemble(a *App, e Ensemble) *App {
	other := a.Nested(a.Streams())
	other.Line.Ensemble, other.Line.Target = e, nil
	return other
}
