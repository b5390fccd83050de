//go:build linux || darwin

package e2e_test

import (
	"context"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestWaitTimeoutReportsUnreachableServers(t *testing.T) {
	t.Parallel()

	withCommand := func(a *cli.App) *cobra.Command {
		var w cli.WaitFlag
		cutOff := &cobra.Command{Use: "cut-off", Annotations: spec.Reads(), RunE: func(c *cobra.Command, _ []string) error {
			return a.Sessions.Await(c, w, "/gate", "the barrier is still closed", func(ctx context.Context, conn *ops.Conn, _ bool) error {
				_ = conn.Close()
				<-ctx.Done()
				return ctx.Err()
			})
		}}

		w.Flag(cutOff)
		root := &cobra.Command{
			Use: "zooctl", SilenceErrors: true, SilenceUsage: true,
			PersistentPreRunE: func(c *cobra.Command, _ []string) error { return a.Begin(c) },
		}
		a.GlobalFlags(root.PersistentFlags())
		root.AddCommand(cutOff)
		return root
	}

	env, out := cmdtest.InProcessEnv(t.TempDir()), &hookedWriter{}
	a := cli.New(cli.NoInput, out, out, func(name string) string { return env[name] }, withCommand)
	defer a.Shell.Close()

	status := a.Run(t.Context(), []string{"cut-off", "-w", "50ms", "-z", clustertest.Start(t, 1)})
	assert.Equal(t, exit.NotNow, status, "exit code after the wait timed out")
	assert.Contains(t, string(out.text), "no server can be reached", "timeout message")
}
