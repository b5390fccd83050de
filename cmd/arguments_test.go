package cmd

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/spec"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
	"github.com/zooctl/zooctl/ops"
)

// argumentsSeen runs a line up to the body of its command, and returns the arguments and the ensemble that this gets.
func argumentsSeen(t *testing.T, env map[string]string, stderr io.Writer, words []string) (status int, args []string, on cli.Ensemble) {
	t.Helper()
	a := cli.New(cli.NoInput, io.Discard, stderr, func(name string) string { return env[name] }, func(a *cli.App) *cobra.Command {
		root := newRoot(a)
		each(root, func(c *cobra.Command) {
			c.RunE = func(_ *cobra.Command, given []string) (err error) {
				args = given
				on, err = a.ChosenEnsemble()
				return err
			}
		})
		return root
	})
	a.Shell.InShell = true
	defer a.Shell.Close()
	return a.Run(t.Context(), words), args, on
}

// lineWith returns a line of c that has a word as its argument with index i, and all others that it needs.
func lineWith(c *cobra.Command, i int, word string) []string {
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

func TestEveryCommandReadsContextsAndFilesAlike(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	home := t.TempDir()
	// A command that reads asks the servers whether "stage:" is a znode.
	env := map[string]string{"HOME": home, "AppData": home, "LocalAppData": home, "ZOOCTL_SERVERS": clustertest.Start(t, 1)}
	if status, out := runLine(t, env, "context", "add", "prod", "-z", "127.0.0.1:1"); status != exit.OK {
		t.Fatal(out)
	}
	seen, asUsual := 0, cli.Ensemble{Servers: env["ZOOCTL_SERVERS"]}
	each(Tree(), func(c *cobra.Command) {
		declared := spec.Of(c)
		for i, arg := range declared.Args {
			check := func(given string, wantStatus int, want string, wantOn cli.Ensemble) {
				words := lineWith(c, i, given)
				seen++
				status, args, on := argumentsSeen(t, env, io.Discard, words)
				if status != wantStatus || (status != exit.OK && args != nil) || (status == exit.OK && (args[i] != want || on != wantOn)) {
					t.Errorf("%q: exit %d with %q on %+v, want %d with %q on %+v", words, status, args, on, wantStatus, want, wantOn)
				}
			}
			switch {
			case arg.Kind == spec.File:
				check("@dump.yaml", exit.OK, "dump.yaml", asUsual)
				check("prod:/x", exit.Usage, "", asUsual)
			case arg.Kind == spec.Location, arg.Kind == spec.Source:
				check("prod:/x", exit.OK, "prod:/x", asUsual)
				check("@~/dump.yaml", exit.OK, "@"+home+"/dump.yaml", asUsual)
			case !arg.Kind.IsZnode():
			case declared.Access == spec.AccessLocal, spec.Has(c, spec.ShellOnly):
				check("prod:/x", exit.Usage, "", asUsual)
			default:
				check("prod:/x", exit.OK, "/x", cli.Ensemble{Context: "prod"})
				check("prod:", exit.Usage, "", asUsual)
				check("@"+home, exit.Usage, "", asUsual)
				for _, relative := range []string{"prod:x", "stage:", "127.0.0.1:1/x", "./prod:/x"} {
					check(relative, exit.OK, relative, asUsual)
				}
				if spec.OnlyReads(c) {
					check("stage:/x", exit.OK, "stage:/x", asUsual)
				} else {
					check("stage:/x", exit.NotFound, "", asUsual)
				}
			}
		}
	})
	if seen < 200 {
		t.Errorf("only %d lines were tried", seen)
	}
}

func TestNoCommandTakesAPatternForANameInSilence(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)
	conn := clustertest.Dial(t, servers)
	for _, path := range []string{"/app/one", "/certs/www.org", "/certs/*.org"} {
		if _, err := conn.Create(t.Context(), path, nil, ops.CreateOptions{Parents: true}); err != nil {
			t.Fatal(err)
		}
	}
	env := map[string]string{"HOME": t.TempDir(), "AppData": t.TempDir(), "LocalAppData": t.TempDir(), "ZOOCTL_SERVERS": servers}
	outcomes := make(map[string]int)
	each(Tree(), func(c *cobra.Command) {
		declared := spec.Of(c)
		for i, arg := range declared.Args {
			if declared.Access == spec.AccessLocal || (!arg.Kind.IsZnode() && arg.Kind != spec.Location) {
				continue
			}
			want, starInName := "refused", "warned"
			switch {
			case arg.Kind == spec.Pattern:
				want, starInName = "taken", "taken"
			case declared.Access >= spec.AccessMayWrite && !spec.Has(c, spec.CreatesNothing) && (arg.Kind != spec.Location || i > 0):
				want = "warned"
			}
			outcomes[want]++
			for path, want := range map[string]string{"/app/*/x": want, "/app/**": want, "/app/*e/x": starInName, "/certs/*.org": "taken"} {
				var stderr strings.Builder
				words := lineWith(c, i, path)
				status, args, _ := argumentsSeen(t, env, &stderr, words)
				explained := strings.Contains(stderr.String(), "does not stand for /app/one")
				if explained == (want == "taken") || (args == nil) != (want == "refused") || (status == exit.Usage) != (want == "refused") {
					t.Errorf("%q is not %s: exit %d, %s", words, want, status, &stderr)
				}
			}
		}
	})
	if min(outcomes["taken"], outcomes["warned"], outcomes["refused"]) < 10 {
		t.Errorf("too few lines were tried: %v", outcomes)
	}
}
