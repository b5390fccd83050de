package target

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/sys/userdir"
)

// applySettings overrides the settings from t's context. In increasing precedence, the sources are the
// environment, the flags of an enclosing shell, and this invocation's flags.
func (r *Resolver) applySettings(ctx context.Context, t *Target) {
	env := r.envSettingsFor(t)
	t.childSettings = t.settings
	t.childSettings.override(env)
	t.settings.override(r.acceptableTo(ctx, t, env))

	// If all exported logins are ignored, the context's logins apply, so a job needs them too.
	for _, identity := range t.settings.Auth {
		if !slices.Contains(t.childSettings.Auth, identity) {
			t.childSettings.Auth = append(slices.Clip(t.childSettings.Auth), identity)
		}
	}

	for _, flags := range r.Flags {
		if len(flags.Settings) > 0 && r.flagsApplyTo(ctx, flags, t) {
			t.settings.override(flags.Settings)
			t.childSettings.override(flags.Settings)
		}
	}

	h, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	fromParent, _ := h.settingsFor(t)
	t.loginWithheld = fromParent.LoginWithheld
}

// BoundFlags are settings from a command line, with the ensemble that they were given for.
type BoundFlags struct {
	Settings Layer
	For      Ensemble // the zero value matches every ensemble
}

// flagsApplyTo reports whether flags were given for t's ensemble. Contexts are compared by name, because two
// contexts may use the same servers with different identities.
func (r *Resolver) flagsApplyTo(ctx context.Context, flags BoundFlags, t *Target) bool {
	e := flags.For
	switch {
	case e.Count() == 0, e.Cluster != "" && e.Cluster == t.Cluster:
		return true
	case e.Context != "" && t.Context != "":
		return e.Context == t.Context
	}
	owner, err := r.lookupTarget(ctx, e)
	return err == nil && t.usesOnlyServers(owner.Servers)
}

// usesOnlyServers reports whether all of t's servers are in servers. An overlap is not enough, because any additional
// server would also receive the secrets.
func (t *Target) usesOnlyServers(servers []string) bool {
	return !slices.ContainsFunc(t.Servers, func(s string) bool { return !slices.Contains(servers, s) })
}

// envInherited is the environment variable that passes [inheritedSettings] to child processes, as JSON.
const envInherited = "ZOOCTL_INHERITED"

// inheritedSettings holds the settings passed down by ancestor zooctl processes.
//
// A parent process also exports its settings to scripts, in environment variables such as ZOOCTL_AUTH. An
// exported value applies only to the parent's ensemble, whereas a value that the user set applies to every
// ensemble. The Variables field records what the parent exported, so that a child can tell who set a value.
type inheritedSettings struct {
	Ensembles []inheritedEnsemble         `json:"ensembles"` // the outermost first
	Variables map[string]exportedVariable `json:"variables,omitempty"`
	// Named holds ZOOCTL_SERVERS, ZOOCTL_CLUSTER and ZOOCTL_CONTEXT as the parent passed them.
	Named Ensemble `json:"named,omitzero"`
}

// inheritedEnsemble holds the settings that an ancestor process used for one ensemble.
type inheritedEnsemble struct {
	Servers  []string `json:"servers"`
	Context  string   `json:"context,omitempty"`
	Settings Layer    `json:"settings,omitempty"`

	LoginWithheld bool `json:"loginWithheld,omitempty"` // Settings omits an identity of the ancestor
}

// exportedVariable records how a parent changed the environment variable of a setting.
type exportedVariable struct {
	Shown string `json:"shown,omitempty"` // the parent's value; a different value was set by an intermediate script
	Own   string `json:"own,omitempty"`   // the user's value, which the parent has replaced
}

func (r *Resolver) readInheritedSettings() (h inheritedSettings, err error) {
	text := r.Getenv(envInherited)
	if text != "" && json.Unmarshal([]byte(text), &h) != nil {
		return inheritedSettings{}, &failure.UsageError{Reason: envInherited + " is damaged", Hint: "this variable is set for the commands that zooctl runs: pass it on unchanged, or unset it"}
	}
	return h, nil
}

// CheckEnvironment returns an error if ZOOCTL_INHERITED cannot be parsed.
func (r *Resolver) CheckEnvironment() error {
	_, err := r.readInheritedSettings()
	return err
}

// UserValues returns the values that the user set in a global flag's environment variable, ignoring values
// exported by a parent zooctl.
func (r *Resolver) UserValues(flag string) []string {
	h, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	variable := VariableOf(flag)
	if value := h.userValue(variable, r.Getenv(variable)); value != "" {
		return r.variableValues(flag, value)
	}
	return nil
}

// settingsFor returns the inherited settings for t. If t is a context, only settings for the same context
// match.
func (s inheritedSettings) settingsFor(t *Target) (inheritedEnsemble, bool) {
	for _, e := range slices.Backward(s.Ensembles) {
		if t.usesOnlyServers(e.Servers) && (t.Context == "" || t.Context == e.Context) {
			return e, true
		}
	}
	return inheritedEnsemble{}, false
}

// userValue returns the value that the user gave an environment variable. If the current value is the one
// that a parent zooctl exported, the result is the value that the parent replaced.
func (s inheritedSettings) userValue(variable, value string) string {
	if v := s.Variables[variable]; value == v.Shown {
		return v.Own
	}
	return value
}

// envSettingsFor returns the environment's settings for t: a parent's settings if the parent used the same
// ensemble, and otherwise the user's variables. A variable that a script has since changed or unset overrides
// the parent.
func (r *Resolver) envSettingsFor(t *Target) Layer {
	h, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	fromParent, same := h.settingsFor(t)
	l := Layer{}
	maps.Copy(l, fromParent.Settings)

	for _, name := range SettingFlags() {
		variable := VariableOf(name)
		value := r.Getenv(variable)
		if same && value == h.Variables[variable].Shown {
			continue
		}

		delete(l, name)
		value = h.userValue(variable, value)
		if value != "" {
			l[name] = r.variableValues(name, value)
		}
	}
	return l
}

// variableValues converts the value of a flag's environment variable into flag values.
func (r *Resolver) variableValues(flag, value string) []string {
	values := []string{value}
	if flag == "auth" {
		values = splitIdentities(value)
	}
	if flag == "auth" || strings.HasSuffix(flag, "-password") {
		for i := range values {
			values[i] = userdir.ExpandReference(r.Getenv, values[i])
		}
	}
	return values
}
