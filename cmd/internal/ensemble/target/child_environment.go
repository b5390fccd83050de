package target

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/lockenv"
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

// ChildEnvironment returns the environment for a command that works on t. It omits variables that hold a secret
// only for this command line, and their identities.
func (r *Resolver) ChildEnvironment(t *Target) []string {
	env := r.environmentOn(t)
	s := t.access
	s.Auth = nil
	for _, value := range t.access.Auth {
		_, where, _ := strings.Cut(value, ":")
		if name, ok := strings.CutPrefix(where, "env:"); ok && !r.isExported(value) {
			env.set(name, "")
		} else if !r.isTyped(value) {
			s.Auth = append(s.Auth, value)
		}
	}
	return lockenv.On(r.handDown(env, t, s), lockenv.Ensemble{Servers: t.String(), Context: t.Context})
}

// ShellEnvironment returns the environment for a line of the system's shell that works on t. The user types that
// line, so it keeps all of the user's variables.
func (r *Resolver) ShellEnvironment(t *Target) []string {
	s := t.access
	s.Auth = slices.DeleteFunc(slices.Clone(s.Auth), r.isTyped)
	return r.handDown(r.environmentOn(t), t, s)
}

// BackgroundEnvironment returns the environment for a process that continues this command line. That has this
// directory and gets the typed secrets, so the settings stay as they are.
func (r *Resolver) BackgroundEnvironment(t *Target) []string {
	settings := t.access.layer()
	handed, _ := r.inherited() // CheckEnvironment has reported it
	env := r.withInherited(os.Environ(), handed, t, settings, settings)
	if c := r.Shell; c.Count() > 0 && r.Named.Count() == 0 {
		env = append(env, "ZOOCTL_SERVERS="+c.Servers, "ZOOCTL_CLUSTER="+c.Cluster, "ZOOCTL_CONTEXT="+c.Context)
	}
	return env
}

// isExported reports whether ZOOCTL_AUTH has an identity: the user then wants all commands to have it.
func (r *Resolver) isExported(identity string) bool {
	return slices.Contains(splitIdentities(r.Getenv(VariableOf("auth"))), identity)
}

// isTyped reports whether the secret of an identity was typed for this process alone.
func (r *Resolver) isTyped(identity string) bool {
	return !strings.Contains(strings.TrimSuffix(identity, ":"), ":") && identity != schemeKerberos && !r.isExported(identity)
}

// environmentOn returns this process's environment with the servers and the guards of t.
func (r *Resolver) environmentOn(t *Target) environment {
	env := environment(os.Environ())
	env.set("ZOOCTL_SERVERS", t.String())
	for _, guard := range r.GuardEnvironment(t) {
		name, value, _ := strings.Cut(guard, "=")
		env.set(name, value)
	}
	return env
}

// handDown adds the settings s of t to the environment of a child, which may change its directory.
func (r *Resolver) handDown(env environment, t *Target, s Settings) []string {
	if UsesTLS(s.TLS) {
		s.On = new(true)
	}
	portable, _ := s.absolute() // the child reports a setting that is wrong
	shown := portable
	shown.Auth = s.Auth   // scripts see the identities as they were given
	h, _ := r.inherited() // CheckEnvironment has reported it
	h.Named = ensembleIn(os.Getenv)
	h.Named.Servers = t.String()
	return r.withInherited(env, h, t, portable.layer(), shown.layer())
}

// withInherited adds settings for the ensemble t to h, puts that into env, and sets their variables to shown.
func (r *Resolver) withInherited(env environment, h inherited, t *Target, settings, shown Layer) []string {
	next := inherited{Variables: map[string]shownVariable{}, Named: h.Named}
	next.Ensembles = slices.DeleteFunc(h.Ensembles, func(e inheritedEnsemble) bool {
		return slices.Equal(e.Servers, t.Servers) && e.Context == t.Context
	})
	next.Ensembles = append(next.Ensembles, inheritedEnsemble{t.Servers, t.Context, settings})
	for _, name := range SettingFlags() {
		variable := VariableOf(name)
		v := shownVariable{Shown: strings.ToValidUTF8(strings.Join(shown[name], ","), "\uFFFD"), Own: h.own(variable, r.Getenv(variable))}
		env.set(variable, v.Shown)
		if v != (shownVariable{}) {
			next.Variables[variable] = v
		}
	}
	text, _ := json.Marshal(next) // it has only strings
	env.set(envInherited, string(text))
	return env
}
