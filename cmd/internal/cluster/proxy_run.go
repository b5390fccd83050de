package cluster

import (
	"cmp"
	"context"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/proxy"
	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/sys/dns"
	"github.com/zooctl/zooctl/internal/zk/session"
	"github.com/zooctl/zooctl/recipes/runner"
)

// drainTimeout is how long the proxy waits for outstanding replies after the command exits.
const drainTimeout = time.Second

// proxyRun holds the state of one invocation of the proxy command.
type proxyRun struct {
	app       *cli.App
	cmd       *cobra.Command
	flags     *proxyFlags
	cfg       proxy.Config
	listeners proxy.Listeners
	direct    *cli.Target // the ensemble at its real addresses
	proxied   *cli.Target // the same ensemble at the proxy's addresses
}

func runProxy(a *cli.App, cmd *cobra.Command, flags *proxyFlags, argv []string) error {
	if argv != nil {
		run := a.Processes.Child(argv, os.Environ())
		if err := run.Check(); err != nil {
			return a.Processes.ChildResult(cmd.Context(), cmd, "", runner.Outcome{}, err)
		}
	}

	r := &proxyRun{app: a, cmd: cmd, flags: flags}
	if err := r.listen(argv != nil); err != nil {
		return err
	}
	defer r.listeners.Close()

	out, err := openProxyOutput(cmd.Context(), a, flags, argv != nil)
	if err != nil {
		return err
	}
	r.cfg.Observe, r.cfg.Problem = out.observe, out.notices.Add

	if argv == nil {
		return r.runUntilInterrupted(out)
	}
	return r.runCommand(argv, out)
}

// listen resolves the target ensemble, waits until one of its servers is reachable, and opens a proxy port
// for each server.
func (r *proxyRun) listen(hasCommand bool) (err error) {
	a := r.app
	ctx, cancel := a.Sessions.WithTimeout(r.cmd.Context())
	defer cancel()

	if r.direct, err = a.Sessions.Target(ctx); err != nil {
		return err
	}
	t := r.direct

	// Reject an invalid --listen before waiting for a server, if the number of servers is already known.
	if !slices.ContainsFunc(t.Servers, dns.IsSRV) {
		if _, err := listenAddresses(r.flags.listenAddress, len(t.Servers)); err != nil {
			return err
		}
	}

	dial, err := a.Sessions.DialConfig(ctx, 0)
	if err != nil {
		return err
	}
	r.cfg = proxy.Config{
		Servers:        t.Servers,
		TLS:            dial.TLS,
		ConnectTimeout: t.ConnectTimeout,
		MaxBuffer:      t.MaxBuffer(),
		ReadOnly:       t.ReadOnly || (t.Protected && !a.Settings.Yes),
		KeepValues:     r.flags.showValues,
		Faults:         fault.NewInjector(r.flags.rules, r.flags.seed),
		CheckServer:    func(ctx context.Context) error { return session.CheckServer(ctx, &dial) },
	}

	if err := r.cfg.AwaitServer(ctx, dial.StartTimeout); err != nil {
		return &cli.Failure{Op: "proxy", Err: cli.TimeoutCause(ctx, err)}
	}

	// With SRV records, the number of servers is known only now.
	addresses, err := listenAddresses(r.flags.listenAddress, len(r.cfg.Servers))
	if err != nil {
		return err
	}
	if r.listeners, err = proxy.Listen(addresses, r.cfg.Servers); err != nil {
		return listenFailure(err)
	}
	r.proxied = t.Through(r.listeners.Addresses(), r.cfg.ReadOnly)

	r.warnAboutAccess()
	if !hasCommand && (len(dial.Auth) > 0 || dial.Kerberos != nil) {
		a.IO.Notice("the proxy does not authenticate for its clients: each client must log in itself")
	}
	if slices.ContainsFunc(r.flags.rules, (*fault.Rule).IsRandom) && !r.cmd.Flags().Changed("fault-seed") {
		a.IO.Notice(formatSeedFlag(r.flags.seed) + " repeats the random faults of this run")
	}
	return nil
}

// warnAboutAccess tells the user who can connect to the proxy, with which credentials, and whether writes are
// allowed.
func (r *proxyRun) warnAboutAccess() {
	users := "every user of this machine"
	if !r.listeners.AreLoopbackOnly() {
		users = "everybody who can reach its ports"
		r.app.IO.Warn("warning: other machines can connect to the proxy, without TLS; the servers see them as connections from this machine")
	}
	if tls := r.cfg.TLS; tls != nil && tls.Certificate != nil {
		r.app.IO.Warn("warning: while the proxy runs, " + users + " can act with your client certificate")
	}

	if r.direct.ReadOnly {
		r.app.IO.Notice("note: the proxy will refuse all writes, because the connection is read-only")
	} else if r.cfg.ReadOnly {
		r.app.IO.Notice("the proxy refuses writes to " + r.direct.Name() + "; --yes allows them")
	}
}

// listenRecord announces the proxy's addresses. It is the first output record of a proxy that runs without a
// child command.
type listenRecord struct {
	Type    string   `json:"type"`
	Connect string   `json:"connect"`
	Listen  []string `json:"listen"`
	Servers []string `json:"servers"` // in the same order as Listen
}

func (r *proxyRun) runUntilInterrupted(out *proxyOutput) error {
	ctx, stop := cli.WhileRead(r.cmd.Context(), r.app.IO.Out)
	defer stop()

	err := out.console.Print(render.Stream[listenRecord]{
		Events:  render.Rows([]listenRecord{{"listen", r.proxied.String(), r.proxied.Servers, r.cfg.Servers}}),
		Columns: []render.Column[listenRecord]{{Name: "connect", Cell: func(l listenRecord) any { return l.Connect }}},
	})
	if err == nil {
		p := proxy.Start(r.listeners, r.cfg)
		select {
		case <-ctx.Done():
		case <-out.traceFailed():
		}
		p.Close(0)
	}

	err = cmp.Or(err, out.close(ctx))
	return cmp.Or(err, r.reportFaults(nil), context.Cause(ctx))
}

func (r *proxyRun) runCommand(argv []string, out *proxyOutput) error {
	ctx := r.cmd.Context()
	run := r.app.Processes.Child(argv, target.ProxiedEnvironment(r.app.Processes.ChildCommand(r.direct, argv).Env, r.proxied))
	if r.app.Shell.Script {
		run.Stdin = nil // stdin holds the rest of the script, which the command must not consume
	}

	run.Env = slices.DeleteFunc(run.Env, func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return slices.Contains(connectionStringEnvVars, name)
	})
	for _, name := range connectionStringEnvVars {
		run.Env = append(run.Env, name+"="+r.proxied.String())
	}

	p := proxy.Start(r.listeners, r.cfg)
	o, err := r.runChild(ctx, run, p)
	p.Close(drainTimeout)
	if unwritten := out.close(ctx); unwritten != nil { // only warn, because scripts rely on the command's exit code
		r.app.IO.Warn("the trace is incomplete: " + unwritten.Error())
	}

	if err == nil && o.Code == 0 {
		return r.reportFaults(nil)
	}
	_ = r.reportFaults(argv) // the command's exit code takes precedence
	return r.app.Processes.ChildResult(ctx, r.cmd, "", o, err)
}

// runChild runs the user's command. With --fixtures, the command's test fixtures share the rules and trace of p.
func (r *proxyRun) runChild(ctx context.Context, run runner.Command, p *proxy.Proxy) (runner.Outcome, error) {
	if r.flags.includeFixtures {
		host, err := fixture.StartHost(ctx, p)
		if err != nil {
			return runner.Outcome{}, listenFailure(err)
		}
		defer host.Close()
		run.Env = host.Environment(run.Env)
	}
	return runner.Run(ctx, run, nil)
}
