package cli

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
)

// environment is a list of NAME=VALUE.
type environment []string

// set replaces a variable. The value "" removes it.
func (e *environment) set(name, value string) {
	*e = slices.DeleteFunc(*e, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	if value != "" {
		*e = append(*e, name+"="+value)
	}
}

// childEnvironment returns the environment for a command that works on t. It omits variables that hold a secret
// only for this command line, and their identities.
func (a *App) childEnvironment(t *Target) []string {
	env := a.environmentOn(t)
	s := t.access
	s.Auth = nil
	for _, value := range t.access.Auth {
		_, where, _ := strings.Cut(value, ":")
		if name, ok := strings.CutPrefix(where, "env:"); ok && !a.isExported(value) {
			env.set(name, "")
		} else if !a.isTyped(value) {
			s.Auth = append(s.Auth, value)
		}
	}
	return a.handDown(env, t, s)
}

// ShellEnvironment returns the environment for a line of the system's shell that works on t. The user types that
// line, so it keeps all of the user's variables.
func (a *App) ShellEnvironment(t *Target) []string {
	s := t.access
	s.Auth = slices.DeleteFunc(slices.Clone(s.Auth), a.isTyped)
	return a.handDown(a.environmentOn(t), t, s)
}

// isExported reports whether ZOOCTL_AUTH has an identity: the user then wants all commands to have it.
func (a *App) isExported(identity string) bool {
	return slices.Contains(splitIdentities(a.Shell.Getenv(variableOf("auth"))), identity)
}

// isTyped reports whether the secret of an identity was typed for this process alone.
func (a *App) isTyped(identity string) bool {
	return !strings.Contains(strings.TrimSuffix(identity, ":"), ":") && identity != schemeKerberos && !a.isExported(identity)
}

// environmentOn returns this process's environment with the servers and the guards of t.
func (a *App) environmentOn(t *Target) environment {
	env := environment(os.Environ())
	env.set("ZOOCTL_SERVERS", t.String())
	for _, guard := range a.GuardEnvironment(t) {
		name, value, _ := strings.Cut(guard, "=")
		env.set(name, value)
	}
	return env
}

// handDown adds the settings s of t to the environment of a child, which may change its directory.
func (a *App) handDown(env environment, t *Target, s accessSettings) []string {
	if UsesTLS(s.TLS) {
		s.On = new(true)
	}
	portable, _ := s.absolute() // the child reports a setting that is wrong
	shown := portable
	shown.Auth = s.Auth   // scripts see the identities as they were given
	h, _ := a.inherited() // completeSettings has reported it
	h.Named = ensembleIn(os.Getenv)
	h.Named.Servers = t.String()
	return a.withInherited(env, h, t, portable.layer(), shown.layer())
}

// withInherited adds settings for the ensemble t to h, puts that into env, and sets their variables to shown.
func (a *App) withInherited(env environment, h inherited, t *Target, settings, shown layer) []string {
	next := inherited{Variables: map[string]shownVariable{}, Named: h.Named}
	next.Ensembles = slices.DeleteFunc(h.Ensembles, func(e inheritedEnsemble) bool {
		return slices.Equal(e.Servers, t.servers) && e.Context == t.context()
	})
	next.Ensembles = append(next.Ensembles, inheritedEnsemble{t.servers, t.context(), settings})
	for _, name := range accessFlags() {
		variable := variableOf(name)
		v := shownVariable{Shown: strings.ToValidUTF8(strings.Join(shown[name], ","), "\uFFFD"), Own: h.own(variable, a.Shell.Getenv(variable))}
		env.set(variable, v.Shown)
		if v != (shownVariable{}) {
			next.Variables[variable] = v
		}
	}
	text, _ := json.Marshal(next) // it has only strings
	env.set(envInherited, string(text))
	return env
}
