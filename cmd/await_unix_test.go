//go:build linux || darwin

package cmd

import (
	"context"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

func TestWaitTimeoutReportsUnreachableServers(t *testing.T) {
	t.Parallel()
	withCommand := func(a *cli.App) *cobra.Command {
		var w cli.WaitFlag
		cmd := &cobra.Command{Use: "cut-off", Annotations: spec.Reads(), RunE: func(cmd *cobra.Command, _ []string) error {
			return a.Await(cmd, w, "/gate", "the barrier is still closed", func(ctx context.Context, conn *ops.Conn, _ bool) error {
				_ = conn.Close()
				<-ctx.Done()
				return ctx.Err()
			})
		}}
		w.Flag(cmd)
		root := newRoot(a)
		root.AddCommand(cmd)
		return root
	}
	env, d := inProcessEnv(t.TempDir()), &dialog{}
	a := cli.New(cli.NoInput, d, d, func(name string) string { return env[name] }, withCommand)
	defer a.Shell.Close()
	status := a.Run(t.Context(), []string{"cut-off", "-w", "50ms", "-z", clustertest.Start(t, 1)})
	assert.Equal(t, exit.NotNow, status, "exit code after the wait timed out")
	assert.Contains(t, d.output.String(), "no server can be reached", "timeout message")
}
