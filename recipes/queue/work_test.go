package queue_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/recipes/queue"
	"github.com/zooctl/zooctl/recipes/runner"
)

// work runs a shell script for each item until the queue is empty, and returns what the
// scripts have written to the file $OUT.
func work(t *testing.T, q *queue.Queue, o queue.WorkOptions, argv ...string) string {
	t.Helper()
	if !runner.Supported() {
		t.Skip("no commands here")
	}
	log := newLog(t)
	o.Drain, o.OnMessage = true, func(s string) { t.Log(s) }
	if err := q.Work(t.Context(), runner.Command{Argv: argv, Env: append(os.Environ(), "OUT="+log)}, o); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestLinesStayLinesInEveryLayout(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	c := dial(t, servers(t))
	for _, layout := range queue.Layouts() {
		q, err := queue.Open(c, queue.Place{Path: "/" + layout, Layout: queue.Layout(layout)})
		if err != nil {
			t.Fatal(err)
		}
		for _, line := range []bool{true, false} {
			push(t, q, queue.PushOptions{Lines: line}, "x")
			k := q.NewConsumer()
			if err := next(t, k).Bury(t.Context(), "a test"); err != nil {
				t.Fatal(err)
			}
			letters, err := q.Letters(t.Context(), nil)
			if err != nil || len(letters) != 1 {
				t.Fatal(letters, err)
			}
			if err := q.Revive(t.Context(), letters[0]); err != nil {
				t.Fatal(err)
			}
			i := next(t, k)
			if is, err := i.IsLine(t.Context()); is != line || err != nil || done(t, i) != "x" {
				t.Errorf("%s: pushed as a line: %v, taken as one: %v, %v", layout, line, is, err)
			}
		}
	}
}

func TestCommandReadsLinesAndExactItems(t *testing.T) {
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{Lines: true}, "a line")
	push(t, q, queue.PushOptions{}, "exact")
	got := work(t, q, queue.WorkOptions{}, "sh", "-c", `{ while read -r f; do echo "read $f"; done; printf '%s' "$f|$ZOOCTL_ITEM|"; } >> "$OUT"`)
	if want := "read a line\n|a line|exact|exact|"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestItemReplacesThePlaceholder(t *testing.T) {
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "a  b;$(exit)", "with a NUL \x00")
	got := work(t, q, queue.WorkOptions{Placeholder: "{}"}, "sh", "-c", `printf '%s|' "$@" >> "$OUT"`, "sh", "{}", "--file={}.txt")
	if want := "a  b;$(exit)|--file=a  b;$(exit).txt|"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	letters, err := q.Letters(t.Context(), nil)
	if err != nil || len(letters) != 1 || !strings.Contains(letters[0].Reason, "contains a NUL") {
		t.Errorf("%+v %v", letters, err)
	}
}

func TestCommandKnowsHowOftenItsItemWasRun(t *testing.T) {
	t.Parallel()
	q := open(t, dial(t, servers(t)), queue.Kazoo)
	push(t, q, queue.PushOptions{}, "x")
	// Exit code 75 does not use up one of the three tries.
	got := work(t, q, queue.WorkOptions{Tries: 3, Pause: time.Millisecond}, "sh", "-c", `echo "$ZOOCTL_TRY" >> "$OUT"; case $ZOOCTL_TRY in 1|3) exit 75;; 2|4) exit 1;; esac`)
	if got != "1\n2\n3\n4\n5\n" {
		t.Errorf("%q", got)
	}
}
