package summary

import (
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/zooctl/zooctl/cmd/internal/render"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/testutil/testkind"
	"github.com/zooctl/zooctl/internal/wire"
)

var start = time.Now()

func at(session, ms int) traffic.Origin {
	return traffic.Origin{Session: int64(session), Time: start.Add(time.Duration(ms) * time.Millisecond)}
}

func read(origin traffic.Origin, path string, digest int) *traffic.Request {
	return &traffic.Request{Origin: origin, Op: wire.OpGetData, Path: path, Digest: uint64(digest), Sent: 10, Received: 30}
}

func TestSummaryAggregatesCountsAndLatenciesOfSimilarPaths(t *testing.T) {
	s := New()
	for i := range 100 {
		r := read(at(1, i), fmt.Sprintf("/tables/t%d/log/log-%010d", i%10, i), 0)
		r.Latency = time.Duration(100-i) * time.Millisecond
		if i%25 == 0 {
			r.Code = wire.CodeNoNode
		}
		s.Add(r)
	}
	s.Add(&traffic.Request{Op: wire.OpMulti, Lost: true, Sent: 50, Parts: []traffic.Step{{Op: wire.OpCreate, Path: "/x", ValueSize: new(7)}}})
	s.Add(&traffic.FourLetterCommand{Word: "ruok"})

	report := s.Report()
	first := &report.Rows[0]
	assert.InDelta(t, 52.5, float64(first.P50), 2.5, "median of 1 to 100 ms")
	assert.InDelta(t, 99.5, float64(first.P99), 0.5, "99th percentile of 1 to 100 ms")
	first.P50, first.P99 = 0, 0

	lost := map[string]int64{"lost": 1}
	want := []Row{
		{RowKey{"getData", "/tables/*/log/*"}, RequestMetrics{Count: 100, Errors: map[string]int64{"NoNode": 4}, Sent: 1000, Received: 3000, Max: 100}},
		{RowKey{"multi:create", "/x"}, RequestMetrics{Count: 1, Errors: lost, Sent: 7}},
		{RowKey{"multi", ""}, RequestMetrics{Count: 1, Errors: lost, Sent: 50}},
		{RowKey{"word:ruok", ""}, RequestMetrics{Count: 1}},
	}
	assert.Equal(t, want, report.Rows, "rows")
	assert.EqualValues(t, 102, report.Total.Count, "total requests")
	assert.EqualValues(t, 1050, report.Total.Sent, "total bytes sent")
}

func TestSummaryShowsErrorColumnEvenOnNarrowTerminal(t *testing.T) {
	s := New()
	r := read(at(1, 0), "/services/billing/config", 0)
	r.Latency, r.Code = 4540*time.Microsecond, wire.CodeNoAuth
	s.Add(r)

	var out strings.Builder
	p := render.Printer{Out: &out, Terminal: true, Width: 72}
	require.NoError(t, p.Print(s.Report().View(p)))
	assert.Contains(t, out.String(), "1 NoAuth", "summary in 72 columns")
}

func TestRepeatedReadsOfUnchangedZnodeAreReportedAsPolling(t *testing.T) {
	for name, k := range map[string]struct {
		nth  func(i int) *traffic.Request
		want []Polling
	}{
		"no change":      {func(i int) *traffic.Request { return read(at(1, 100*i), "/a", 0) }, []Polling{{RowKey{"getData", "/a"}, 29, 100}}},
		"some changes":   {func(i int) *traffic.Request { return read(at(1, 100*i), "/a", i/3) }, []Polling{{RowKey{"getData", "/a"}, 20, 100}}},
		"always changed": {func(i int) *traffic.Request { return read(at(1, i), "/a", i) }, []Polling{}},
		"many sessions":  {func(i int) *traffic.Request { return read(at(i/MinRepeats, i), "/a", 0) }, []Polling{}},
		"a walk":         {func(i int) *traffic.Request { return read(at(1, i), fmt.Sprint("/a/", i), 0) }, []Polling{}},
	} {
		s := New()
		for i := range 30 {
			s.Add(k.nth(i))
		}
		assert.Equal(t, k.want, s.Report().Polling, "polling in the case %q", name)
	}
}

func TestTrafficSummaryDetectsThunderingHerds(t *testing.T) {
	herd := []ThunderingHerd{{RowKey{"NodeDeleted", "/lock"}, 4, 8}}
	for name, k := range map[string]struct {
		sessions, msApart int
		ownPath, zxids    bool
		want              []ThunderingHerd
	}{
		"with zxids":          {sessions: 8, zxids: true, want: herd},
		"without zxids":       {sessions: 8, want: herd},
		"few sessions":        {sessions: MinHerdSessions - 1, want: []ThunderingHerd{}},
		"one after the other": {sessions: 8, msApart: 2000, want: []ThunderingHerd{}},
		"separate znodes":     {sessions: 8, ownPath: true, want: []ThunderingHerd{}},
	} {
		s := New()

		for change := range 4 { // each change notifies one session fewer, as when waiters acquire a lock in turn
			for session := change; session < k.sessions; session++ {
				n := &traffic.Notification{Origin: at(session, (change*k.sessions+session)*k.msApart), Type: wire.EventNodeDeleted, Path: "/lock", Zxid: -1}
				if k.zxids {
					n.Zxid = int64(change)
				}
				if k.ownPath {
					n.Path = fmt.Sprintf("/lock/n-%010d", session)
				}
				s.Add(n)
			}
		}

		assert.Equal(t, k.want, s.Report().Herds, "herds in the case %q", name)
	}
}

func TestSummaryUsesBoundedMemoryForManyDistinctPathsAndOpcodes(t *testing.T) {
	testkind.Slow(t)
	testkind.SkipIfShort(t)
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}

	before, s := heap(), New()
	const n = 200_000
	for i := range n {
		letters := fmt.Sprintf("/%c/%c/%c/%c", 'a'+i%26, 'a'+i/26%26, 'a'+i/676%26, 'a'+i/17576)
		s.Add(read(at(i, i), letters, i))
		s.Add(&traffic.Request{Op: wire.Op(1000 + i)})
	}

	assert.LessOrEqual(t, heap()-before, int64(16<<20), "heap growth in bytes")
	var counted int64
	for _, row := range s.Report().Rows {
		counted += row.Count
	}
	assert.EqualValues(t, 2*n, counted, "requests in all rows")
}
