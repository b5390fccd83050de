package cluster

import (
	"errors"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/ensemble/javafiles"
	"github.com/zooctl/zooctl/cmd/internal/render"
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

The server prints its client address when it starts listening, logs to stderr, and shuts down
cleanly on SIGINT or SIGTERM. It stores its data in the zooctl subdirectory of dataDir.

Settings that have no effect cause a warning, and unsupported features cause an error. Java system
properties are read from -D flags and from the environment variables JVMFLAGS, SERVER_JVMFLAGS and
KAFKA_OPTS.

The server listens on 127.0.0.1 unless zoo.cfg specifies an address. To accept clients from other
hosts or containers, set clientPortAddress=0.0.0.0. The servers of an ensemble authenticate each
other with a shared secret, read from the file set by zooctl.secretFile. Without that setting, all
servers must use loopback addresses and run as the same user.`,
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
			o.Log = escapingWriter{a.IO.Err}
			o.Started = func(s localcluster.Served) {
				sdnotify.Ready("listening on " + s.Address)
				_ = a.IO.Print(render.Text{Value: s, Text: s.Address}) // keep serving even if stdout is closed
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
	cmd.Flags().IntVar(&o.ID, "myid", 0, "use server ID `N` instead of the ID in the myid file")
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
