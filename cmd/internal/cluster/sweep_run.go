package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cluster/internal/sweep"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/recipes/runner"
)

// estimateInterval is the minimum time between two notices about the progress of a sweep.
const estimateInterval = 30 * time.Second

// sweepRun holds the state of 'cluster run --sweep', which reruns the user's command once for each request
// and fault. Its methods are the callbacks that [sweep.Sweep] uses to start ensembles and run the command.
type sweepRun struct {
	app         *cli.App
	cmd         *cobra.Command
	clusterSpec localcluster.Spec
	command     runner.Command

	outputMu sync.Mutex // guards app.Quiet and stderr while runs are in progress
}

func runSweep(cmd *cobra.Command, a *cli.App, clusterSpec localcluster.Spec, flags *sweepFlags, argv []string) error {
	ctx := cmd.Context()
	s, err := flags.parse(a, cmd, &clusterSpec)
	if err != nil {
		return err
	}

	// The proxy listens on these ports, so that a command with hard-coded ports cannot bypass it.
	clusterSpec.Ports = nil
	r := &sweepRun{app: a, cmd: cmd, clusterSpec: clusterSpec, command: a.Processes.Child(argv, os.Environ())}
	if err := r.command.Check(); err != nil {
		return a.Processes.ChildResult(ctx, cmd, "", runner.Outcome{}, err)
	}

	source, err := locationflags.OpenSeed(ctx, a, cmd, &r.clusterSpec)
	if err != nil {
		return err
	}
	defer source.Close()

	s.Env, s.Stderr = withContainerInterval(r.command.Env, clusterSpec), a.IO.Err
	s.StartEnsemble = r.startEnsemble
	s.RunCommand = r.runCommand
	s.ReproCommand = r.reproCommand

	a.IO.Notice("running the command without faults")
	plan, err := s.Plan(ctx)
	if _, ok := errors.AsType[*sweep.BaselineError](err); ok {
		return &cli.Failure{Op: "--sweep", Err: err}
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}

	if plan.UsesFixtures && slices.ContainsFunc([]string{"size", "engine", "dist", "tick", "seed", "super", "fsync", "ports"}, cmd.Flags().Changed) {
		a.IO.Warn("warning: test fixtures start their own ensembles, which ignore flags such as -n, --engine, --tick and --seed; set the fixture's options instead")
	}
	for _, warning := range plan.Warnings {
		a.IO.Warn("warning: " + warning)
	}

	r.seedQuietly()
	report, err := r.execute(ctx, s, plan)
	if err := cmp.Or(context.Cause(ctx), err, a.IO.Print(report.View())); err != nil { // prints even after an interruption
		return err
	}

	switch {
	case !report.OK():
		if report.Passed == 0 && report.Failed > 1 {
			a.IO.Notice("no run passed; check that the command allows connection errors, and fails only if an invariant is broken")
		}
		return cli.Exit(exit.No)
	case flags.requireFaults && len(report.UntestedWrites) > 0:
		a.IO.Warn("--require-faults: the sweep fails, because at least one write was never tested")
		return cli.Exit(exit.No)
	case !s.All && len(s.Rules) == 0:
		a.IO.Notice("only lost requests and replies were tested; --sweep=all adds expiry, disconnections, outages and delays")
	}
	return nil
}

// execute runs the plan, and shows its progress and its failures on stderr.
func (r *sweepRun) execute(ctx context.Context, s *sweep.Sweep, plan *sweep.Plan) (*sweep.Report, error) {
	r.app.IO.Notice(plan.String())

	// The bar has no total, because its own estimate would assume that all runs take equally long.
	bar, estimatedAt := r.app.IO.Progress("sweeping", 0), time.Now()
	defer func() { bar.Stop() }()
	notice := func(text string) {
		bar.Stop()
		r.app.IO.Notice(text)
		bar = r.app.IO.Progress("sweeping", 0)
	}

	return s.Run(ctx, plan, func(p sweep.Progress) {
		r.outputMu.Lock()
		defer r.outputMu.Unlock()

		switch {
		case p.Failure != nil:
			notice(p.Failure.Headline())
		case p.Finished < p.Planned && time.Since(estimatedAt) > estimateInterval:
			notice(fmt.Sprintf("%d of %d runs finished, %d failed, about %v left", p.Finished, p.Planned, p.Failed, p.TimeLeft))
			estimatedAt = time.Now()
		}
		bar.Show(fmt.Sprintf("sweeping (%d failed, about %v left), runs to go:", p.Failed, p.TimeLeft), p.Planned-p.Finished)
	})
}

// seedQuietly hides the notices and progress of --seed, which the first run has already shown. It also makes
// parallel runs take turns, because they read from the same source.
func (r *sweepRun) seedQuietly() {
	seed, quiet := r.clusterSpec.Seed, r.app.IO.Quiet
	if seed == nil {
		return
	}
	r.clusterSpec.Seed = func(ctx context.Context, servers []string) error {
		r.outputMu.Lock()
		defer r.outputMu.Unlock()
		r.app.IO.Quiet = true
		defer func() { r.app.IO.Quiet = quiet }()
		return seed(ctx, servers)
	}
}

func (r *sweepRun) startEnsemble(ctx context.Context) (servers []string, remove func() error, err error) {
	c, status, err := startAttached(ctx, r.cmd, r.app, r.clusterSpec)
	if err != nil {
		return nil, nil, err
	}
	return status.Servers, func() error { return shutDown(ctx, c) }, nil
}

func (r *sweepRun) runCommand(ctx context.Context, env, direct, proxied []string, output io.Writer) (int, error) {
	run := r.command
	run.Env = target.WithProxy(withEnsembleEnv(env, localcluster.Status{Servers: proxied}), direct, proxied)
	run.Stdin, run.Stdout, run.Stderr = nil, output, output // no stdin, because the first run would consume it all
	run.OnMessage = func(line string) { fmt.Fprintln(output, "zooctl:", line) }
	run.OnWarning = run.OnMessage
	run.IgnoreSignals = true // Ctrl-C stops the sweep even if the command ignores it
	if !r.cmd.Flags().Changed("leftovers") {
		run.Survivors = runner.SurvivorsKill // otherwise daemons would pile up and disturb later runs
	}
	return r.app.Processes.RunStep(ctx, run)
}

func (r *sweepRun) reproCommand(rule string, usesFixtures bool) string {
	proxy := []string{"zooctl", "proxy", "--fault", rule}
	if usesFixtures {
		proxy = append(proxy, "--fixtures")
	}
	if ports := r.cmd.Flag("ports").Value.String(); ports != "" {
		proxy = append(proxy, "--listen", ports)
	}
	return reproCommand(r.cmd, slices.Concat(proxy, []string{"--"}, r.command.Argv), "sweep", "ports", "jobs", "require-faults")
}
