package target

import (
	"encoding/json"
	"os"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/internal/zk/lockenv"
)

// environment is a list of NAME=VALUE entries, as returned by os.Environ.
type environment []string

// set sets an environment variable, or removes it if value is empty.
func (e *environment) set(name, value string) {
	*e = slices.DeleteFunc(*e, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	if value != "" {
		*e = append(*e, name+"="+value)
	}
}

// ChildEnvironment returns the environment for a child command that uses t.
//
// Secrets given only to this process are withheld from the child. An identity is dropped if its secret was
// entered at a prompt or comes from env:VAR, and VAR is unset. Identities listed in ZOOCTL_AUTH are always
// passed on.
func (r *Resolver) ChildEnvironment(t *Target) []string {
	env := r.baseEnvironment(t)
	s := t.childSettings
	s.Auth = nil
	for _, value := range t.childSettings.Auth {
		_, ref, _ := strings.Cut(value, ":")
		if name, ok := strings.CutPrefix(ref, "env:"); ok && !r.isListedInAuthEnv(value) {
			env.set(name, "")
		} else if !r.isPromptedIdentity(value) {
			s.Auth = append(s.Auth, value)
		}
	}

	// The child needs this fact to explain why it is denied access.
	child := *t
	child.loginWithheld = t.loginWithheld || len(s.Auth) < len(t.childSettings.Auth)

	return lockenv.WithEnsemble(r.passSettings(env, &child, s), lockenv.Ensemble{Servers: t.String(), Context: t.Context})
}

// ShellEnvironment returns the environment for a system shell command that uses t. The user typed that
// command, so variables that hold secrets are kept.
func (r *Resolver) ShellEnvironment(t *Target) []string {
	s := t.childSettings
	s.Auth = slices.DeleteFunc(slices.Clone(s.Auth), r.isPromptedIdentity)
	return r.passSettings(r.baseEnvironment(t), t, s)
}

// BackgroundEnvironment returns the environment for a background process that continues this invocation. The
// process shares the working directory and receives the typed secrets, so the settings are passed unchanged.
func (r *Resolver) BackgroundEnvironment(t *Target) []string {
	settings := t.childSettings.toLayer()
	fromParent, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	env := r.withInherited(os.Environ(), fromParent, t, settings, settings)
	if c := r.Shell; c.Count() > 0 && r.Named.Count() == 0 {
		env = append(env, SelectionEnv(c)...)
	}
	return env
}

// isListedInAuthEnv reports whether ZOOCTL_AUTH lists identity, which means that the user wants all commands to use
// it.
func (r *Resolver) isListedInAuthEnv(identity string) bool {
	return slices.Contains(splitIdentities(r.Getenv(VariableOf("auth"))), identity)
}

// isPromptedIdentity reports whether identity is a bare scheme such as "digest", whose secret the user enters
// at a prompt for this process only.
func (r *Resolver) isPromptedIdentity(identity string) bool {
	return !strings.Contains(strings.TrimSuffix(identity, ":"), ":") && identity != schemeKerberos && !r.isListedInAuthEnv(identity)
}

// EnvPromptDir is set for a zooctl process that was typed at the prompt of zooctl's shell. It holds the shell's
// current znode.
const EnvPromptDir = "ZOOCTL_PROMPT_DIR"

// baseEnvironment returns this process's environment plus t's servers and safeguards (read-only, protected).
func (r *Resolver) baseEnvironment(t *Target) environment {
	env := environment(os.Environ())
	env.set("ZOOCTL_SERVERS", t.String())
	if r.PromptDir != nil {
		env.set(EnvPromptDir, r.PromptDir())
	}
	for _, safeguard := range r.SafeguardEnvironment(t) {
		name, value, _ := strings.Cut(safeguard, "=")
		env.set(name, value)
	}
	return env
}

// passSettings adds s, the settings for t, to a child's environment. File names are made absolute because the
// child may change directory.
func (r *Resolver) passSettings(env environment, t *Target, s Settings) []string {
	if UsesTLS(s.TLS) {
		s.On = new(true)
	}

	portable, _ := s.withAbsolutePaths() // the child reports invalid settings
	forScripts := portable
	forScripts.Auth = s.Auth // scripts see the identities as they were given

	h, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	h.Named = readEnsembleEnv(os.Getenv)
	h.Named.Servers = t.String()
	return r.withInherited(env, h, t, portable.toLayer(), forScripts.toLayer())
}

// withInherited adds t's settings to h and stores the result in env as ZOOCTL_INHERITED. It also sets each
// setting's own environment variable, such as ZOOCTL_AUTH, to the value in forScripts.
func (r *Resolver) withInherited(env environment, h inheritedSettings, t *Target, settings, forScripts Layer) []string {
	next := inheritedSettings{Variables: map[string]exportedVariable{}, Named: h.Named}
	next.Ensembles = slices.DeleteFunc(h.Ensembles, func(e inheritedEnsemble) bool {
		return slices.Equal(e.Servers, t.Servers) && e.Context == t.Context
	})
	next.Ensembles = append(next.Ensembles, inheritedEnsemble{t.Servers, t.Context, settings, t.loginWithheld})

	for _, name := range SettingFlags() {
		variable := VariableOf(name)
		v := exportedVariable{Shown: strings.ToValidUTF8(strings.Join(forScripts[name], ","), "\uFFFD"), Own: h.userValue(variable, r.Getenv(variable))}
		env.set(variable, v.Shown)
		if v != (exportedVariable{}) {
			next.Variables[variable] = v
		}
	}

	text, _ := json.Marshal(next) // cannot fail for strings
	env.set(envInherited, string(text))
	return env
}
