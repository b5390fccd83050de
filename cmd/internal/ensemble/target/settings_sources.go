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

// applyAccess overrules the settings of t's context. From the weakest to the strongest, the sources are the
// environment, the flags of an enclosing shell, and those of the line.
func (r *Resolver) applyAccess(ctx context.Context, t *Target) {
	t.access.overrule(r.environmentFor(t))
	for _, flags := range r.Flags {
		if len(flags.Settings) > 0 && r.isEnsembleOf(ctx, flags, t) {
			t.access.overrule(flags.Settings)
		}
	}
}

// BoundFlags are settings from a command line, with the ensemble that they were given for.
type BoundFlags struct {
	Settings Layer
	For      Ensemble // the zero value is every ensemble
}

// isEnsembleOf reports whether flags were given for t. Two contexts may name the same servers with different
// identities.
func (r *Resolver) isEnsembleOf(ctx context.Context, flags BoundFlags, t *Target) bool {
	e := flags.For
	switch {
	case e.Count() == 0, e.Cluster != "" && e.Cluster == t.Cluster:
		return true
	case e.Context != "" && t.Context != "":
		return e.Context == t.Context
	}
	owner, err := r.find(ctx, e)
	return err == nil && t.isAmong(owner.Servers)
}

// isAmong reports whether all servers of t are in a list. One other server would get the secrets, too.
func (t *Target) isAmong(servers []string) bool {
	return !slices.ContainsFunc(t.Servers, func(s string) bool { return !slices.Contains(servers, s) })
}

// envInherited passes [inherited] to child processes, as JSON.
const envInherited = "ZOOCTL_INHERITED"

// inherited is what the zooctl processes above this one have handed down.
//
// A parent also shows its settings in variables such as ZOOCTL_AUTH, for scripts. A user's own variable holds for
// every ensemble, so a child has to tell the two apart.
type inherited struct {
	Ensembles []inheritedEnsemble      `json:"ensembles"` // the outermost first
	Variables map[string]shownVariable `json:"variables,omitempty"`
	Named     Ensemble                 `json:"named,omitzero"` // the variables that name an ensemble, as the parent left them
}

type inheritedEnsemble struct {
	Servers  []string `json:"servers"`
	Context  string   `json:"context,omitempty"`
	Settings Layer    `json:"settings,omitempty"`
}

// shownVariable is the variable of a setting.
type shownVariable struct {
	Shown string `json:"shown,omitempty"` // the parent's value; any other is from a script in between
	Own   string `json:"own,omitempty"`   // the user's value, which the parent has replaced
}

func (r *Resolver) inherited() (h inherited, err error) {
	text := r.Getenv(envInherited)
	if text != "" && json.Unmarshal([]byte(text), &h) != nil {
		return inherited{}, &failure.UsageError{Reason: envInherited + " is damaged", Hint: "zooctl sets it for the commands that it runs: pass it on unchanged, or unset it"}
	}
	return h, nil
}

// CheckEnvironment fails if what a parent has handed down cannot be read.
func (r *Resolver) CheckEnvironment() error {
	_, err := r.inherited()
	return err
}

// UserValues returns the values that the user's own variable has for a global flag, and not a parent's.
func (r *Resolver) UserValues(flag string) []string {
	h, _ := r.inherited() // CheckEnvironment reports it
	variable := VariableOf(flag)
	if value := h.own(variable, r.Getenv(variable)); value != "" {
		return r.variableValues(flag, value)
	}
	return nil
}

// namedByVariables returns what ZOOCTL_SERVERS, ZOOCTL_CLUSTER and ZOOCTL_CONTEXT name. A parent sets the first for
// its children, which must not hide a cluster or a context that a script has named since.
func (r *Resolver) namedByVariables() Ensemble {
	named := ensembleIn(r.Getenv)
	h, _ := r.inherited() // CheckEnvironment reports it
	if parent := h.Named; named.Servers != "" && named.Servers == parent.Servers {
		switch {
		case named.Cluster != "" && named.Cluster != parent.Cluster:
			return Ensemble{Cluster: named.Cluster}
		case named.Context != "" && named.Context != parent.Context:
			return Ensemble{Context: named.Context}
		}
	}
	switch {
	case named.Servers != "":
		return Ensemble{Servers: named.Servers}
	case named.Cluster != "":
		return Ensemble{Cluster: named.Cluster}
	}
	return named
}

func ensembleIn(getenv func(string) string) Ensemble {
	return Ensemble{Servers: getenv("ZOOCTL_SERVERS"), Cluster: getenv("ZOOCTL_CLUSTER"), Context: getenv("ZOOCTL_CONTEXT")}
}

// settingsFor returns the settings that were handed down for t. A context gets only its own.
func (h inherited) settingsFor(t *Target) (Layer, bool) {
	for _, e := range slices.Backward(h.Ensembles) {
		if t.isAmong(e.Servers) && (t.Context == "" || t.Context == e.Context) {
			return e.Settings, true
		}
	}
	return nil, false
}

// own returns the user's value of a variable that is now value.
func (h inherited) own(variable, value string) string {
	if v := h.Variables[variable]; value == v.Shown {
		return v.Own
	}
	return value
}

// environmentFor returns the settings that the environment has for t: those of a parent if t is its ensemble, and
// else the user's variables. A variable that a script has changed or removed since overrules the parent.
func (r *Resolver) environmentFor(t *Target) Layer {
	h, _ := r.inherited() // CheckEnvironment reports it
	handed, same := h.settingsFor(t)
	l := Layer{}
	maps.Copy(l, handed)
	for _, name := range SettingFlags() {
		variable := VariableOf(name)
		value := r.Getenv(variable)
		if same && value == h.Variables[variable].Shown {
			continue
		}
		delete(l, name)
		if value = h.own(variable, value); value != "" {
			l[name] = r.variableValues(name, value)
		}
	}
	return l
}

// variableValues returns the values of a flag in its variable.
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
