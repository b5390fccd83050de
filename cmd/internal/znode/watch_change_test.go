package znode

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/zooctl/zooctl/ops/watch"
)

func TestWatchNotesAChangeOfOnlyTheFinalNewlineOnTerminals(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind          watch.Kind
		before, after string
		want          string
	}{
		{watch.Changed, "on", "on\n", "only a final newline was added"},
		{watch.Changed, "a\nb\n", "a\nb", "only the final newline was removed"},
		{watch.Changed, "on\n", "on\n", ""},
		{watch.Changed, "on", "off\n", ""},
		{watch.Created, "", "\n", ""},
		{watch.Deleted, "\n", "", ""},
	} {
		event := newEventOutput(watch.Event{Kind: c.kind, Before: []byte(c.before), Data: []byte(c.after)}, true, true)
		assert.Equal(t, c.want, event.note(true), "note on a terminal: %s from %q to %q", c.kind, c.before, c.after)
		assert.Empty(t, event.note(false), "note in a pipe: %s from %q to %q", c.kind, c.before, c.after)
	}
}
