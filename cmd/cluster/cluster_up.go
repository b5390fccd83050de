package cluster

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/locationflags"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/text/hints"
	"github.com/zooctl/zooctl/localcluster"
)

const (
	seedElsewhere hints.Hint = "give another name; `zooctl cluster down {name}` deletes this one with its data"
	movePorts     hints.Hint = "a cluster keeps its ports: stop the program that uses this one, or move the cluster with `zooctl cluster up {name} --ports PORTS`"
)

func newClusterUp(a *cli.App) *cobra.Command {
	var wanted localcluster.Spec
	var unique bool
	cmd := &cobra.Command{
		Use:        "up [NAME]",
		Aliases:    []string{"create"},
		SuggestFor: []string{"start", "new", "init"},
		Short:      "Start an ensemble and wait until it is ready",
		Long: `Start an ensemble on this machine, wait until it serves, and make it the default.

It runs until 'cluster down', even if you log out. If the cluster exists, servers that are down
start again with their data, and --seed is refused.

Clients find it on 127.0.0.1, from port 2181 on if those ports are free and --unique is not given.
After 'down --keep-data' a cluster keeps its ports and address, and no other cluster gets them by
default. --ports and --listen then move it with its data.

-o env prints the variables of 'cluster run' for eval. If the start fails, that eval ends the
script.`,
		Example: `  zooctl cluster up -n 3
  zooctl cluster up copy --seed prod:/app
  zooctl cluster up real --engine apache --dist /opt/zookeeper
  # Jobs that run side by side each get their own.
  eval "$(zooctl cluster up --unique -o env)"; make test; zooctl cluster down`,
		Annotations:       spec.LocalCluster(spec.Word.Optional(), spec.Formats(render.FormatEnv)),
		ValidArgsFunction: a.CompleteClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case unique && len(args) > 0:
				return cli.UsageErrorf(cmd, "--unique cannot be used with a cluster name")
			case unique:
				wanted.Name, wanted.AnyPorts = localcluster.UniqueName(), true
			default:
				chosen, err := choose(a, args)
				if err != nil {
					return err
				}
				wanted.Name = chosen.name
			}
			if cmd.Flags().Changed("size") && wanted.Size < 1 {
				return cli.UsageErrorf(cmd, "-n %d: an ensemble must have at least 1 server", wanted.Size)
			}
			ctx, cancel := a.WithTimeout(cmd.Context())
			defer cancel()
			if locationflags.HasSeed(cmd) && clusterExists(wanted.Name) { // fail early; Up would reject this only after the seed data has been read
				return cli.UsageErrorf(cmd, "cluster %s exists, and --seed can only be used for a new cluster: %s", wanted.Name, seedElsewhere.With(wanted.Name))
			}
			source, err := locationflags.OpenSeed(ctx, a, cmd, &wanted)
			if err != nil {
				return err
			}
			defer source.Close()
			status, already, err := localcluster.Up(ctx, wanted)
			if err == nil && !unique { // parallel jobs must not change each other's current cluster
				err = use(a, wanted.Name)
			}
			if err == nil && unique && a.Output != render.FormatEnv {
				err = markUnselected(status)
			}
			if errors.Is(err, localcluster.ErrPortInUse) && wanted.Ports == nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Path: wanted.Name, Err: err, Hint: movePorts.With(wanted.Name)}
			}
			if err != nil {
				return a.ClusterError(ctx, cmd, wanted.Name, err)
			}
			announce(a, status, already, !unique)
			if wanted.Dist != "" && status.Engine != "apache" {
				a.Notice(fmt.Sprintf("--dist is not used: the engine of cluster %s is %s", wanted.Name, status.Engine))
			}
			view := nodeTable(status)
			if unique {
				view = render.Text{Text: wanted.Name, Value: status}
			}
			return a.Print(withEnvVariables(view, status))
		},
	}
	cmd.Flags().IntVarP(&wanted.Size, "size", "n", 0, "start `N` servers (default 3)")
	cmd.Flags().BoolVar(&unique, "unique", false, "pick an unused name and print it; keep the default ensemble")
	addSpecFlags(a, cmd, &wanted)
	return cmd
}

// announce prints that a cluster is ready, and whether it has become the current ensemble.
func announce(a *cli.App, s localcluster.Status, already, current bool) {
	if already {
		fmt.Fprintf(a.Err, "cluster %s is up already\n", s.Name)
	} else {
		fmt.Fprintf(a.Err, "cluster %s is ready after %v\n", s.Name, s.ReadyIn.Round(time.Millisecond))
	}
	if current {
		fmt.Fprintf(a.Err, "cluster %s is now the current ensemble%s\n", s.Name, overridingVariable(a, s))
	}
	warnIfExposed(a, s)
}

// overridingVariable returns a message suffix if an environment variable will direct later commands to
// another ensemble, and "" otherwise.
func overridingVariable(a *cli.App, s localcluster.Status) string {
	if a.Shell.InShell {
		return ""
	}
	for _, name := range []string{"ZOOCTL_SERVERS", "ZOOCTL_CLUSTER", "ZOOCTL_CONTEXT"} {
		switch a.Shell.Getenv(name) {
		case "":
		case s.Name, strings.Join(s.Servers, ","):
			return ""
		default:
			return ", but " + name + " takes precedence while it is set"
		}
	}
	return ""
}
