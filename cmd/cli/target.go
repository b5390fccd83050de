package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/config"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

// Ensemble names an ensemble in one of three ways.
type Ensemble struct{ Servers, Cluster, Context string }

func (c Ensemble) Count() int {
	n := 0
	for _, s := range []string{c.Servers, c.Cluster, c.Context} {
		if s != "" {
			n++
		}
	}
	return n
}

// Target is the ensemble of a command line, with its connection settings.
type Target struct {
	servers                 []string
	chroot                  string
	name                    string // "cluster dev", "context prod"; else the servers
	readOnly, protected     bool
	connect, SessionTimeout time.Duration // 0 is the default
	waitsForStart           bool          // the user set the connect timeout, so it also covers refused connections
	access                  accessSettings
}

// String is the target as --servers takes it.
func (t *Target) String() string { return strings.Join(t.servers, ",") + t.chroot }

// context returns the name of the target's context, or "".
func (t *Target) context() string {
	if name, ok := strings.CutPrefix(t.name, "context "); ok {
		return name
	}
	return ""
}

// hint says what to do about a failure, if that depends on the ensemble.
func (t *Target) hint(err error, path string) string {
	name, local := strings.CutPrefix(t.name, "cluster ")
	switch {
	case local && errors.Is(err, ops.ErrNoServer):
		return "'zooctl cluster up " + name + "' starts those of its servers that are down"
	case t.chroot != "" && path == "/" && errors.Is(err, ops.ErrNoNode):
		return "the chroot " + t.chroot + " is missing: 'create -p' of anything in it makes it, too"
	case errors.Is(err, ops.ErrInvalidACL) && strings.Contains(t.access.DefaultACL, "auth:") && len(t.access.Auth) == 0:
		return "the default ACL " + t.access.DefaultACL + " needs an identity: give one with --auth"
	}
	return ""
}

// Target returns the ensemble of the line. The first of these names it: a flag of the line; the
// ensemble of the shell; ZOOCTL_SERVERS, ZOOCTL_CLUSTER or ZOOCTL_CONTEXT; the choice that 'use' or
// 'cluster up' has stored; the default port of this machine, unless
// the chosen cluster has been brought down.
func (a *App) Target(ctx context.Context) (*Target, error) {
	if a.Line.Target == nil {
		c, err := a.ChosenEnsemble()
		if err != nil {
			return nil, err
		}
		t, err := a.find(ctx, c)
		if err != nil {
			return nil, err
		}
		a.apply(ctx, t)
		a.Line.Target = t
	}
	return a.Line.Target, nil
}

// ChosenEnsemble returns what the line, the shell, the environment or an earlier command has chosen,
// or nothing.
func (a *App) ChosenEnsemble() (Ensemble, error) {
	if a.Line.Ensemble.Count() > 0 {
		return a.Line.Ensemble, nil
	}
	kept := a.Shell.kept
	if a.Shell.Ensemble.Count() > 0 {
		a.Line.chosenBefore = kept != nil && kept.stored && kept.ensemble == a.Shell.Ensemble
		return a.Shell.Ensemble, nil
	}
	if named := a.namedByVariables(); named.Count() > 0 {
		return named, nil
	}
	if kept != nil { // what is stored now may be the choice of another process
		return Ensemble{}, nil
	}
	current, err := a.Dirs().Current()
	a.Line.chosenBefore = current.Context != ""
	return Ensemble{Cluster: current.Cluster, Context: current.Context}, err
}

// defaultEnsemble is where commands go if nothing is chosen.
const defaultEnsemble = "127.0.0.1:2181"

// defaultTarget returns the default target. After the chosen cluster was brought down, another program may listen
// on the default port, so the user must name an ensemble.
func (a *App) defaultTarget(ctx context.Context) (*Target, error) {
	former, err := a.Dirs().Former()
	if err != nil {
		return nil, err
	}
	if former == "" && a.Shell.kept != nil {
		former = a.Shell.kept.former
	}
	if former == "" {
		return a.find(ctx, Ensemble{Servers: defaultEnsemble})
	}
	var up []string
	all, _ := localcluster.List(ctx) // only for the hint
	for _, s := range all {
		if s.Up {
			up = append(up, s.Name)
		}
	}
	others := "no other is running"
	if len(up) > 0 {
		others = "running: " + strings.Join(up, ", ")
	}
	return nil, &Failure{
		Op: "cluster", Path: former, Err: fmt.Errorf("%w, and nothing else is chosen; %s", localcluster.ErrNotRunning, others),
		Hint: "'zooctl cluster use NAME' chooses a cluster, 'zooctl cluster up' starts one, and --servers " + defaultEnsemble + " names other servers",
	}
}

// find turns a choice into the ensemble that it names.
func (a *App) find(ctx context.Context, c Ensemble) (*Target, error) {
	switch {
	case c.Count() == 0:
		return a.defaultTarget(ctx)
	case c.Servers != "":
		servers, chroot, err := ops.ParseServers(c.Servers)
		if err != nil {
			return nil, &Failure{Op: "--servers", Path: c.Servers, Err: &UsageError{Reason: err.Error()}}
		}
		return &Target{servers: servers, chroot: chroot, name: c.Servers}, nil
	case c.Cluster != "":
		return findCluster(ctx, c.Cluster)
	}
	found, err := a.contextNamed(c.Context)
	if err != nil {
		if named, _ := a.NamedEnsemble(c.Context); named.Cluster != "" {
			return findCluster(ctx, named.Cluster)
		}
		return nil, &Failure{Op: "context", Path: c.Context, Err: err}
	}
	return contextTarget(c.Context, found)
}

func findCluster(ctx context.Context, name string) (*Target, error) {
	cluster, err := localcluster.Open(name)
	if err != nil {
		return nil, &Failure{Op: "cluster", Path: name, Err: err}
	}
	status, err := cluster.Status(ctx)
	if err != nil {
		return nil, &Failure{Op: "cluster", Path: name, Err: err}
	}
	if !status.Up {
		return nil, &Failure{Op: "cluster", Path: name, Err: localcluster.ErrNotRunning, Hint: "'zooctl cluster up " + name + "' starts it"}
	}
	return &Target{servers: status.Servers, name: "cluster " + name}, nil
}

func contextTarget(name string, c config.Context) (*Target, error) {
	servers, chroot, err := ops.ParseServers(strings.Join(c.Servers, ",") + c.Chroot)
	if err != nil {
		return nil, &Failure{Op: "context", Path: name, Err: &UsageError{Reason: err.Error()}}
	}
	return &Target{
		servers: servers, chroot: chroot, name: "context " + name,
		readOnly: c.ReadOnly, protected: c.Protected, access: accessOf(c),
		connect: time.Duration(c.ConnectTimeout), SessionTimeout: time.Duration(c.SessionTimeout),
	}, nil
}

// apply lets flags and the environment overrule what a context says.
func (a *App) apply(ctx context.Context, t *Target) {
	t.waitsForStart = a.IsSet["connect-timeout"] || t.connect != 0
	if a.IsSet["connect-timeout"] || t.connect == 0 {
		t.connect = time.Duration(a.connectTimeout)
	}
	if a.IsSet["session-timeout"] || t.SessionTimeout == 0 {
		t.SessionTimeout = time.Duration(a.sessionTimeout)
	}
	a.applyAccess(ctx, t)
	t.readOnly = t.readOnly || a.readOnly
	a.inheritGuards(t)
}
