package cluster

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/javafiles"
	"github.com/zooctl/zooctl/cmd/render"
	"github.com/zooctl/zooctl/internal/auth/javaconf"
	"github.com/zooctl/zooctl/internal/sys/sdnotify"
	"github.com/zooctl/zooctl/localcluster"
)

func newServer(a *cli.App) *cobra.Command {
	var o localcluster.ServeOptions
	cmd := &cobra.Command{
		Use:   "server --config FILE",
		Short: "Run one server from a zoo.cfg",
		Long: `Run one ZooKeeper server in the foreground from a zoo.cfg, in place of 'zkServer.sh
start-foreground'.

It prints its client address once it listens, logs to stderr, and shuts down cleanly on SIGINT or
SIGTERM. Its data is in the folder zooctl of dataDir.

It warns about keys that have no effect, and refuses unsupported features. Java's system properties
come from -D, JVMFLAGS, SERVER_JVMFLAGS and KAFKA_OPTS.

It listens on 127.0.0.1 unless the file names an address. The servers of an ensemble authenticate
each other with the secret in zooctl.secretFile. Without that key they must all be on loopback and
belong to one user.`,
		Example: `  zooctl server --config zoo.cfg
  zooctl server --config zoo.cfg --myid 2 -D zookeeper.extendedTypesEnabled=true`,
		GroupID:     cli.GroupCluster,
		Annotations: spec.LocalCluster(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if o.Config == "" {
				return cli.UsageErrorf(cmd, "--config is missing: expected the path of a zoo.cfg")
			}
			if cmd.Flags().Changed("myid") && o.ID < 1 {
				return cli.UsageErrorf(cmd, "--myid %d: the server ID must be positive", o.ID)
			}
			flags, err := jvmSystemProperties(a)
			if err != nil {
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
			}
			o.Properties = append(flags, o.Properties...)
			o.Log = escapingWriter{a.Err}
			o.Started = func(s localcluster.Served) {
				sdnotify.Ready("listening on " + s.Address)
				_ = a.Print(render.Text{Value: s, Text: s.Address}) // keep serving even if stdout is closed
			}
			err = localcluster.Serve(cmd.Context(), o)
			switch {
			case err == nil:
				return nil
			case errors.Is(err, localcluster.ErrPortInUse):
				return &cli.Failure{Op: cli.CommandName(cmd), Err: err, Hint: "another program is listening on that address; this server may already be running"}
			}
			return &cli.Failure{Op: cli.CommandName(cmd), Err: err}
		},
	}
	cmd.AddCommand(newServerShim(a), newServerStatus(a))
	spec.FileVar(cmd.Flags(), &o.Config, "config", "", "read the configuration from `FILE`")
	cmd.Flags().IntVar(&o.ID, "myid", 0, "be server `N`, whatever dataDir's myid says")
	cmd.Flags().StringArrayVarP(&o.Properties, "define", "D", nil, "set the system property `KEY=VALUE`")
	return cmd
}

// jvmSystemProperties returns the Java system properties from environment variables such as SERVER_JVMFLAGS,
// as KEY=VALUE strings.
func jvmSystemProperties(a *cli.App) ([]string, error) {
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
