//go:build unix

package e2e_test

import (
	"cmp"
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/cmdtest"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/localcluster/clustertest"
)

// scriptRunner returns a function that runs sh scripts in one temporary home directory. The function returns the
// words on stdout, separated by spaces. In a script, "code COMMAND" prints only the command's exit code.
func scriptRunner(t *testing.T, env ...string) func(script string, args ...string) string {
	t.Helper()
	home := t.TempDir()
	t.Cleanup(func() { cmdtest.StopOrphans(t, home) })

	return func(script string, args ...string) string {
		t.Helper()
		const code = `code() { "$@" >&2 && echo 0 || echo $?; }; `
		ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
		defer cancel()

		cmd := exec.CommandContext(ctx, "sh", append([]string{"-ec", code + script, "sh"}, args...)...)
		var stderr strings.Builder
		cmd.Dir, cmd.Env, cmd.Stderr, cmd.WaitDelay = home, append(cmdtest.Env(home), env...), &stderr, time.Minute

		out, err := cmd.Output()
		require.NoError(t, err, "script %s with arguments %q printed:\n%s%s", script, args, out, &stderr)
		t.Log(&stderr)
		return strings.Join(strings.Fields(string(out)), " ")
	}
}

// TestRecipesAfterCopyWithoutCounters uses each recipe, copies it without counters, and uses the copy. The manual
// lists the exceptions in docs/reference/copies.md.
func TestRecipesAfterCopyWithoutCounters(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	t.Parallel()
	servers := clustertest.Start(t, 1)

	const (
		enter = `zooctl barrier enter $1 2 & zooctl barrier enter $1 2; wait $!`
		run   = `zooctl barrier run $1 -n 2 -- true & zooctl barrier run $1 -n 2 -- true; wait $!`
		shard = `rm -f key; zooctl pool shard $1 a -- sh -c 'echo $ZOOCTL_KEY >key; exec sleep 600' & eventually test -s key; kill $!; wait $! || true; cat key`
	)

	for _, recipe := range []struct {
		name, before, after, want string
		wantUnadvanced            string // the result with --max-advance 0, if it differs
	}{
		{name: "lock", before: `zooctl mkdir $1; zooctl lock run $1 -- true`, after: `rm -f held; zooctl lock run $1 -- sh -c 'touch held; exec sleep 600' & eventually test -e held; code zooctl lock run $1 --try -- true; kill $!; wait`, want: "75"},
		{name: "once", before: `zooctl lock run $1 --once --history 2 -- true`, after: `code zooctl lock run $1 --once --history 2 -- false`, want: "0"},
		{name: "election", before: `zooctl mkdir $1; zooctl elect run $1 -- true`, after: `zooctl elect run $1 --id new -- zooctl elect who $1`, want: "new"},
		{name: "semaphore", before: `zooctl semaphore run $1 --permits 1 -- true`, after: `zooctl semaphore take $1 --id a; code zooctl semaphore take $1 --id b --try`, want: "75"},
		{name: "gate", before: `zooctl barrier set $1`, after: `code zooctl barrier wait $1 -w 0; zooctl barrier clear $1; zooctl barrier wait $1`, want: "75"},
		{name: "barrier", before: enter, after: `code zooctl barrier enter $1 2 -w 0; ` + enter + `; code zooctl barrier enter $1 2 -w 0`, want: "75 75"},
		{name: "double-barrier", before: run, after: `code zooctl barrier run $1 -n 2 -w 0 -- true; ` + run, want: "75"},
		{name: "latch", before: `zooctl latch create $1 2; zooctl latch hit $1`, after: `code zooctl latch wait $1 -w 0; zooctl latch hit $1 >&2; zooctl latch wait $1`, want: "75"},
		{name: "group", before: `zooctl mkdir $1; zooctl group join $1 old -- true`, after: `zooctl group join $1 new -- zooctl group ls $1`, want: "new"},
		{name: "counter", before: `zooctl counter add $1 5`, after: `zooctl counter add $1`, want: "6"},
		{name: "shards", before: shard, after: shard, want: "a"},
		{
			name: "pool", before: `zooctl pool submit $1 1; zooctl pool worker $1 --until-empty -- cat; zooctl pool submit $1 2`,
			after: `zooctl pool submit $1 3 >&2; zooctl pool worker $1 --until-empty -- cat >&2; zooctl pool wait $1 --text | grep -o . | sort`, want: "1 2 3",
		},

		// The exceptions.
		{name: "ids", before: `zooctl counter next $1`, after: `zooctl counter next $1`, want: "1"},
		{
			name: "queue", before: `seq 4 | zooctl queue push $1 --lines; zooctl queue pop $1 -n 3`,
			after: `echo 5 | zooctl queue push $1 --lines; zooctl queue pop $1 --all`, want: "4 5", wantUnadvanced: "5 4",
		},
		{
			name: "queue-lines", before: `echo a | zooctl queue push $1 --lines; zooctl queue pop $1 --all`,
			after: `zooctl queue push $1 raw; zooctl queue work $1 --until-empty -- wc -c`, want: "4",
		},
		{
			name: "taken-permit", before: `zooctl mkdir -p $1/leases; for i in 1 2; do zooctl semaphore run $1 --permits 1 -- true; done; zooctl semaphore take $1 --id a`,
			after: `code zooctl semaphore take $1 --id b --try`, want: "75", wantUnadvanced: "0",
		},
	} {
		t.Run(recipe.name, func(t *testing.T) {
			sh, root := scriptRunner(t, "ZOOCTL_SERVERS="+servers), "/"+recipe.name
			sh(`zooctl mkdir $1`, root)
			sh(recipe.before, root+"/r")
			sh(`zooctl cp $1 $1-unrecorded --no-counters; zooctl cp $1 $1-unadvanced --max-advance 0`, root)

			assert.Equal(t, recipe.want, sh(recipe.after, root+"-unrecorded/r"), "after --no-counters: %s", recipe.after)
			assert.Equal(t, cmp.Or(recipe.wantUnadvanced, recipe.want), sh(recipe.after, root+"-unadvanced/r"), "after --max-advance 0: %s", recipe.after)
		})
	}
}
