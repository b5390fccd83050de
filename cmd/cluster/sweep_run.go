package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/cluster/internal/sweep"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/target"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster"
	"github.com/zooctl/zooctl/recipes/runner"
)

// sweepRun holds the state of 'cluster run --sweep', which reruns the user's command once for each request
// and fault. Its methods are the callbacks that [sweep.Sweep] uses to start ensembles and run the command.
type sweepRun struct {
	app                *cli.App
	cmd                *cobra.Command
	clusterSpec        localcluster.Spec
	command            runner.Command
	hasStartedEnsemble bool // whether startEnsemble has been called before
}

func runSweep(cmd *cobra.Command, a *cli.App, clusterSpec localcluster.Spec, flag *sweepFlag, argv []string) error {
	ctx := cmd.Context()
	s, err := flag.parse(cmd, clusterSpec)
	if err != nil {
		return err
	}
	clusterSpec.Ports = nil // the proxy listens on these ports, so that a command with hard-coded ports cannot bypass it
	r := &sweepRun{app: a, cmd: cmd, clusterSpec: clusterSpec, command: cli.Child(a, argv, os.Environ())}
	if err := r.command.Check(); err != nil {
		return a.ChildResult(ctx, cmd, "", runner.Outcome{}, err)
	}
	source, err := locationflags.OpenSeed(ctx, a, cmd, &r.clusterSpec)
	if err != nil {
		return err
	}
	defer source.Close()
	s.StartEnsemble, s.RunCommand, s.ReproCommand = r.startEnsemble, r.runCommand, r.reproCommand

	a.Notice("running the command without faults")
	plan, err := s.Plan(ctx)
	if baseline, ok := errors.AsType[*sweep.BaselineError](err); ok {
		fmt.Fprint(a.Err, baseline.QuotedOutput())
		return &cli.Failure{Op: "--sweep", Err: err}
	}
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	return r.execute(ctx, s, plan)
}

// execute runs the plan and prints the results, even if the sweep is interrupted.
func (r *sweepRun) execute(ctx context.Context, s *sweep.Sweep, plan *sweep.Plan) error {
	r.app.Notice(plan.String())
	bar := r.app.Progress("sweeping", plan.Runs())
	report, err := s.Run(ctx, plan, func(report *sweep.Report) {
		bar.Show(fmt.Sprintf("sweeping (%d failed)", report.Failed), len(report.Runs))
	})
	bar.Stop()
	if err := cmp.Or(context.Cause(ctx), err, r.app.Print(report.View())); err != nil {
		return err
	}
	if !report.OK() {
		return cli.Exit(exit.No)
	}
	return nil
}

func (r *sweepRun) startEnsemble(ctx context.Context) (servers []string, remove func() error, err error) {
	if r.hasStartedEnsemble && !r.app.Quiet { // show the notices and progress of --seed only once
		r.app.Quiet = true
		defer func() { r.app.Quiet = false }()
	}
	r.hasStartedEnsemble = true
	c, status, err := startAttached(ctx, r.cmd, r.app, r.clusterSpec)
	if err != nil {
		return nil, nil, err
	}
	return status.Servers, func() error { return shutDown(ctx, c) }, nil
}

func (r *sweepRun) runCommand(ctx context.Context, direct, proxied []string, output io.Writer) (int, error) {
	run := r.command
	run.Env = target.WithProxy(withEnsembleEnv(run.Env, localcluster.Status{Servers: proxied}), direct, proxied)
	run.Stdin, run.Stdout, run.Stderr = nil, output, output // no stdin, because the first run would consume it all
	run.OnMessage = func(line string) { fmt.Fprintln(output, "zooctl:", line) }
	run.OnWarning = run.OnMessage
	run.IgnoreSignals = true // Ctrl-C stops the sweep even if the command ignores it
	if !r.cmd.Flags().Changed("leftovers") {
		run.Survivors = runner.SurvivorsKill // otherwise daemons would pile up and disturb later runs
	}
	return cli.RunStep(ctx, r.app, run)
}

func (r *sweepRun) reproCommand(rule string) string {
	proxy := []string{"zooctl", "proxy", "--fault", rule}
	if ports := r.cmd.Flag("ports").Value.String(); ports != "" {
		proxy = append(proxy, "--listen", ports)
	}
	return reproCommand(r.cmd, slices.Concat(proxy, []string{"--"}, r.command.Argv), "sweep", "ports")
}
