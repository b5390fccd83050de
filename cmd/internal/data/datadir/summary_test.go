package datadir

import (
	"fmt"
	"slices"
	"testing"

	"github.com/zooctl/zooctl/ops/wire"
)

func TestSummaryFindsABusySessionAmongMoreThanItCounts(t *testing.T) {
	t.Parallel()
	const brief, busy = maxSessionsCounted + 1000, 7
	s, err := Summarize(func(yield func(*Change, error) bool) {
		for i := range int64(brief) {
			if i%1000 == 0 {
				yield(&Change{Session: busy, Op: wire.OpSetData, Path: []byte("/state"), Data: []byte("up")}, nil)
			}
			yield(&Change{Session: 100 + i, Op: wire.OpCreate, Path: fmt.Appendf(nil, "/tables/t%d/log/log-%010d", i%9, i)}, nil)
		}
	}, "/")
	if err != nil {
		t.Fatal(err)
	}
	sets := Writes{Total: brief / 1000, Sets: brief / 1000, Bytes: 2 * brief / 1000}
	if want := []PatternWrites{{"/tables/*/log/*", Writes{Total: brief, Creates: brief}}, {"/state", sets}}; !slices.Equal(s.Patterns, want) {
		t.Errorf("got %v, want %v", s.Patterns, want)
	}
	if len(s.Sessions) != MaxSummarySessions || s.Sessions[0] != (SessionWrites{busy, sets}) {
		t.Errorf("the sessions are %v", s.Sessions)
	}
}
