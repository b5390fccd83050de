package cmd

import (
	"io"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/zooctl/zooctl/cmd/cli"
	"github.com/zooctl/zooctl/cmd/internal/exit"
	"github.com/zooctl/zooctl/cmd/internal/spec"
)

// argumentsSeen runs a line up to the body of its command, and returns the arguments and the ensemble that this gets.
func argumentsSeen(t *testing.T, home string, words []string) (status int, args []string, on cli.Ensemble) {
	t.Helper()
	a := cli.New(cli.NoInput, io.Discard, io.Discard, func(name string) string { return map[string]string{"HOME": home}[name] }, func(a *cli.App) *cobra.Command {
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

func TestEveryCommandReadsContextsAndFilesAlike(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	if status, out := runLine(t, map[string]string{"HOME": home}, "context", "add", "prod", "-z", "127.0.0.1:1"); status != exit.OK {
		t.Fatal(out)
	}
	seen := 0
	each(Tree(), func(c *cobra.Command) {
		declared := spec.Of(c)
		for i, arg := range declared.Args {
			check := func(given string, wantStatus int, want string, wantOn cli.Ensemble) {
				words := strings.Fields(cli.CommandName(c))
				for j := range declared.Args {
					switch {
					case j == i:
						words = append(words, given)
					case j < i || !declared.Args[j].Optional:
						words = append(words, "1")
					}
				}
				seen++
				status, args, on := argumentsSeen(t, home, words)
				if status != wantStatus || (status != exit.OK && args != nil) || (status == exit.OK && (args[i] != want || on != wantOn)) {
					t.Errorf("%q: exit %d with %q on %+v, want %d with %q on %+v", words, status, args, on, wantStatus, want, wantOn)
				}
			}
			switch {
			case arg.Kind == spec.File:
				check("@dump.yaml", exit.OK, "dump.yaml", cli.Ensemble{})
				check("prod:/x", exit.Usage, "", cli.Ensemble{})
			case !arg.Kind.IsZnode():
			case declared.Access == spec.AccessLocal, spec.Has(c, spec.ShellOnly):
				check("prod:/x", exit.Usage, "", cli.Ensemble{})
			default:
				check("prod:/x", exit.OK, "/x", cli.Ensemble{Context: "prod"})
				check("prod:", exit.Usage, "", cli.Ensemble{})
				for _, relative := range []string{"prod:x", "stage:", "127.0.0.1:1/x", "./prod:/x"} {
					check(relative, exit.OK, relative, cli.Ensemble{})
				}
				if spec.OnlyReads(c) {
					check("stage:/x", exit.OK, "stage:/x", cli.Ensemble{})
				} else {
					check("stage:/x", exit.NotFound, "", cli.Ensemble{})
				}
			}
		}
	})
	if seen < 200 {
		t.Errorf("only %d lines were tried", seen)
	}
}
