package ops

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
)

// When more znodes change than a persistent watch can buffer, the watch must free its buffer and return ErrMissed.
func TestPersistentWatchReportsMissedEventsWhenItsBufferOverflows(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()

	s := &zkTransport{c: &Conn{}}
	s.lastReply.Store(&Mark{Zxid: 7})
	w := &Tail{transport: s, paths: []string{"/a"}, recursive: true, ended: make(chan struct{}), hasNotices: make(chan struct{}, 1), index: make(map[string]int)}
	require.NoError(t, s.addTail(w))
	notify := func(path string) {
		e := wire.WatcherEvent{Type: wire.EventNodeCreated, Path: path}
		s.dispatchEvent(wire.ReplyHeader{Zxid: 7}, wire.NewDecoder(e.Append(nil)))
	}

	notify("/b")
	notify("/ab")
	notify("/a/x")
	notify("/a/x")
	notices, seen, err := w.Take(t.Context(), 0)
	require.NoError(t, err, "Take")
	require.Len(t, notices, 1, "Take: notices")
	assert.Equal(t, Notice{Path: "/a/x", Created: 2, Zxid: 7}, notices[0], "Take: first notice")
	assert.Equal(t, int64(7), seen.Zxid, "Take: Zxid")

	for i := range maxNotices + 1 {
		notify(fmt.Sprintf("/a/%d", i))
	}
	_, _, err = w.Take(t.Context(), 0)
	assert.ErrorIs(t, err, ErrMissed, "Take error after the buffer overflowed")
	assert.Nil(t, w.notices, "buffered notices after the overflow")
	assert.Empty(t, s.tails, "registered Tails after the overflow")
}
