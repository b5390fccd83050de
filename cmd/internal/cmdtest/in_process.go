package cmdtest

import (
	"bytes"
	"context"
	"io"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd"
	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/internal/testutil/testwait"
)

// InProcessEnv is like [Env], for commands that run in the test process.
func InProcessEnv(home string) map[string]string {
	return map[string]string{"HOME": home, "AppData": home, "LocalAppData": home, "ZOOCTL_CONNECT_TIMEOUT": testwait.Timeout.String()}
}

// NewApp returns an App that runs commands in the test process, without input. The caller must close its Shell.
func NewApp(env map[string]string, stdout, stderr io.Writer) *cli.App {
	return cmd.NewApp(cli.NoInput, stdout, stderr, func(name string) string { return env[name] })
}

// RunInProcess runs a command line in the test process, and returns its exit code and combined output.
func RunInProcess(t *testing.T, env map[string]string, words ...string) (int, string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), testwait.Timeout)
	defer cancel()

	var stdout, stderr bytes.Buffer
	a := NewApp(env, &stdout, &stderr)
	defer a.Shell.Close()

	status := a.Run(ctx, words)
	assert.NoError(t, ctx.Err(), "%q should return before the timeout", words)
	return status, stdout.String() + stderr.String()
}

// ForEachCommand calls f for each command below c, except those that only group other commands.
func ForEachCommand(c *cobra.Command, f func(*cobra.Command)) {
	for _, sub := range c.Commands() {
		ForEachCommand(sub, f)
	}
	if c.HasParent() && c.Runnable() && !spec.Has(c, spec.Group) {
		f(c)
	}
}
