package cmd

import (
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/cmd/internal/cli"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/guess"
	"github.com/zooctl/zooctl/cmd/internal/cmdline/token"
	"github.com/zooctl/zooctl/cmd/internal/report/exit"
)

// checkedSynonyms lists flags, their aliases, and the commands that are expected to accept the aliases. A command that
// defines one of these flags gets its aliases automatically. Before adding a command to this table, check that every
// alias makes sense for that command.
var checkedSynonyms = []struct{ flag, synonyms, commands string }{
	{"--permits", "--slots --max-leases --concurrency", "semaphore run,semaphore take"},
	{"--members", "--count --size --parties --participants", "barrier enter,barrier run,group wait,reconfig change"},
	{"--jobs", "--concurrency --parallel --workers", "pool worker,queue work"},
	{"--connections", "--clients", "bench"},
	{"--size", "--nodes --members --replicas", "cluster run,cluster up,demo"},
	{"--try", "--no-wait --nowait --non-blocking --nonblocking", "elect run,lock hold,lock run,semaphore run,semaphore take"},
	{"--shared", "--read", "lock run"},
	{"--id", "--name --identity", "barrier enter,barrier run,elect resign,elect run,group join,latch hit,lock hold,lock run," +
		"pool shard,pool submit,pool worker,queue push,queue work,semaphore give,semaphore run,semaphore take"},
	{"--data", "--value --payload", "group join,removewatches"},
	{"--recursive", "--recurse --prefix", "acl get,diff,ls,removewatches,watch"},
	{"--parents", "--recursive --makepath", "create,mkdir"},
	{"--sequential", "--sequence", "create"},
	{"--depth", "--max-depth --maxdepth --level", "du,ls,tree"},
	{"--values", "--data", "proxy,tree,watch"},
	{"--follow", "--watch", "cluster logs,pool status,pool wait,status,watch"},
	{"--older", "--older-than", "status"},
	{"--newer", "--newer-than", ""},
	{"--gone", "--deleted --absent", "wait"},
	{"--value", "--equals", "wait"},
	{"--file", "--from-file", "create,pool submit,queue push,reconfig change"},
}

func TestFlagAliasesAreAcceptedOnlyByAllowlistedCommands(t *testing.T) {
	t.Parallel()
	root := Tree()

	for _, row := range checkedSynonyms {
		var commands []string
		forEachCommand(root, func(c *cobra.Command) {
			for synonym := range strings.FieldsSeq(row.synonyms) {
				if flag, accepted := guess.FlagSynonym(c, synonym); !accepted || flag != row.flag || token.FlagsOf(c)(synonym) != nil {
					continue
				}

				commands = append(commands, cli.CommandName(c))
				words := append(strings.Fields(cli.CommandName(c)), row.flag+"=1", synonym+"=0")
				got, want := guess.Spellings(guess.Read(root, words), row.flag[len("--"):]), []string{row.flag, synonym}
				if !slices.Equal(got, want) {
					t.Errorf("%q: the spellings are %q, want %q", words, got, want)
				}
			}
		})

		slices.Sort(commands)
		if got := strings.Join(slices.Compact(commands), ","); got != row.commands {
			t.Errorf("synonyms of %s are accepted by %q, want %q: if they suit these commands, update checkedSynonyms in cmd/synonyms_test.go",
				row.flag, got, row.commands)
		}
	}
}

func TestFlagCombinedWithItsSynonymIsRejected(t *testing.T) {
	t.Parallel()
	for _, line := range []string{
		"semaphore run /s --permits 1 --slots 600 -- true", "semaphore /s --concurrency=600 --slots 1 -- true",
		"semaphore run /s -slots 600 --permits 1 -- true", "barrier enter /b -n2 --count 3", "queue push /q x --id 1 --identity resize",
		"lock run /l --try=false --nowait -- true", "watch /a --once --count 2",
	} {
		status, out := runLine(t, noEnsemble, strings.Fields(line)...)
		assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
		assert.Contains(t, out, "are names for the same flag", "output of %q", line)
	}
}

// Combining "-o yaml" with "--json" is not an error, because "-o yaml" may come from the user's shell alias.
func TestGivingGlobalFlagTwiceUnderDifferentNamesPrintsWarning(t *testing.T) {
	t.Parallel()
	for _, line := range []string{"-o yaml version --json", "-z 127.0.0.1:1 version --server 127.0.0.1:2"} {
		status, out := runLine(t, noEnsemble, strings.Fields(line)...)
		assert.Equal(t, exit.OK, status, "exit code of %q:\n%s", line, out)
		assert.Contains(t, out, "only the last value counts", "output of %q", line)
	}
}

func TestErrorForUnknownFlagDoesNotSuggestFlagWithDifferentMeaning(t *testing.T) {
	t.Parallel()
	for line, wrong := range map[string]string{
		"lock /l --ttl 10 -- job":       "--max-hold",
		"queue work /q --max 10 -- job": "--limit 10",
		"bench --replicas 3":            "--size 3",
		"bench --count 3":               "--znodes 3",
		"grep x /a --max 3":             "--count",
		"rm /a --children":              "--recursive",
		"wait /a --for=ready":           "--gone",
		"group join /g a --value x":     "--id",
		"latch hit /l --value 2":        "--id 2",
		"cluster logs --tail=10":        "--follow",
		"set /a x --force":              "--create",
	} {
		status, out := runLine(t, noEnsemble, strings.Fields(line)...)
		out, _, _ = strings.Cut(out, "example:")
		assert.Equal(t, exit.Usage, status, "exit code of %q:\n%s", line, out)
		assert.NotContains(t, out, wrong, "output of %q", line)
	}
}
