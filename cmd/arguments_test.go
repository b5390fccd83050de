package cmd

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/testutil/testport"
	"github.com/zooctl/zooctl/internal/testutil/testzk"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// resolveArguments parses a command line without running the command. It returns the arguments and the ensemble that
// the command would receive.
func resolveArguments(t *testing.T, env map[string]string, stderr io.Writer, words []string) (status int, args []string, ensemble cli.Ensemble) {
	t.Helper()
	a := cli.New(cli.NoInput, io.Discard, stderr, func(name string) string { return env[name] }, func(a *cli.App) *cobra.Command {
		root := newRoot(a)
		forEachCommand(root, func(c *cobra.Command) {
			c.RunE = func(_ *cobra.Command, given []string) (err error) {
				args = given
				ensemble, err = a.Sessions.ChosenEnsemble()
				return err
			}
		})
		return root
	})
	a.Shell.InShell = true
	defer a.Shell.Close()

	return a.Run(t.Context(), words), args, ensemble
}

// commandLineWithArg returns a command line for c in which argument i is word. Other required arguments get dummy
// values.
func commandLineWithArg(c *cobra.Command, i int, word string) []string {
	words := strings.Fields(cli.CommandName(c))
	for j, arg := range spec.Of(c).Args {
		switch {
		case j == i:
			words = append(words, word)
		case j < i || !arg.Optional:
			words = append(words, "1")
		}
	}
	return words
}

// An argument can name a local file, as in "@dump.yaml", or a znode on a configured ensemble, as in "prod:/x".
func TestAllCommandsParsePathArgumentsConsistently(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	home := t.TempDir()
	// The test needs a server because "stage:/x" is ambiguous. If no ensemble is configured as "stage", read-only
	// commands ask the server whether the argument is a relative znode path.
	env := inProcessEnv(home)
	env["ZOOCTL_SERVERS"] = clustertest.Start(t, 1)
	status, out := runLine(t, env, "context", "add", "prod", "-z", fmt.Sprint("127.0.0.1:", must.Get(testport.Reserve())(t)))
	require.Equal(t, exit.OK, status, "exit code of context add: %s", out)

	seen, defaultEnsemble := 0, cli.Ensemble{Servers: env["ZOOCTL_SERVERS"]}
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		declared := spec.Of(c)
		for i, arg := range declared.Args {
			check := func(given string, wantStatus int, want string, wantEnsemble cli.Ensemble) {
				words := commandLineWithArg(c, i, given)
				seen++
				status, args, ensemble := resolveArguments(t, env, io.Discard, words)
				assert.Equal(t, wantStatus, status, "exit code of %q", words)
				if status != exit.OK {
					assert.Nil(t, args, "%q should be rejected before the command runs", words)
					return
				}

				assert.Equal(t, want, args[i], "argument %d of %q", i, words)
				assert.Equal(t, wantEnsemble, ensemble, "ensemble selected by %q", words)
			}

			switch {
			case arg.Kind == spec.File:
				check("@dump.yaml", exit.OK, "dump.yaml", defaultEnsemble)
				check("prod:/x", exit.Usage, "", defaultEnsemble)
			case arg.Kind == spec.Location, arg.Kind == spec.Source:
				check("prod:/x", exit.OK, "prod:/x", defaultEnsemble)
				check("@~/dump.yaml", exit.OK, "@"+home+"/dump.yaml", defaultEnsemble)
			case !arg.Kind.IsZnode():
			case declared.Access == spec.AccessLocal, spec.Has(c, spec.ShellOnly):
				check("prod:/x", exit.Usage, "", defaultEnsemble)
			default:
				check("prod:/x", exit.OK, "/x", cli.Ensemble{Context: "prod"})
				check("prod:", exit.Usage, "", defaultEnsemble)
				check("@"+home, exit.Usage, "", defaultEnsemble)
				for _, relative := range []string{"prod:x", "stage:", "127.0.0.1:1/x", "./prod:/x"} {
					check(relative, exit.OK, relative, defaultEnsemble)
				}
				if spec.OnlyReads(c) {
					check("stage:/x", exit.OK, "stage:/x", defaultEnsemble)
				} else {
					check("stage:/x", exit.NotFound, "", defaultEnsemble)
				}
			}
		}
	})

	assert.GreaterOrEqual(t, seen, 200, "number of command lines checked")
}

func TestNoCommandSilentlyTreatsGlobAsLiteralName(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	servers := clustertest.Start(t, 1)
	conn := testzk.Dial(t, servers)
	for _, path := range []string{"/app/one", "/certs/www.org", "/certs/*.org"} {
		must.Get(conn.Create(t.Context(), path, nil, ops.CreateOptions{Parents: true}))(t)
	}
	env := inProcessEnv(t.TempDir())
	env["ZOOCTL_SERVERS"] = servers

	outcomes := make(map[string]int)
	checkEachCommand(t, func(t *testing.T, c *cobra.Command) {
		declared := spec.Of(c)
		for i, arg := range declared.Args {
			if declared.Access == spec.AccessLocal || (!arg.Kind.IsZnode() && arg.Kind != spec.Location) {
				continue
			}

			want, starInName := "rejected", "warned"
			switch {
			case arg.Kind == spec.Pattern:
				want, starInName = "accepted", "accepted"
			case declared.Access >= spec.AccessMayWrite && !spec.Has(c, spec.CreatesNothing) && (arg.Kind != spec.Location || i > 0):
				want = "warned"
			}
			outcomes[want]++

			for path, want := range map[string]string{"/app/*/x": want, "/app/**": want, "/app/*e/x": starInName, "/certs/*.org": "accepted"} {
				var stderr strings.Builder
				words := commandLineWithArg(c, i, path)
				status, args, _ := resolveArguments(t, env, &stderr, words)

				explained := strings.Contains(stderr.String(), "does not stand for /app/one")
				assert.Equal(t, want != "accepted", explained, "whether %q explains that the glob is not expanded: %s", words, &stderr)
				assert.Equal(t, want != "rejected", args != nil, "whether %q runs the command: %s", words, &stderr)
				assert.Equal(t, want == "rejected", status == exit.Usage, "whether %q is a usage error (exit code %d): %s", words, status, &stderr)
			}
		}
	})

	for _, outcome := range []string{"accepted", "warned", "rejected"} {
		assert.GreaterOrEqual(t, outcomes[outcome], 10, "number of arguments with the outcome %q", outcome)
	}
}
