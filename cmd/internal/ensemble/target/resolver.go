// Package target determines which ensemble and credentials a command uses, and how they are passed to child
// processes. [Resolver] finds the [Target], and [Credentials] reads its secrets.
package target

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/zooctl/zooctl/cmd/internal/config"
	"github.com/zooctl/zooctl/cmd/internal/report/failure"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/ops"
)

const chooseCluster hints.Hint = "by default, zooctl connects to the local cluster that you used last, and that cluster was stopped or deleted; run `zooctl cluster use NAME` to select another cluster, run `zooctl cluster up {name}` to restart or recreate it, or connect to other servers with --servers {servers}"

// Resolver selects an ensemble and its settings from flags, shell state, environment variables and stored
// contexts.
type Resolver struct {
	Getenv func(string) string
	Named  Ensemble        // selected by this invocation's flags
	Shell  Ensemble        // selected in the zooctl shell
	Pinned *PinnedEnsemble // snapshot of the selection; nil except in the shell and the browse command
	Flags  []BoundFlags    // flags of the enclosing invocations, outermost first, and then of this one

	ConnectTimeout, SessionTimeout Timeout
	ReadOnly                       bool // --read-only
	Confirmed                      bool // the user has confirmed this invocation's writes

	PromptDir func() string // returns a child's value of [EnvPromptDir]; may be nil
}

// Timeout is the value of a timeout flag. Unless Given is true, a context's setting takes precedence.
type Timeout struct {
	Value time.Duration
	Given bool
}

// Resolve returns the target for a result of [Resolver.Choose]. If nothing is chosen, it defaults to
// 127.0.0.1:2181, but fails if the previously chosen cluster was brought down.
func (r *Resolver) Resolve(ctx context.Context, chosen Ensemble) (*Target, error) {
	t, err := r.lookupTarget(ctx, chosen)
	if err != nil {
		return nil, err
	}
	r.applyOverrides(ctx, t)
	return t, nil
}

func (r *Resolver) dirs() config.Dirs { return config.Find(r.Getenv) }

// defaultEnsemble is the connection string used when no ensemble is selected.
const defaultEnsemble = "127.0.0.1:2181"

// defaultTarget returns the default target. After the chosen cluster was brought down, another program may listen
// on the default port, so the user must name an ensemble.
func (r *Resolver) defaultTarget(ctx context.Context) (*Target, error) {
	former, err := r.dirs().Former()
	if err != nil {
		return nil, err
	}
	if former == "" && r.Pinned != nil {
		former = r.Pinned.formerCluster
	}
	if former == "" {
		return r.lookupTarget(ctx, Ensemble{Servers: defaultEnsemble})
	}

	var up []string
	all, _ := localcluster.List(ctx) // only for the hint
	for _, s := range all {
		if s.Up {
			up = append(up, s.Name)
		}
	}
	others := "there are no running local clusters"
	if len(up) > 0 {
		others = "running: " + strings.Join(up, ", ")
	}

	return nil, &failure.Failure{
		Op:   "cluster",
		Path: former,
		Err:  fmt.Errorf("%w, and no other ensemble is selected; %s", localcluster.ErrNotRunning, others),
		Hint: chooseCluster.With(former, defaultEnsemble),
	}
}

// lookupTarget looks up the target for c, without applying flags or environment variables.
func (r *Resolver) lookupTarget(ctx context.Context, c Ensemble) (*Target, error) {
	switch {
	case c.Count() == 0:
		return r.defaultTarget(ctx)
	case c.Servers != "":
		servers, chroot, err := ops.ParseServers(c.Servers)
		if err != nil {
			return nil, &failure.Failure{Op: "--servers", Path: RedactServers(c.Servers), Err: &failure.UsageError{Reason: err.Error()}}
		}
		t := &Target{Servers: servers, Chroot: chroot, rawServers: c.Servers}
		if origin := r.Origin(c); origin != nil {
			t.ReadOnly, t.Protected = origin.ReadOnly, origin.Protected
			t.inheritSettings(r.Pinned.origins)
		}
		return t, nil
	case c.Cluster != "":
		return findCluster(ctx, c.Cluster)
	}

	found, err := r.ContextNamed(c.Context)
	if err != nil {
		if named, _ := r.NamedEnsemble(c.Context); named.Cluster != "" {
			return findCluster(ctx, named.Cluster)
		}
		return nil, &failure.Failure{Op: "context", Path: RedactServers(c.Context), Err: err}
	}
	return contextTarget(c.Context, found)
}

func findCluster(ctx context.Context, name string) (*Target, error) {
	cluster, err := localcluster.Open(name)
	if err != nil {
		return nil, &failure.Failure{Op: "cluster", Path: name, Err: err}
	}

	status, err := cluster.Status(ctx)
	if err != nil {
		return nil, &failure.Failure{Op: "cluster", Path: name, Err: err}
	}
	if !status.Up {
		return nil, &failure.Failure{Op: "cluster", Path: name, Err: localcluster.ErrNotRunning}
	}
	return &Target{Servers: status.Servers, Cluster: name}, nil
}

func contextTarget(name string, c config.Context) (*Target, error) {
	servers, chroot, err := ops.ParseServers(strings.Join(c.Servers, ",") + c.Chroot)
	if err != nil {
		return nil, &failure.Failure{Op: "context", Path: name, Err: &failure.UsageError{Reason: err.Error()}}
	}
	return &Target{
		Servers:        servers,
		Chroot:         chroot,
		Context:        name,
		ReadOnly:       c.ReadOnly,
		Protected:      c.Protected,
		settings:       settingsOf(c),
		ConnectTimeout: time.Duration(c.ConnectTimeout),
		SessionTimeout: time.Duration(c.SessionTimeout),
	}, nil
}

// applyOverrides overrides t's context settings with flags and environment variables.
func (r *Resolver) applyOverrides(ctx context.Context, t *Target) {
	t.WaitsForStart = r.ConnectTimeout.Given || t.ConnectTimeout != 0
	if r.ConnectTimeout.Given || t.ConnectTimeout == 0 {
		t.ConnectTimeout = r.ConnectTimeout.Value
	}
	if r.SessionTimeout.Given || t.SessionTimeout == 0 {
		t.SessionTimeout = r.SessionTimeout.Value
	}
	r.applySettings(ctx, t)
	t.ReadOnly = t.ReadOnly || r.ReadOnly
	r.inheritSafeguards(t)
}
