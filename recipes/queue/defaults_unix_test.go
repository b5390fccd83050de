//go:build unix

package queue_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/ops"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

func TestWorkChecksPlaceholdersBeforeItTakesAnItem(t *testing.T) {
	t.Parallel()
	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x; touch ran")

	work := func(placeholder string, argv ...string) error {
		return q.Work(t.Context(), runner.Command{Argv: argv, Dir: t.TempDir()}, queue.WorkOptions{Placeholder: placeholder, UntilEmpty: true})
	}
	assert.ErrorIs(t, work("{}", "sh", "-c", "echo {}"), ops.ErrBadArguments, "a placeholder in a script")
	assert.ErrorIs(t, work("{}", "echo"), ops.ErrBadArguments, "a missing placeholder")
	assert.ErrorIs(t, work("", "rm", "-f", "{}"), ops.ErrBadArguments, "braces without a placeholder")
	assert.Len(t, must.Get(q.List(t.Context(), false))(t), 1, "items after the refusals")

	assert.NoError(t, work("{}", "sh", "-c", `test "$1" = "x; touch ran"`, "sh", "{}"), "the item as an argument of a script")
	assert.Empty(t, must.Get(q.List(t.Context(), false))(t), "items after the work")
}

func TestWorkKeepsItemWhoseJobIsCutShort(t *testing.T) {
	t.Parallel()
	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	cmd := runner.Command{Argv: []string{"sh", "-c", "tail -f /dev/null &"}, Leftovers: 50 * time.Millisecond}

	push(t, q, queue.PushOptions{}, "first")
	assert.ErrorIs(t, q.Work(t.Context(), cmd, queue.WorkOptions{UntilEmpty: true}), queue.ErrDeadLetter, "Work with the default policy")

	cmd.Survivors = runner.SurvivorsWarn
	push(t, q, queue.PushOptions{}, "second")
	assert.NoError(t, q.Work(t.Context(), cmd, queue.WorkOptions{UntilEmpty: true}), "Work with SurvivorsWarn")
}
