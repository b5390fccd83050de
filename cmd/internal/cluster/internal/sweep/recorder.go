package sweep

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/zooctl/zooctl/internal/proxy/fault"
	"github.com/zooctl/zooctl/internal/proxy/fixture"
	"github.com/zooctl/zooctl/internal/proxy/traffic"
	"github.com/zooctl/zooctl/internal/wire"
)

const (
	// maxRecordedBytes bounds the memory for a run's requests. Beyond it, only requests that the sweep selects
	// are kept, up to the same amount again.
	maxRecordedBytes = 64 << 20
	// traceLines is the number of trace lines in the report of a failure.
	traceLines = 15
)

// recorder collects the traffic of one run. Its results may be read after the proxy is closed.
type recorder struct {
	selections []selection

	mu              sync.Mutex
	requests        []*traffic.Request // in order of arrival, which is how "at N" counts them
	bytes           int64
	faulted         *traffic.Request // the request that got the fault, or nil
	lastEvents      []traffic.Event
	sessionTimeouts map[int64]time.Duration
	hasEphemerals   bool
	holdings        map[int64]holdings        // by session
	byHolder        map[*traffic.Request]bool // the requests after which the session had holdings
}

func newRecorder(selections []selection) *recorder {
	return &recorder{
		selections:      selections,
		sessionTimeouts: make(map[int64]time.Duration),
		holdings:        make(map[int64]holdings),
		byHolder:        make(map[*traffic.Request]bool),
	}
}

func (r *recorder) observe(event traffic.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()

	switch e := event.(type) {
	case *traffic.SessionChange:
		r.sessionTimeouts[e.Session] = max(r.sessionTimeouts[e.Session], e.Timeout)
	case *traffic.Notification:
		r.holdings[e.Session].applyEvent(e)
	case *traffic.Request:
		r.addRequest(e)
		if e.Op == wire.OpPing && e.Fault == "" {
			return
		}
	}

	r.lastEvents = append(r.lastEvents[max(0, len(r.lastEvents)+1-traceLines):], event)
}

func (r *recorder) addRequest(request *traffic.Request) {
	r.hasEphemerals = r.hasEphemerals || isEphemeral(request.Step) || slices.ContainsFunc(request.Parts, isEphemeral)
	if request.Fault != "" {
		r.faulted = request
	}

	selects := func(s selection) bool { return s.selects(request) }
	if r.isFull() || (r.bytes > maxRecordedBytes && !slices.ContainsFunc(r.selections, selects)) {
		return
	}
	r.bytes += traffic.SizeOf(request)

	if r.holdings[request.Session] == nil {
		r.holdings[request.Session] = make(holdings)
	}
	r.holdings[request.Session].applyRequest(request)
	r.byHolder[request] = len(r.holdings[request.Session]) > 0

	i := len(r.requests)
	for i > 0 && arrival(r.requests[i-1]).After(arrival(request)) { // the proxy reports requests as they complete
		i--
	}
	r.requests = slices.Insert(r.requests, i, request)
}

func (r *recorder) neverConnected() bool { return len(r.requests) == 0 }

func (r *recorder) isFull() bool { return r.bytes > 2*maxRecordedBytes }

func arrival(request *traffic.Request) time.Time { return request.Time.Add(-request.Latency) }

func isEphemeral(step traffic.Step) bool { return strings.Contains(step.Mode, "ephemeral") }

// occurrence returns the position of request among the matches of rule, starting at 1.
func (r *recorder) occurrence(rule *fault.Rule, request *traffic.Request) (n int64) {
	for _, other := range r.requests[:slices.Index(r.requests, request)+1] {
		if rule.Match(other) != nil {
			n++
		}
	}
	return n
}

// traceTail returns the end of the trace, preceded by the faulted request if that is older.
func (r *recorder) traceTail() (tail []string) {
	lines := fixture.TraceLines(r.lastEvents)
	for _, line := range lines[max(0, len(lines)-traceLines):] {
		tail = append(tail, line.String())
	}
	if r.faulted != nil {
		if line := fixture.TraceLines([]traffic.Event{r.faulted})[0].String(); !slices.Contains(tail, line) {
			return append([]string{line, "…"}, tail...)
		}
	}
	return tail
}
