package ops

import (
	"errors"
	"fmt"
	"testing"

	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/ops/wire"
)

// TestTailReportsWhatItDropped has more znodes change than are remembered: the memory that they take is given
// back, and the caller is told.
func TestTailReportsWhatItDropped(t *testing.T) {
	testkind.Slow(t)
	t.Parallel()
	s := &zkTransport{c: &Conn{}}
	s.lastReply.Store(&Mark{Zxid: 7})
	w := &Tail{transport: s, paths: []string{"/a"}, recursive: true, ended: make(chan struct{}), hasNotices: make(chan struct{}, 1), index: make(map[string]int)}
	if err := s.addTail(w); err != nil {
		t.Fatal(err)
	}
	tell := func(path string) {
		e := wire.WatcherEvent{Type: wire.EventNodeCreated, Path: path}
		s.dispatchEvent(wire.ReplyHeader{Zxid: 7}, wire.NewDecoder(e.Append(nil)))
	}
	tell("/b")
	tell("/ab")
	tell("/a/x")
	tell("/a/x")
	notices, seen, err := w.Take(t.Context(), 0)
	if err != nil || len(notices) != 1 || notices[0] != (Notice{Path: "/a/x", Created: 2, Zxid: 7}) || seen.Zxid != 7 {
		t.Errorf("%+v %+v %v", notices, seen, err)
	}
	for i := range maxNotices + 1 {
		tell(fmt.Sprintf("/a/%d", i))
	}
	if _, _, err := w.Take(t.Context(), 0); !errors.Is(err, ErrMissed) || w.notices != nil || len(s.tails) != 0 {
		t.Errorf("%v, %d notices, %d watches", err, len(w.notices), len(s.tails))
	}
}
