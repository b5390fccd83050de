package queue_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/must"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// drainWithCommand runs argv for each item until the queue is empty, and returns the text that the commands wrote
// to the file $OUT. want is the expected error.
func drainWithCommand(t *testing.T, q *queue.Queue, o queue.WorkOptions, want error, argv ...string) string {
	t.Helper()
	if !runner.Supported() {
		t.Skip("this platform cannot run commands")
	}
	log := newLog(t)
	o.UntilEmpty, o.OnMessage = true, func(s string) { t.Log(s) }
	require.ErrorIs(t, q.Work(t.Context(), runner.Command{Argv: argv, Env: append(os.Environ(), "OUT="+log)}, o), want, "Work")
	b := must.Get(os.ReadFile(log))(t)
	return string(b)
}

func TestRequeuedDeadLetterKeepsItsTrailingNewline(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	c := dial(t, startEnsemble(t))
	for _, layout := range queue.Layouts() {
		q := must.Get(queue.Open(c, queue.Place{Path: "/" + layout, Layout: queue.Layout(layout)}))(t)
		for _, line := range []bool{true, false} {
			push(t, q, queue.PushOptions{Lines: line}, "x")
			k := q.NewConsumer()
			require.NoError(t, claimNext(t, k).Bury(t.Context(), "a test"))

			letters, err := q.Letters(t.Context(), nil)
			require.NoError(t, err, "Letters")
			require.Len(t, letters, 1, "layout %v: dead letters", layout)
			must.Get(q.ReviveAll(t.Context(), letters[:1]))(t)

			i := claimNext(t, k)
			is, err := i.IsLine(t.Context())
			assert.Equal(t, line, is, "layout %v: IsLine", layout)
			assert.NoError(t, err, "layout %v: IsLine", layout)
			assert.Equal(t, "x", complete(t, i), "layout %v: item data", layout)
		}
	}
}

// The worker passes each item to its command on stdin. It appends a newline only if the item was pushed with
// PushOptions.Lines.
func TestWorkerAppendsNewlineToItemPushedWithLinesOption(t *testing.T) {
	t.Parallel()
	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{Lines: true}, "a line")
	push(t, q, queue.PushOptions{}, "exact")
	got := drainWithCommand(t, q, queue.WorkOptions{}, nil, "sh", "-c", `{ while read -r f; do echo "read $f"; done; printf '%s' "$f|$ZOOCTL_ITEM|"; } >> "$OUT"`)
	assert.Equal(t, "read a line\n|a line|exact|exact|", got, "output of the commands")
}

func TestWorkerReplacesPlaceholderInCommandArgumentsWithItemData(t *testing.T) {
	t.Parallel()

	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a  b;$(exit)", "with a NUL \x00")

	got := drainWithCommand(t, q, queue.WorkOptions{Placeholder: "{}"}, queue.ErrDeadLetter, "sh", "-c", `printf '%s|' "$@" >> "$OUT"`, "sh", "{}", "--file={}.txt")
	assert.Equal(t, "a  b;$(exit)|--file=a  b;$(exit).txt|", got, "arguments of the command")

	letters, err := q.Letters(t.Context(), nil)
	require.NoError(t, err, "Letters")
	require.Len(t, letters, 1, "dead letters")
	assert.Contains(t, letters[0].Reason, "contains a NUL", "reason of the dead letter")
}

func TestWorkerPassesDeliveryCountInEnvironmentVariable(t *testing.T) {
	t.Parallel()
	q := openQueue(t, dial(t, startEnsemble(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	// Exit code 75 means "retry later" and does not count toward the three attempts.
	got := drainWithCommand(t, q, queue.WorkOptions{Tries: 3, Pause: time.Millisecond}, nil, "sh", "-c", `echo "$ZOOCTL_TRY" >> "$OUT"; case $ZOOCTL_TRY in 1|3) exit 75;; 2|4) exit 1;; esac`)
	assert.Equal(t, "1\n2\n3\n4\n5\n", got, "values of ZOOCTL_TRY")
}
