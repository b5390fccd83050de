package target

import (
	"slices"
	"strings"

	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

const unsetVariable hints.Hint = "run `unset {first}` or `unset {others}`, or select the ensemble with --servers, --cluster or --context"

// Selection is the selected ensemble, with the setting that selected it.
type Selection struct {
	Ensemble
	Variable     string // the environment variable that selected the ensemble, or ""
	SavedContext bool   // the ensemble is the context saved by 'context use'

	overridden []ensembleVariable // the user's variables that rank below Variable
}

// ensembleVariable is an environment variable that names an ensemble.
type ensembleVariable struct {
	name, value string
	ensemble    Ensemble
}

// variables returns the environment variables for the fields of e that are set, in order of precedence.
func (e Ensemble) variables() (set []ensembleVariable) {
	for _, v := range []ensembleVariable{
		{"ZOOCTL_SERVERS", e.Servers, Ensemble{Servers: e.Servers}},
		{"ZOOCTL_CLUSTER", e.Cluster, Ensemble{Cluster: e.Cluster}},
		{"ZOOCTL_CONTEXT", e.Context, Ensemble{Context: e.Context}},
	} {
		if v.value != "" {
			set = append(set, v)
		}
	}
	return set
}

func readEnsembleEnv(getenv func(string) string) Ensemble {
	return Ensemble{Servers: getenv("ZOOCTL_SERVERS"), Cluster: getenv("ZOOCTL_CLUSTER"), Context: getenv("ZOOCTL_CONTEXT")}
}

// Choose returns the selected ensemble. In order of precedence, it comes from:
//
//   - this invocation's flags
//   - the shell
//   - ZOOCTL_SERVERS, ZOOCTL_CLUSTER or ZOOCTL_CONTEXT
//   - the choice stored by 'use' or 'cluster up'
func (r *Resolver) Choose() (Selection, error) {
	if r.Named.Count() > 0 {
		return Selection{Ensemble: r.Named}, nil
	}

	if r.Shell.Count() > 0 {
		var s Selection
		if r.Pinned != nil && r.Pinned.Ensemble == r.Shell {
			s = r.Pinned.selection
		}
		s.Ensemble = r.Shell
		return s, nil
	}

	// A shell ignores the stored choice, which another process may have changed.
	if s := r.selectByEnv(); s.Count() > 0 || r.Pinned != nil {
		return s, nil
	}

	current, err := r.dirs().Current()
	return Selection{Cluster: current.Cluster, Context: current.Context, SavedContext: current.Context != ""}, err
}

// selectByEnv returns the selection of the first variable that is set. As an exception, a ZOOCTL_SERVERS set by
// a parent zooctl or a failed 'cluster env' does not override a cluster or context that a script selected afterwards.
func (r *Resolver) selectByEnv() Selection {
	named := readEnsembleEnv(r.Getenv)
	h, _ := r.readInheritedSettings() // CheckEnvironment reports the error
	if parent := h.Named; named.Servers != "" {
		named = named.changedSince(parent)
		if named.Servers == parent.Servers && named.Count() > 1 {
			named.Servers = ""
		}
	} else if name, overridden := r.requestedCluster(); name != "" {
		named = named.changedSince(overridden)
		if named.Count() == 0 {
			return Selection{Cluster: name, Variable: "ZOOCTL_SERVERS"}
		}
	}

	set := named.variables()
	if len(set) == 0 {
		return Selection{}
	}
	s := Selection{Ensemble: set[0].ensemble, Variable: set[0].name, overridden: set[1:]}

	// If the variables agree, select the context, because only it has the credentials and safeguards. That holds even
	// if an earlier 'cluster env' has overridden the context, because its marker stays in the environment.
	last := set[len(set)-1]
	if len(set) > 1 && r.isSavedContext(last.ensemble) && r.sameServersAndChroot(s.Ensemble, last.ensemble) && len(r.conflicts(s)) == 0 {
		return Selection{Ensemble: last.ensemble, Variable: last.name}
	}
	return s
}

// isSavedContext reports whether e names a context. e.Context may instead be the name of a local cluster.
func (r *Resolver) isSavedContext(e Ensemble) bool {
	if e.Context == "" {
		return false
	}
	_, err := r.ContextNamed(e.Context)
	return err == nil
}

// changedSince returns e without the cluster and the context that it shares with old.
func (e Ensemble) changedSince(old Ensemble) Ensemble {
	if e.Cluster == old.Cluster {
		e.Cluster = ""
	}
	if e.Context == old.Context {
		e.Context = ""
	}
	return e
}

// IsSelectedByEnv reports whether an environment variable selects an ensemble.
func IsSelectedByEnv(getenv func(string) string) bool {
	return (&Resolver{Getenv: getenv}).selectByEnv().Count() > 0
}

// SelectionEnv returns the environment entries that make a child select e.
func SelectionEnv(e Ensemble) []string {
	return []string{"ZOOCTL_SERVERS=" + e.Servers, "ZOOCTL_CLUSTER=" + e.Cluster, "ZOOCTL_CONTEXT=" + e.Context, envRequested + "="}
}

// conflicts returns the variables that s overrides although the user set them to other servers or another chroot.
func (r *Resolver) conflicts(s Selection) []ensembleVariable {
	return slices.DeleteFunc(slices.Clone(s.overridden), func(v ensembleVariable) bool {
		return r.isOverriddenByZooctl(v) || r.sameServersAndChroot(s.Ensemble, v.ensemble)
	})
}

// ConflictsWithLocalCluster reports whether a variable in [Resolver.Conflict] leads to a local cluster.
func ConflictsWithLocalCluster(getenv func(string) string) bool {
	r := Resolver{Getenv: getenv}
	return slices.ContainsFunc(r.conflicts(r.selectByEnv()), func(v ensembleVariable) bool { return r.localCluster(v.ensemble) != nil })
}

// Conflict describes the overridden environment variables that name other servers or another chroot than the
// selected one. It returns "" if there are none.
func (r *Resolver) Conflict() string {
	s, _ := r.Choose() // only the stored choice can fail, and it overrides nothing
	var ignored []string
	for _, v := range r.conflicts(s) {
		ignored = append(ignored, v.name+"="+v.value)
	}
	if len(ignored) == 0 {
		return ""
	}
	return s.Variable + "=" + RedactServers(r.Getenv(s.Variable)) + " and " + strings.Join(ignored, " and ") + " name different ensembles or chroots"
}

// CheckConflict returns a usage error if there is a [Resolver.Conflict]. One of the variables is probably forgotten,
// and there is no telling which.
func (r *Resolver) CheckConflict() error {
	conflict := r.Conflict()
	if conflict == "" {
		return nil
	}

	s, _ := r.Choose()
	var others []string
	for _, v := range r.conflicts(s) {
		others = append(others, v.name)
	}
	return &failure.UsageError{Reason: conflict, Hint: unsetVariable.With(s.Variable, others)}
}

// DefaultOverride returns the end of a message about saved, the default ensemble, if an environment variable
// directs later commands elsewhere. Otherwise it returns "". A shell's own selection overrides the variables.
// The servers of a context are no substitute for that context, because they lack its credentials and safeguards.
func DefaultOverride(getenv func(string) string, inShell bool, saved Ensemble) string {
	r := Resolver{Getenv: getenv}
	s := r.selectByEnv()
	if inShell || s.Variable == "" || s.Ensemble == saved || (saved.Cluster != "" && r.sameServers(s.Ensemble, saved)) {
		return ""
	}
	if h, _ := r.readInheritedSettings(); saved.Context != "" && s.Servers != "" && s.Servers == h.Named.Servers {
		if n := len(h.Ensembles); n > 0 && h.Ensembles[n-1].Context == saved.Context && r.sameServers(s.Ensemble, saved) {
			return "" // a parent zooctl has passed on that context with its settings
		}
	}
	return ", but " + s.Variable + " takes precedence while it is set"
}

// sameServersAndChroot reports whether selected and other lead to the same servers and the same chroot. A cluster has
// no chroot of its own, so it allows any in ZOOCTL_SERVERS.
func (r *Resolver) sameServersAndChroot(selected, other Ensemble) bool {
	return r.sameServers(selected, other) && (other.Cluster != "" || r.chrootOf(selected) == r.chrootOf(other))
}

// chrootOf returns the chroot of e, or "" if it has none or is invalid.
func (r *Resolver) chrootOf(e Ensemble) string {
	if e.Context != "" {
		c, _ := r.ContextNamed(e.Context)
		e.Servers = strings.Join(c.Servers, ",") + c.Chroot
	}
	_, chroot, _ := ops.ParseServers(e.Servers)
	return chroot
}

// sameServers reports whether a and b lead to the same servers, regardless of chroots. It contacts no server, so
// it also works for a cluster that is stopped or paused.
func (r *Resolver) sameServers(a, b Ensemble) bool {
	clusterA, serversA := r.locate(a)
	clusterB, serversB := r.locate(b)

	// A context that agrees is used instead of a's servers, so one shared server is not enough. Otherwise a check
	// of a dead server would be answered by another.
	if b.Context != "" && len(serversA) > 0 && len(serversB) > 0 {
		return equalServers(serversA, serversB)
	}
	return (clusterA != "" && clusterA == clusterB) || shareServer(serversA, serversB)
}

// locate returns the local cluster and the servers that e leads to, as far as they are known. An invalid e
// leads nowhere.
func (r *Resolver) locate(e Ensemble) (cluster string, servers []string) {
	if e.Context != "" {
		c, _ := r.ContextNamed(e.Context)
		e, _ = r.NamedEnsemble(e.Context)
		e.Servers = strings.Join(c.Servers, ",")
	}
	servers, _, _ = ops.ParseServers(BehindProxy(r.Getenv, e.Servers))
	if e.Cluster == "" && len(servers) > 0 {
		e.Cluster, _ = localcluster.WithServer(servers)
	}
	return e.Cluster, servers
}

// localCluster returns the local cluster that e leads to, or nil.
func (r *Resolver) localCluster(e Ensemble) (c *localcluster.Cluster) {
	if name, _ := r.locate(e); name != "" {
		c, _ = localcluster.Open(name)
	}
	return c
}
