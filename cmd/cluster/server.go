package cluster

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/javafiles"
	"github.com/zooctl/zooctl/cmd/internal/spec"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/javaconf"
	"github.com/zooctl/zooctl/internal/sdnotify"
	"github.com/zooctl/zooctl/localcluster"
)

func newServer(a *cli.App) *cobra.Command {
	var o localcluster.ServeOptions
	cmd := &cobra.Command{
		Use:   "server --config FILE",
		Short: "Run one server as a zoo.cfg describes it",
		Long: `Server runs one ZooKeeper server in the foreground, as 'zkServer.sh
start-foreground' does, from the zoo.cfg that Apache ZooKeeper would take. It prints
its client address once it listens, writes its log to stderr, and shuts down
cleanly on an interrupt or SIGTERM.

A key that has no effect here is named in a warning; a file that needs an
unsupported feature is refused. Java's system properties come as -D, or in JVMFLAGS,
SERVER_JVMFLAGS and KAFKA_OPTS. Data is kept in the folder zooctl of dataDir.

Where the file names no address, the server listens on 127.0.0.1 alone. The servers
of an ensemble, server.N in the file, prove to each other that they know a secret:
the content of the file that the key zooctl.secretFile names. Without it they must
all be on the loopback address and belong to one user.`,
		Example: `  zooctl server --config zoo.cfg
  zooctl server --config zoo.cfg --myid 2 -D zookeeper.extendedTypesEnabled=true`,
		GroupID:     cli.GroupCluster,
		Annotations: spec.LocalCluster(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Config == "" {
				return cli.UsageErrorf(cmd, "--config is missing: want the path of a zoo.cfg")
			}
			if cmd.Flags().Changed("myid") && o.ID < 1 {
				return cli.UsageErrorf(cmd, "--myid %d: a server's number is above 0", o.ID)
			}
			flags, err := jvmFlags(a)
			if err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
			}
			o.Properties = append(flags, o.Properties...)
			o.Log = escapingWriter{a.Err}
			o.Started = func(s localcluster.Served) {
				sdnotify.Ready("listening on " + s.Address)
				_ = a.Print(render.Text{Value: s, Text: s.Address}) // the server also runs with a closed stdout
			}
			err = localcluster.Serve(cmd.Context(), o)
			switch {
			case err == nil:
				return nil
			case errors.Is(err, localcluster.ErrPortInUse):
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err, Hint: "another program listens there: perhaps this server runs already"}
			}
			return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
		},
	}
	cmd.AddCommand(newServerShim(a), newServerStatus(a))
	spec.FileVar(cmd.Flags(), &o.Config, "config", "", "the configuration in `FILE`")
	cmd.Flags().IntVar(&o.ID, "myid", 0, "this is server `N`, whatever the file myid in dataDir says")
	cmd.Flags().StringArrayVarP(&o.Properties, "define", "D", nil, "set the system property `KEY=VALUE`")
	return cmd
}

// jvmFlags returns the system properties that the environment sets for servers, each KEY=VALUE.
func jvmFlags(a *cli.App) ([]string, error) {
	loader := javafiles.NewLoader(a.Shell.Getenv)
	if err := loader.AddEnvironment(javaconf.ServerFlags); err != nil {
		return nil, javafiles.Failure(err)
	}
	var all []string
	for _, s := range loader.Settings {
		all = append(all, s.Key+"="+s.Value)
	}
	return all, nil
}

// escapingWriter is a writer that escapes control characters in each line.
type escapingWriter struct{ w io.Writer }

func (e escapingWriter) Write(b []byte) (int, error) {
	line := strings.TrimSuffix(string(b), "\n")
	_, err := io.WriteString(e.w, render.Escape(line)+"\n")
	return len(b), err
}
